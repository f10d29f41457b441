package io.scrimplb.app.core.config;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.JsonText;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Merges an application's settings from several sources, such as its own definition and the operator's overrides. Each
 * source is a layer, and upper layers take precedence. Security settings, such as filters, are kept unless they are
 * explicitly removed.
 */
final class SettingsLayers {
    private SettingsLayers() {}

    /**
     * Merges two layers of settings. Filter lists are concatenated. For other keys, a non-null value in the upper layer
     * wins.
     */
    static Mapping merge(Mapping upper, Mapping lower) {
        Map<String, ConfigNode.Entry> all = new LinkedHashMap<>(lower.entries());
        upper.entries().forEach((name, entry) -> all.merge(name, entry, (below, above) -> merge(name, above, below)));
        return new Mapping(lower.origin(), all);
    }

    /** Merges the values that two layers have for one key. */
    static ConfigNode.Entry merge(String name, ConfigNode.Entry upper, ConfigNode.Entry lower) {
        if (name.equals(SettingsSchema.FILTERS.name())
                && lower.value() instanceof Sequence first
                && upper.value() instanceof Sequence second) {
            List<ConfigNode> all = new ArrayList<>(first.elements());
            all.addAll(withoutRepeats(second, first));
            return new ConfigNode.Entry(upper.keyOrigin(), new Sequence(second.origin(), all));
        }
        return upper.value() instanceof Scalar scalar && scalar.kind() == ConfigNode.Kind.NULL ? lower : upper;
    }

    /**
     * Returns the filters in {@code upper} that are not duplicates. A filter is a duplicate if {@code lower} has the
     * same filter with the same conditions. Dropping it prevents a header from being added twice, for example.
     */
    private static List<ConfigNode> withoutRepeats(Sequence upper, Sequence lower) {
        Set<String> present = new HashSet<>();
        for (ConfigNode entry : lower.elements()) {
            if (entry instanceof Mapping filters) {
                filters.entries().keySet().forEach(kind -> present.add(text(filters, kind)));
            }
        }
        return only(upper, (entry, kind) -> !present.contains(text(entry, kind)));
    }

    /**
     * Serializes a filter and its conditions to JSON, so that duplicates can be detected.
     *
     * @param kind the filter's key within {@code entry}, such as {@code allow}
     */
    private static String text(Mapping entry, String kind) {
        Map<String, ConfigNode.Entry> parts = new TreeMap<>(entry.entries());
        parts.keySet().removeIf(key -> !key.equals(kind) && !ConditionSchema.isCondition(key));
        return JsonText.of(new Mapping(entry.origin(), parts));
    }

    /** Returns the filters that match the predicate, each with its conditions. */
    private static List<ConfigNode> only(Sequence list, BiPredicate<Mapping, String> wanted) {
        List<ConfigNode> kept = new ArrayList<>();
        for (ConfigNode entry : list.elements()) {
            if (entry instanceof Mapping filters) {
                Map<String, ConfigNode.Entry> others = new LinkedHashMap<>(filters.entries());
                boolean changed = others.keySet()
                        .removeIf(key -> !ConditionSchema.isCondition(key) && !wanted.test(filters, key));
                if (!changed || !others.keySet().stream().allMatch(ConditionSchema::isCondition)) {
                    kept.add(new Mapping(filters.origin(), others));
                }
            } else {
                // Keep the malformed entry so that validation reports it.
                kept.add(entry);
            }
        }
        return kept;
    }

    /**
     * Returns the settings of an application that has been redefined. The new definition {@code upper} inherits only
     * the security settings, such as filters, from the old definition {@code lower}.
     */
    static Mapping replace(Mapping upper, Mapping lower) {
        Map<String, ConfigNode.Entry> kept = new LinkedHashMap<>(lower.entries());
        kept.keySet().retainAll(SettingsSchema.names(Setting.Trait.PROTECTIVE));
        return merge(upper, new Mapping(upper.origin(), kept));
    }

    /** Returns a copy of the settings that keeps only the given kinds of filters. */
    static Mapping withFilters(Mapping settings, Predicate<String> kinds) {
        Optional<Sequence> filters = settings.find(SettingsSchema.FILTERS, Sequence.class);
        if (filters.isEmpty()) {
            return settings;
        }
        ValueOrigin origin = filters.get().origin();
        Map<String, ConfigNode.Entry> all = new LinkedHashMap<>(settings.entries());
        Sequence kept = new Sequence(origin, only(filters.get(), (entry, kind) -> kinds.test(kind)));
        all.put(SettingsSchema.FILTERS.name(), new ConfigNode.Entry(origin, kept));
        return new Mapping(settings.origin(), all);
    }

    /** Returns the settings without the named filters. */
    static Mapping withoutFilters(Mapping settings, List<String> names) {
        return names.isEmpty() ? settings : withFilters(settings, kind -> !names.contains(kind));
    }
}
