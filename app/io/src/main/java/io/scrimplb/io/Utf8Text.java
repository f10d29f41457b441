package io.scrimplb.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Decodes the text that users bring. UTF-8 is the only encoding, because any other would have to be guessed. */
public final class Utf8Text {
    /** What to say about a file with zero bytes. UTF-16 has one in each ASCII character, and other text has none. */
    public static final String IS_UTF_16 = "is UTF-16 or binary, not UTF-8 text; save the file as UTF-8";

    /** Thrown if bytes are not UTF-8 text. The message is a predicate, such as "is not …", and quotes nothing. */
    public static final class NotUtf8Exception extends IOException {
        private static final long serialVersionUID = 1;

        private NotUtf8Exception(String message) {
            super(message);
        }
    }

    private Utf8Text() {}

    /** Returns the text without its byte order mark. */
    public static String decode(byte[] bytes) throws NotUtf8Exception {
        for (byte next : bytes) {
            if (next == 0) {
                throw new NotUtf8Exception(IS_UTF_16);
            }
        }
        ByteBuffer input = ByteBuffer.wrap(bytes);
        try {
            String text = StandardCharsets.UTF_8.newDecoder().decode(input).toString();
            return text.startsWith("\ufeff") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            long line = new String(bytes, 0, input.position() + 1, StandardCharsets.ISO_8859_1)
                    .lines()
                    .count();
            throw new NotUtf8Exception(
                    "is not UTF-8 text in line " + line + ", but perhaps Windows-1252; save the file as UTF-8");
        }
    }
}
