package io.scrimplb.app.monitoring.requests;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Finds the most frequent values of one field in a table of fixed size, without creating an object for each value. The
 * counts are exact while the table has room. After that, a new value wears down the weakest of its neighbours, and takes
 * its place when nothing is left of it (after Misra and Gries, 1982). A count may then be too low. Not thread-safe.
 */
public final class TopValues {
    /** Four times the 1,000 values that must all find a slot. With the longest texts, the table takes 1.3 MB. */
    private static final int SLOTS = 4_096;

    /** A value is in one of this many slots, from the one that its hash selects. */
    private static final int NEIGHBOURS = 16;

    /** @param seconds the sum of the response times, which tells what has kept an application busy */
    public record Value(String value, long requests, long errors, double seconds) {
        public static final Comparator<Value> MOST_FIRST =
                Comparator.comparingLong(Value::requests).reversed().thenComparing(Value::value);

        public Value plus(Value other) {
            return new Value(value, requests + other.requests, errors + other.errors, seconds + other.seconds);
        }
    }

    private static final class Entry {
        private byte[] text = {};
        private int length;
        private long requests;
        private long errors;
        private double seconds;

        void restart(byte[] bytes, int from, int to) {
            length = to - from;
            text = text.length < length ? new byte[length] : text;
            System.arraycopy(bytes, from, text, 0, length);
            requests = 0;
            errors = 0;
            seconds = 0;
        }

        Value toValue() {
            return new Value(new String(text, 0, length, StandardCharsets.UTF_8), requests, errors, seconds);
        }
    }

    private final CRC32C checksum = new CRC32C();
    private final int[] hashes = new int[SLOTS + NEIGHBOURS];

    /** The requests of each entry, minus those of the values that found no room beside it. It is 0 for a free slot. */
    private final long[] strengths = new long[hashes.length];

    private final @Nullable Entry[] entries = new Entry[hashes.length];
    private boolean overflowed;

    /** Adds at least one request for the value whose UTF-8 is in the given range. */
    void add(byte[] bytes, int from, int to, long requests, long errors, double seconds) {
        int slot = slotFor(bytes, from, to, requests);
        if (slot >= 0) {
            Entry entry = entry(slot);
            entry.requests += requests;
            entry.errors += errors;
            entry.seconds += seconds;
            strengths[slot] += requests;
        }
    }

    private Entry entry(int slot) {
        return Objects.requireNonNull(entries[slot]);
    }

    /** Returns the slot of a value, which may have been another's until now, or -1 if it gets none. */
    private int slotFor(byte[] bytes, int from, int to, long requests) {
        checksum.reset();
        checksum.update(bytes, from, to - from);
        int hash = (int) checksum.getValue();
        int first = hash & (SLOTS - 1);
        int weakest = first;
        for (int slot = first; slot < first + NEIGHBOURS && strengths[weakest] > 0; slot++) {
            if (hashes[slot] == hash
                    && strengths[slot] > 0
                    && Arrays.equals(entry(slot).text, 0, entry(slot).length, bytes, from, to)) {
                return slot;
            }
            weakest = strengths[slot] < strengths[weakest] ? slot : weakest;
        }
        if (strengths[weakest] == 0) {
            entries[weakest] = new Entry();
        } else {
            overflowed = true;
        }
        if (strengths[weakest] > requests) {
            strengths[weakest] -= requests;
            return -1;
        }
        strengths[weakest] = 0;
        hashes[weakest] = hash;
        entry(weakest).restart(bytes, from, to);
        return weakest;
    }

    /** Returns whether a count may be too low. */
    boolean hasOverflowed() {
        return overflowed;
    }

    List<Value> top(int limit) {
        List<Value> values = new ArrayList<>();
        for (Entry entry : entries) {
            if (entry != null) {
                values.add(entry.toValue());
            }
        }
        values.sort(Value.MOST_FIRST);
        return List.copyOf(values.subList(0, Math.min(limit, values.size())));
    }
}
