package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;

/** Makes a short, printable excerpt of a message for the log. */
public final class MessageExcerpt {
    /** Maximum number of bytes quoted from an invalid line. This is enough for a developer to recognize the line. */
    private static final int MAX_BYTES = 80;

    /** Number of body bytes shown before the invalid byte. */
    private static final int BYTES_BEFORE = 16;

    /** Maximum length of a sanitized text. */
    private static final int MAX_TEXT_CHARS = 400;

    private MessageExcerpt() {}

    /** Returns a printable excerpt of the line that begins at {@code start}, including its escaped line ending. */
    public static String ofLine(byte[] b, int start, int end) {
        StringBuilder shown = new StringBuilder();
        int at = start;
        while (at < end && at - start < MAX_BYTES) {
            append(b[at], shown);
            if (b[at++] == '\n') {
                return shown.toString();
            }
        }
        return at < end ? shown + "…" : shown.toString();
    }

    /** Returns a printable excerpt of the bytes just before and after the reader index. Does not change the buffer. */
    public static String around(ByteBuf in) {
        int start = Math.max(0, in.readerIndex() - BYTES_BEFORE);
        int end = Math.min(in.writerIndex(), start + 2 * BYTES_BEFORE);
        StringBuilder shown = new StringBuilder();
        for (int at = start; at < end; at++) {
            append(in.getByte(at), shown);
        }
        return shown.toString();
    }

    /**
     * Makes untrusted text safe for logs and terminals. The result is one line of printable ASCII, truncated if
     * necessary. The other modules use {@code UntrustedText}, on which this library does not depend.
     */
    public static String ofText(String text) {
        String cut = text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
        return cut.replaceAll("[^ -~]", "?") + (cut.length() < text.length() ? "…" : "");
    }

    private static void append(byte b, StringBuilder to) {
        switch (b) {
            case '\r' -> to.append("\\r");
            case '\n' -> to.append("\\n");
            case '\\' -> to.append("\\\\");
            case '"' -> to.append("\\\"");
            default -> {
                if (b >= ' ' && b < 0x7f) {
                    to.append((char) b);
                } else {
                    to.append(String.format("\\x%02x", b & 0xff));
                }
            }
        }
    }
}
