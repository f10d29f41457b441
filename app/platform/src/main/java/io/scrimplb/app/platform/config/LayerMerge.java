package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.Setting;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Merges two sources of the configuration, such as the environment over a file. */
public final class LayerMerge {
    private LayerMerge() {}

    /** Merges two layers. Values in the upper layer take precedence. */
    public static Mapping merge(ConfigSchema schema, Mapping upper, Mapping lower) {
        Optional<Scalar> provider = upper.find(ScrimpSchema.PROVIDER, Scalar.class);
        boolean otherProvider = provider.isPresent()
                && lower.find(ScrimpSchema.PROVIDER, Scalar.class)
                        .filter(below ->
                                !below.text().equalsIgnoreCase(provider.get().text()))
                        .isPresent();
        // If the upper layer selects a different seed provider, drop the lower layer's provider settings. The new
        // provider would reject them as unknown keys.
        Mapping rest = otherProvider ? lower.without(ScrimpSchema.PROVIDER_CONFIG.name()) : lower;
        return merge(schema.root(), upper, rest);
    }

    private static Mapping merge(ObjectType type, Mapping upper, Mapping lower) {
        Map<String, ConfigNode.Entry> result = new LinkedHashMap<>(lower.entries());
        upper.entries().forEach((name, entry) -> {
            Optional<Key<?>> key =
                    type.keys().stream().filter(known -> known.matches(name)).findFirst();
            // Remove the lower layer's value for this key, even if it is written under an alias.
            key.ifPresent(known -> result.keySet().removeIf(known::matches));
            ConfigNode.Entry below = lower.entries().get(name);
            if (below != null
                    && below.value() instanceof Mapping lowerObject
                    && entry.value() instanceof Mapping upperObject
                    && key.isPresent()
                    && key.get().type() instanceof ObjectType inner) {
                result.put(name, new ConfigNode.Entry(entry.keyOrigin(), merge(inner, upperObject, lowerObject)));
            } else if (below != null
                    && SettingsSchema.names(Setting.Trait.PROTECTIVE).contains(name)) {
                result.put(name, mergeProtective(name, entry, below));
            } else if (below != null
                    && below.value() instanceof Sequence lowerList
                    && entry.value() instanceof Sequence upperList) {
                List<ConfigNode> all = upperList.elements().stream()
                        .map(element -> keepingProtection(element, lowerList))
                        .toList();
                result.put(name, new ConfigNode.Entry(entry.keyOrigin(), new Sequence(upperList.origin(), all)));
            } else {
                result.put(name, entry);
            }
        });
        return new Mapping(lower.origin(), result);
    }

    /**
     * Keeps an application's security settings, such as its filters, when a flag or environment variable redefines the
     * application.
     *
     * @param element the new definition
     * @param lower the existing definitions, which are searched by application name
     * @return the new definition, with any existing security settings merged in
     */
    private static ConfigNode keepingProtection(ConfigNode element, Sequence lower) {
        if (element instanceof Mapping application
                && name(application).isPresent()
                && !lower.elements().contains(element)) {
            for (ConfigNode other : lower.elements()) {
                if (other instanceof Mapping replaced && name(replaced).equals(name(application))) {
                    return withProtectionOf(application, replaced);
                }
            }
        }
        return element;
    }

    private static Optional<String> name(Mapping application) {
        return application
                .find(ApplicationSchema.NAME, Scalar.class)
                .map(name -> ApplicationVersion.nameIn(name.text()));
    }

    private static Mapping withProtectionOf(Mapping application, Mapping replaced) {
        Map<String, ConfigNode.Entry> all = new LinkedHashMap<>(replaced.entries());
        all.keySet().retainAll(SettingsSchema.names(Setting.Trait.PROTECTIVE));
        application
                .entries()
                .forEach(
                        (name, entry) -> all.merge(name, entry, (lower, upper) -> mergeProtective(name, upper, lower)));
        if (wouldLimitOtherLayer(application, replaced)) {
            all.remove(ProtectedPaths.NAME);
        }
        return new Mapping(application.origin(), all);
    }

    /** Returns whether the merged {@code protected-paths} would limit a key that was written without those paths. */
    private static boolean wouldLimitOtherLayer(Mapping upperLayer, Mapping lowerLayer) {
        JsonNode upper = ConfigJson.toJson(upperLayer);
        JsonNode lower = ConfigJson.toJson(lowerLayer);
        boolean limitsOther = upper.has(ProtectedPaths.NAME)
                ? EverydayAccess.KEYS.stream().anyMatch(key -> lower.has(key) && !upper.hasNonNull(key))
                : EverydayAccess.hasKey(upper);
        return limitsOther && !EverydayAccess.haveSamePaths(upper, lower);
    }

    /** Merges a security setting. Lists of filters are concatenated without repeats, and a null removes nothing. */
    private static ConfigNode.Entry mergeProtective(String key, ConfigNode.Entry upper, ConfigNode.Entry lower) {
        if (key.equals(SettingsLayer.FILTERS)
                && lower.value() instanceof Sequence first
                && upper.value() instanceof Sequence second) {
            List<ConfigNode> all = new ArrayList<>(first.elements());
            List<JsonNode> present = all.stream().map(ConfigJson::toJson).toList();
            second.elements().stream()
                    .filter(entry -> !present.contains(ConfigJson.toJson(entry)))
                    .forEach(all::add);
            return new ConfigNode.Entry(upper.keyOrigin(), new Sequence(second.origin(), all));
        }
        return upper.value() instanceof Scalar scalar && scalar.kind() == ConfigNode.Kind.NULL ? lower : upper;
    }
}
