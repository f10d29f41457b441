package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.proxy.spec.FilterSpec;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Hashes the access filters of an application, with their conditions. The hash is saved and compared between machines,
 * so it is computed from the keys and values that the user wrote, which do not change between releases. It does not
 * depend on their order, or on how the filters are grouped into entries.
 */
final class AccessHash {
    private static final int HASH_BYTES = 16;

    private AccessHash() {}

    /** Returns 32 hexadecimal digits, or an empty string if the valid {@code settings} have no access filter. */
    static String of(Mapping settings) {
        SortedSet<String> filters = new TreeSet<>();
        for (ConfigNode node : settings.find(SettingsSchema.FILTERS, Sequence.class)
                .map(Sequence::elements)
                .orElse(List.of())) {
            Mapping entry = (Mapping) node;
            for (String kind : entry.entries().keySet()) {
                Map<String, ConfigNode.Entry> parts = new HashMap<>(entry.entries());
                parts.keySet().removeIf(key -> !key.equals(kind) && !ConditionSchema.isCondition(key));
                Mapping filter = new Mapping(entry.origin(), parts);
                if (!ConditionSchema.isCondition(kind) && controlsAccess(filter)) {
                    filters.add(canonical(filter));
                }
            }
        }
        return filters.isEmpty() ? "" : digest(filters.toString());
    }

    private static boolean controlsAccess(Mapping entry) {
        return new SchemaReader(new ProblemList(), (key, siblings) -> key.type())
                .read((ObjectType) FilterSchema.FILTERS.element(), entry, "").stream()
                        .flatMap(values -> FilterSchema.filters(values).stream())
                        .anyMatch(filter -> filter.unconditional().protection() == FilterSpec.Protection.ACCESS);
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
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JVM has SHA-256", impossible);
        }
    }
}
