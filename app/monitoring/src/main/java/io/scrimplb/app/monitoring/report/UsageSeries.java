package io.scrimplb.app.monitoring.report;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Usage} of one application in the steps of one {@link HistorySpan}. It is kept packed, in about 4 bytes for an idle step and 20 for a
 * busy one; an instance unpacks one series at a time. Steps are numbers that count from the epoch, in any order, so a clock that jumps overwrites nothing.
 * Not thread-safe.
 */
final class UsageSeries {
    static final byte[] EMPTY = {};

    /** Room for the steps of a span, and as many again from a wrong clock. */
    private static final int MAX_STEPS = 64;

    /** Steps beyond those of the span that are kept, so that a wrong clock does not push out others at once. */
    private static final int SPARE_STEPS = 2;

    /** A number takes ten bytes at most. */
    static final int MAX_BYTES = MAX_STEPS * (1 + 10 * (1 + Usage.FIELDS));

    private final long[] steps = new long[MAX_STEPS];
    private final long[] values = new long[MAX_STEPS * Usage.FIELDS];
    private final byte[] packing = new byte[MAX_BYTES];
    private int size;

    /** The position in the bytes that are read or written. A {@code ByteBuffer} takes several times as long. */
    private int position;

    /** @throws RuntimeException if {@link #pack} has not made the bytes */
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

    /** Each step has the bits in which it differs from the one before, a byte that says which values are not 0, and these. */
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

    /** Seven bits in each byte; the highest bit says that more follow. */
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

    /** Null if nothing is known of the step. */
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
     * Adds to the present step. A new one makes room by removing two steps at most, so the series loses little while a clock is wrong.
     *
     * @param length steps of the span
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
