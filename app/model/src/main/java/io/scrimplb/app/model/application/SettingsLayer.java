package io.scrimplb.app.model.application;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The parsed settings of one source: the defaults, an application's definition, or an operator's override. It has only
 * the keys that the source sets. Each value keeps its written form, which is used to show it and to send it to another
 * process. Layers are equal if their parsed values are.
 *
 * @param values the settings other than {@code filters}, by key
 * @param entries the entries of {@code filters}, each with the filters that it names
 */
public record SettingsLayer(Map<String, Value> values, List<List<Filter>> entries) {
    public static final SettingsLayer NONE = new SettingsLayer(Map.of(), List.of());

    /** The key of the list of filters. */
    public static final String FILTERS = "filters";

    /** The value of one setting. */
    public record Value(ConfigNode written, Object parsed) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Value value && parsed.equals(value.parsed);
        }

        @Override
        public int hashCode() {
            return parsed.hashCode();
        }
    }

    /**
     * One filter of an entry.
     *
     * @param kind its key, such as {@code allow}
     * @param written that key and the conditions of the entry
     * @param accessHash empty unless the filter controls access
     */
    public record Filter(String kind, Mapping written, List<FilterSpec> specs, String accessHash) {
        public static Filter of(String kind, Mapping written, List<FilterSpec> specs) {
            boolean controlsAccess =
                    specs.stream().anyMatch(spec -> spec.unconditional().protection() == FilterSpec.Protection.ACCESS);
            return new Filter(kind, written, List.copyOf(specs), controlsAccess ? AccessHash.of(written) : "");
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Filter filter && specs.equals(filter.specs) && accessHash.equals(filter.accessHash);
        }

        @Override
        public int hashCode() {
            return specs.hashCode();
        }
    }

    public SettingsLayer {
        values = Map.copyOf(values);
        entries = List.copyOf(entries);
    }

    public boolean isEmpty() {
        return values.isEmpty() && entries.isEmpty();
    }

    /** Returns the parsed value of a key, which must have the given type, or empty if this layer does not set it. */
    public <T> Optional<T> find(String key, Class<T> type) {
        return Optional.ofNullable(values.get(key)).map(value -> type.cast(value.parsed()));
    }

    /** Returns the filters of the list, in order. */
    public List<FilterSpec> filters() {
        List<FilterSpec> specs = new ArrayList<>();
        entries.forEach(entry -> entry.forEach(filter -> specs.addAll(filter.specs())));
        return specs;
    }

    /** Returns a hash of the access filters that is the same in every process, or an empty string if there are none. */
    public String accessHash() {
        return AccessHash.combine(accessHashes());
    }

    /** Returns the hash of each access filter. */
    public List<String> accessHashes() {
        return accessFilters().stream().map(Filter::accessHash).toList();
    }

    /** Returns the filters that control access, in order. */
    public List<Filter> accessFilters() {
        return entries.stream()
                .flatMap(List::stream)
                .filter(filter -> !filter.accessHash().isEmpty())
                .toList();
    }

    /**
     * Returns {@code lower} overridden by this layer. The filters of this layer follow those of {@code lower}. A filter
     * that both have applies once, so that a header is not added twice, for example.
     */
    public SettingsLayer over(SettingsLayer lower) {
        if (isEmpty() || lower.isEmpty()) {
            return isEmpty() ? lower : this;
        }
        Map<String, Value> merged = new HashMap<>(lower.values);
        merged.putAll(values);
        List<List<Filter>> all = new ArrayList<>(lower.entries);
        all.addAll(withFilters(filter -> lower.entries.stream().noneMatch(entry -> entry.contains(filter))).entries);
        return new SettingsLayer(merged, all);
    }

    /** Returns a copy with only the wanted filters. */
    public SettingsLayer withFilters(Predicate<Filter> wanted) {
        List<List<Filter>> kept = new ArrayList<>();
        entries.forEach(entry -> kept.add(entry.stream().filter(wanted).toList()));
        kept.removeIf(List::isEmpty);
        return new SettingsLayer(values, kept);
    }

    /** Returns a copy with only the wanted keys, one of which may be {@link #FILTERS}. */
    public SettingsLayer withKeys(Predicate<String> wanted) {
        Map<String, Value> kept = new HashMap<>(values);
        kept.keySet().removeIf(wanted.negate());
        return new SettingsLayer(kept, wanted.test(FILTERS) ? entries : List.of());
    }

    /** Returns the settings as a user would write them. */
    public Mapping written() {
        Map<String, ConfigNode> nodes = new TreeMap<>();
        values.forEach((key, value) -> nodes.put(key, value.written()));
        List<ConfigNode> list = new ArrayList<>();
        for (List<Filter> entry : entries) {
            Map<String, ConfigNode.Entry> keys = new LinkedHashMap<>();
            entry.forEach(filter -> keys.putAll(filter.written().entries()));
            list.add(new Mapping(entry.get(0).written().origin(), keys));
        }
        if (!list.isEmpty()) {
            nodes.put(FILTERS, new Sequence(list.get(0).origin(), list));
        }
        return Mapping.of(ValueOrigin.DEFAULT, nodes);
    }

    /** Omits the values, which may be secret. */
    @Override
    public String toString() {
        return "settings " + written().entries().keySet();
    }

    /**
     * Hashes the access filters of an application, with their conditions. The hash is saved and compared between machines,
     * so it is computed from the keys and values that the user wrote, which do not change between releases. It does not
     * depend on their order, or on how the filters are grouped into entries.
     */
    private static final class AccessHash {
        private static final int HASH_BYTES = 16;

        private AccessHash() {}

        /** Returns 32 hexadecimal digits for one filter with its conditions. */
        static String of(Mapping filter) {
            return digest(canonical(filter));
        }

        /** Combines the hashes of several filters. Returns an empty string if there are none. */
        static String combine(List<String> hashes) {
            return hashes.isEmpty() ? "" : digest(String.join("", new TreeSet<>(hashes)));
        }

        /** Returns an unambiguous text for a node. A list with one element is the same as that element. */
        private static String canonical(ConfigNode node) {
            SortedSet<String> parts = new TreeSet<>();
            if (node instanceof Mapping mapping) {
                mapping.entries().forEach((key, entry) -> parts.add(withLength(key) + canonical(entry.value())));
                return "{" + String.join(",", parts) + "}";
            }
            if (node instanceof Sequence sequence) {
                sequence.elements().forEach(element -> parts.add(canonical(element)));
                return parts.size() == 1 ? parts.first() : "[" + String.join(",", parts) + "]";
            }
            Scalar scalar = (Scalar) node;
            return scalar.kind() == ConfigNode.Kind.NULL ? "null" : withLength(scalar.text());
        }

        private static String withLength(String text) {
            return text.length() + ":" + text;
        }

        private static String digest(String text) {
            return HexFormat.of().formatHex(Sha256.hash(text), 0, HASH_BYTES);
        }
    }
}
