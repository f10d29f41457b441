package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.Ascii;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A host or path as a map key that ignores ASCII case. It refers to a range of bytes, so that a lookup need not copy
 * them from the request. Keys are comparable, which keeps a {@link java.util.HashMap} fast when names collide.
 */
final class NameKey implements Comparable<NameKey> {
    private final byte[] bytes;
    private final int offset;
    private final int length;

    NameKey(byte[] bytes, int offset, int length) {
        this.bytes = bytes;
        this.offset = offset;
        this.length = length;
    }

    static NameKey of(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        return new NameKey(bytes, 0, bytes.length);
    }

    /** Returns the distinct lengths of the keys in bytes, longest first. Only these lengths are worth a lookup. */
    static int[] lengths(Stream<NameKey> keys) {
        return keys.map(key -> key.length)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .mapToInt(Integer::intValue)
                .toArray();
    }

    boolean startsWith(NameKey prefix) {
        return prefix.length <= length && prefix.equals(new NameKey(bytes, offset, prefix.length));
    }

    private byte at(int index) {
        return Ascii.lower(bytes[offset + index]);
    }

    @Override
    public int compareTo(NameKey other) {
        int common = Math.min(length, other.length);
        for (int i = 0; i < common; i++) {
            if (at(i) != other.at(i)) {
                return at(i) - other.at(i);
            }
        }
        return length - other.length;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NameKey key && compareTo(key) == 0;
    }

    @Override
    public int hashCode() {
        int hash = 0;
        for (int i = 0; i < length; i++) {
            hash = 31 * hash + at(i);
        }
        return hash;
    }
}
