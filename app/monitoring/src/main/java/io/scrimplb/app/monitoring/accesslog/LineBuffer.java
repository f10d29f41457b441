package io.scrimplb.app.monitoring.accesslog;

import java.util.Arrays;

/** The line that a format writes, as bytes. Used again for each line. Not thread-safe. */
final class LineBuffer {
    /** Enough for most lines. */
    private static final int USUAL_BYTES = 2 * 1024;

    private static final int DECIMAL = 10;

    private byte[] bytes = new byte[USUAL_BYTES];
    private int length;

    /** The bytes of the line, up to {@link #length()}. */
    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    /** Begins a new line and frees what a long one needed. */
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

    /** @param ascii has no other characters */
    void put(String ascii) {
        int size = ascii.length();
        reserve(size);
        for (int i = 0; i < size; i++) {
            bytes[length + i] = (byte) ascii.charAt(i);
        }
        length += size;
    }

    /**
     * Copies characters until one has to be escaped.
     *
     * @param plain whether an ASCII character is written as it is; all others are not
     * @return index of the character to escape, or the length of the text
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

    void number(long value) {
        if (value < 0) {
            put(Long.toString(value));
            return;
        }
        int width = 1;
        for (long rest = value / DECIMAL; rest > 0; rest /= DECIMAL) {
            width++;
        }
        digits(value, width);
    }

    /** Writes the last digits of a number, with leading zeros. */
    void digits(long value, int width) {
        reserve(width);
        long rest = value;
        for (int at = length + width - 1; at >= length; at--) {
            bytes[at] = (byte) ('0' + rest % DECIMAL);
            rest /= DECIMAL;
        }
        length += width;
    }
}
