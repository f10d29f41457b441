package io.scrimplb.proxy.routing;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that looks up names without allocating memory. It uses linear probing. Names are hashed byte by byte, so
 * one pass yields the hash of every prefix.
 *
 * <p>Names come from backends and clients, who could cause collisions on purpose. As a defense, the hash uses a random
 * multiplier. If collisions still push an entry more than {@value #MAX_DISTANCE} slots from its ideal position, the
 * table is rebuilt with a new multiplier. This bounds the lookup time.
 *
 * <p>A table is immutable once it has been built.
 */
final class NameHashTable<V> {
    /**
     * The maximum probe distance. A lookup reads one byte per probed slot, so it scans at most a cache line's worth of
     * bytes.
     *
     * <p>The table is at most half full, so this limit is rarely reached. In 1,000 trials with 65,536 slots, the
     * longest distance was 59.
     */
    static final int MAX_DISTANCE = 64;

    private static final int MIN_CAPACITY = 8;
    private static final byte EMPTY = 0;

    private final Function<String, byte[]> form;
    private final long start;
    private final long multiplier;
    private final int mask;
    /**
     * For each slot, one byte of the entry's hash. This array is small enough to stay in the CPU cache, so lookups scan
     * it first.
     */
    private final byte[] tags;

    private final @Nullable Entry<V>[] entries;
    private int size;
    private int distance;

    /** A key, converted to the bytes that are hashed, and its value. */
    static final class Entry<V> {
        private final int hash;
        final byte[] name;
        final V value;

        private Entry(int hash, byte[] name, V value) {
            this.hash = hash;
            this.name = name;
            this.value = value;
        }
    }

    @SuppressWarnings("unchecked")
    private NameHashTable(Function<String, byte[]> form, int capacity, long start, long multiplier) {
        this.form = form;
        this.start = start;
        this.multiplier = multiplier;
        mask = capacity - 1;
        tags = new byte[capacity];
        entries = new @Nullable Entry[capacity];
    }

    /**
     * Creates an empty table.
     *
     * @param form converts a name to the byte sequence to hash
     */
    static <V> NameHashTable<V> empty(Function<String, byte[]> form) {
        return withNewSecret(form, MIN_CAPACITY);
    }

    private static <V> NameHashTable<V> withNewSecret(Function<String, byte[]> form, int capacity) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new NameHashTable<>(form, capacity, random.nextLong(), random.nextLong() | 1);
    }

    /** Copies this table with some changes. A null value removes a name. */
    NameHashTable<V> with(Map<String, ? extends @Nullable V> changes) {
        boolean[] replaced = new boolean[entries.length];
        int count = size;
        for (Map.Entry<String, ? extends @Nullable V> change : changes.entrySet()) {
            int slot = slot(change.getKey());
            if (slot >= 0) {
                replaced[slot] = true;
                count--;
            }
            if (change.getValue() != null) {
                count++;
            }
        }
        NameHashTable<V> next = new NameHashTable<>(form, capacity(count), start, multiplier);
        for (int slot = 0; slot < entries.length; slot++) {
            Entry<V> entry = entries[slot];
            if (entry != null && !replaced[slot]) {
                next.insert(entry);
            }
        }
        changes.forEach((name, value) -> {
            if (value != null) {
                next.insert(form.apply(name), value);
            }
        });
        return next.distance > MAX_DISTANCE ? next.spread() : next;
    }

    /** Rebuilds the table with a new random multiplier and a larger capacity. */
    private NameHashTable<V> spread() {
        NameHashTable<V> next = this;
        while (next.distance > MAX_DISTANCE) {
            next = withNewSecret(form, next.entries.length * 2);
            for (Entry<V> entry : entries) {
                if (entry != null) {
                    next.insert(entry.name, entry.value);
                }
            }
        }
        return next;
    }

    /** Smallest capacity with which the table is at most half full. */
    private static int capacity(int count) {
        return Math.max(MIN_CAPACITY, Integer.highestOneBit(Math.max(1, count * 2 - 1)) * 2);
    }

    private void insert(byte[] name, V value) {
        insert(new Entry<>(hash(name), name, value));
    }

    private void insert(Entry<V> entry) {
        int away = 0;
        while (tags[(entry.hash + away) & mask] != EMPTY) {
            away++;
        }
        int slot = (entry.hash + away) & mask;
        tags[slot] = tag(entry.hash);
        entries[slot] = entry;
        distance = Math.max(distance, away);
        size++;
    }

    /**
     * Returns a tag from the upper bits of a hash, since the lower bits select the slot. The tag is never {@link
     * #EMPTY}.
     */
    private static byte tag(int hash) {
        return (byte) (hash >>> 24 | 1);
    }

    private int hash(byte[] name) {
        long state = start;
        for (byte b : name) {
            state = step(state, b);
        }
        return hash(state);
    }

    /** Initial state of the hash function. */
    long start() {
        return start;
    }

    /** Returns the hash state after consuming one more byte. */
    long step(long state, byte b) {
        return (state ^ b) * multiplier;
    }

    /** Hash of the bytes so far. */
    static int hash(long state) {
        // Use the upper 32 bits, because multiplication mixes them better than the lower bits.
        return (int) (state >>> 32);
    }

    /**
     * Iterates over the entries with a given hash.
     *
     * @param from where to start: 0 at first, and then the previous result plus 1
     * @return the entry's offset from the hash's home slot, or -1 at the end
     */
    int next(int hash, int from) {
        byte tag = tag(hash);
        for (int away = from; away <= distance; away++) {
            int slot = (hash + away) & mask;
            byte there = tags[slot];
            if (there == EMPTY) {
                return -1;
            }
            if (there == tag && entry(hash, away).hash == hash) {
                return away;
            }
        }
        return -1;
    }

    /**
     * Returns an entry found by {@link #next}.
     *
     * @param away the probe distance that {@code next} returned
     */
    Entry<V> entry(int hash, int away) {
        return Objects.requireNonNull(entries[(hash + away) & mask]);
    }

    /** Looks up a name given as a string. Used when compiling changes. */
    @Nullable
    V get(String name) {
        int slot = slot(name);
        Entry<V> entry = slot < 0 ? null : entries[slot];
        return entry == null ? null : entry.value;
    }

    /** The bytes of all names, in no order. Must not be modified. */
    byte[][] names() {
        return Arrays.stream(entries)
                .filter(Objects::nonNull)
                .map(entry -> entry.name)
                .toArray(byte[][]::new);
    }

    private int slot(String name) {
        byte[] key = form.apply(name);
        int hash = hash(key);
        for (int away = next(hash, 0); away >= 0; away = next(hash, away + 1)) {
            if (Arrays.equals(entry(hash, away).name, key)) {
                return (hash + away) & mask;
            }
        }
        return -1;
    }

    int size() {
        return size;
    }

    /** Returns the longest probe distance in the table. */
    int distance() {
        return distance;
    }
}
