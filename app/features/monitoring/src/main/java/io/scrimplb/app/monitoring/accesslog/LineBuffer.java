package io.scrimplb.app.monitoring.accesslog;

import java.util.Arrays;

/** A reusable byte buffer in which a log line is assembled. Not thread-safe. */
final class LineBuffer {
    /** The initial capacity, which is enough for most lines. */
    private static final int USUAL_BYTES = 2 * 1024;

    private static final int DECIMAL = 10;

    private byte[] bytes = new byte[USUAL_BYTES];
    private int length;

    /** Returns the backing array, of which the first {@link #length()} bytes are valid. */
    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    /** Empties the buffer, and shrinks it if a long line made it grow. */
    void clear() {
        length = 0;
        if (bytes.length > USUAL_BYTES) {
            bytes = new byte[USUAL_BYTES];
        }
    }

    private void reserve(int more) {
        if (more > bytes.length - length) {
            bytes = Arrays.copyOf(bytes, Math.max(length + more, 2 * bytes.length));
        }
    }

    void put(char ascii) {
        reserve(1);
        bytes[length++] = (byte) ascii;
    }

    void put(byte[] text) {
        reserve(text.length);
        System.arraycopy(text, 0, bytes, length, text.length);
        length += text.length;
    }

    /** @param ascii must contain only ASCII characters */
    void put(String ascii) {
        int size = ascii.length();
        reserve(size);
        for (int i = 0; i < size; i++) {
            bytes[length + i] = (byte) ascii.charAt(i);
        }
        length += size;
    }

    /**
     * Copies text until it reaches a character that needs escaping.
     *
     * @param plain a lookup table of the ASCII characters that need no escaping
     * @return the index at which copying stopped
     */
    int putPlain(String text, int from, boolean[] plain) {
        int size = text.length();
        reserve(size - from);
        byte[] into = bytes;
        int at = length;
        int i = from;
        while (i < size) {
            char c = text.charAt(i);
            if (c >= plain.length || !plain[c]) {
                break;
            }
            into[at++] = (byte) c;
            i++;
        }
        length = at;
        return i;
    }

    void putNumber(long value) {
        if (value < 0) {
            put(Long.toString(value));
            return;
        }
        int width = 1;
        for (long rest = value / DECIMAL; rest > 0; rest /= DECIMAL) {
            width++;
        }
        putDigits(value, width);
    }

    /** Writes the last {@code width} digits of a number, padded with leading zeros. */
    void putDigits(long value, int width) {
        reserve(width);
        long rest = value;
        for (int at = length + width - 1; at >= length; at--) {
            bytes[at] = (byte) ('0' + rest % DECIMAL);
            rest /= DECIMAL;
        }
        length += width;
    }
}
