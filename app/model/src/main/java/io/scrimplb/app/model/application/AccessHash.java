package io.scrimplb.app.model.application;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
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
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JVM has SHA-256", impossible);
        }
    }
}
