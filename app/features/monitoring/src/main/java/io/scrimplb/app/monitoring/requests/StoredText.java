package io.scrimplb.app.monitoring.requests;

import io.scrimplb.io.UntrustedText;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Reduces what visitors send to text that is safe to keep and to show. Stateless. */
final class StoredText {
    /** Maximum length in UTF-8, because a {@link Block} stores the length in one byte. */
    static final int MAX_BYTES = 255;

    private static final Pattern USER_INFO = Pattern.compile("^([^/?#]*//)?[^/?#]*@");

    private StoredText() {}

    /**
     * Returns a printable text of at most {@link #MAX_BYTES}.
     *
     * @param sent a text with one character per byte, as it came from the network
     */
    static String of(String sent) {
        String cut = sent.substring(0, Math.min(MAX_BYTES, sent.length()));
        if (isPrintableAscii(cut)) {
            return cut;
        }
        String text =
                UntrustedText.printable(new String(cut.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
        // An invalid byte becomes a replacement character of three bytes, so the text may have grown.
        CharBuffer fitting = CharBuffer.wrap(text);
        StandardCharsets.UTF_8.newEncoder().encode(fitting, ByteBuffer.allocate(MAX_BYTES), true);
        return text.substring(0, fitting.position());
    }

    private static boolean isPrintableAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    /** Cuts a URL before its query, its fragment, or a parameter such as {@code ;jsessionid=}. */
    static String withoutParameters(String url) {
        int end = 0;
        while (end < url.length() && "?#;".indexOf(url.charAt(end)) < 0) {
            end++;
        }
        return url.substring(0, end);
    }

    /** Removes the user and the password from a URL (RFC 3986, 3.2.1). */
    static String withoutCredentials(String url) {
        return url.indexOf('@') < 0 ? url : USER_INFO.matcher(url).replaceFirst("$1");
    }
}
