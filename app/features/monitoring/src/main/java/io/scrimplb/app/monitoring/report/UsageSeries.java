package io.scrimplb.app.monitoring.report;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A reusable buffer for editing an application's usage history. Not thread-safe.
 *
 * <p>A history has one {@link Usage} per time step. Histories are stored as byte arrays (about 4 to 20 bytes per step)
 * and are unpacked into this buffer when needed.
 *
 * <p>Steps are keyed by absolute time, so a jump of the system clock does not overwrite other steps.
 */
final class UsageSeries {
    static final byte[] EMPTY = {};

    /**
     * The maximum number of data points. About half of them are normally used; the rest is room for points recorded
     * while a clock was wrong.
     */
    private static final int MAX_STEPS = 64;

    /** Room for two extra data points, so that points recorded with a wrong system clock do not evict valid ones. */
    private static final int SPARE_STEPS = 2;

    /** Maximum size of a packed series. Each number takes at most ten bytes. */
    static final int MAX_BYTES = MAX_STEPS * (1 + 10 * (1 + Usage.FIELDS));

    private final long[] steps = new long[MAX_STEPS];
    private final long[] values = new long[MAX_STEPS * Usage.FIELDS];
    private final byte[] packing = new byte[MAX_BYTES];
    private int size;

    /** The current offset in the packed bytes. Using a {@code ByteBuffer} would be several times slower. */
    private int position;

    /** @throws RuntimeException if the bytes were not produced by {@link #pack} */
    UsageSeries unpack(byte[] packed) {
        long step = 0;
        position = 0;
        for (size = 0; position < packed.length; size++) {
            step ^= number(packed);
            steps[size] = step;
            int present = packed[position++];
            for (int at = size * Usage.FIELDS; at < (size + 1) * Usage.FIELDS; at++, present >>= 1) {
                values[at] = (present & 1) == 0 ? 0 : number(packed);
            }
        }
        return this;
    }

    /**
     * Encodes the series compactly. Each time step is written in three parts: the step number, a bitmask that tells
     * which counters are nonzero, and those counters. The step number is XORed with the previous one, so that it
     * usually fits in one byte.
     */
    byte[] pack() {
        position = 0;
        for (int i = 0; i < size; i++) {
            put(steps[i] ^ (i == 0 ? 0 : steps[i - 1]));
            int head = position++;
            int present = 0;
            for (int field = 0; field < Usage.FIELDS; field++) {
                long value = values[i * Usage.FIELDS + field];
                if (value > 0) {
                    present |= 1 << field;
                    put(value);
                }
            }
            packing[head] = (byte) present;
        }
        return Arrays.copyOf(packing, position);
    }

    /** Writes a varint with seven bits per byte. The high bit indicates that more bytes follow. */
    private void put(long number) {
        long rest = number;
        while ((rest & ~0x7fL) != 0) {
            packing[position++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        packing[position++] = (byte) rest;
    }

    private long number(byte[] packed) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = packed[position++];
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    /** Returns the usage in a step, or null if there is no data for it. */
    @Nullable
    Usage at(long step) {
        int index = indexOf(step);
        return index < 0 ? null : Usage.of(values, index * Usage.FIELDS);
    }

    private int indexOf(long step) {
        int index = size - 1;
        while (index >= 0 && steps[index] != step) {
            index--;
        }
        return index;
    }

    UsageSeries add(long step, Usage usage) {
        int index = indexOf(step);
        if (index < 0) {
            if (size == MAX_STEPS) {
                removeFarthest(step);
            }
            index = size++;
            steps[index] = step;
            Arrays.fill(values, index * Usage.FIELDS, size * Usage.FIELDS, 0);
        }
        long[] added = usage.toArray();
        for (int field = 0; field < Usage.FIELDS; field++) {
            values[index * Usage.FIELDS + field] += added[field];
        }
        return this;
    }

    /**
     * Adds usage to the current time step. Old steps are evicted only to make room, so a clock jump cannot erase the
     * history.
     *
     * @param length the number of steps to retain
     */
    UsageSeries advance(long step, Usage usage, int length) {
        if (indexOf(step) < 0) {
            for (int i = 0; i < 2 && size >= length + SPARE_STEPS; i++) {
                removeFarthest(step);
            }
        }
        return add(step, usage);
    }

    private void removeFarthest(long from) {
        int farthest = 0;
        for (int i = 1; i < size; i++) {
            farthest = Math.abs(steps[i] - from) > Math.abs(steps[farthest] - from) ? i : farthest;
        }
        size--;
        System.arraycopy(steps, farthest + 1, steps, farthest, size - farthest);
        System.arraycopy(
                values,
                (farthest + 1) * Usage.FIELDS,
                values,
                farthest * Usage.FIELDS,
                (size - farthest) * Usage.FIELDS);
    }
}
