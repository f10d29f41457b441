package io.scrimplb.membership.wire;

import io.scrimplb.membership.NamedEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Limits for messages. A hundred applications with ten domains each take about 35 kB. */
public final class WireLimits {
    /** Largest message, bytes of JSON. */
    public static final int MESSAGE_BYTES = 1024 * 1024;
    /**
     * Largest message of a member with a join token, bytes of JSON. It fits into one fragment, so nothing has to be
     * kept for reassembly.
     */
    public static final int TOKEN_MESSAGE_BYTES = 60_000;
    /** Nesting depth of objects and lists. Our messages have six levels. */
    public static final int DEPTH = 8;
    /** Content of a note, characters. Enough for a private key and ten certificates of 4 kB, in base64 twice. */
    public static final int MESSAGE_CHARS = 64 * 1024;
    /** Topic of a note. */
    public static final Pattern TOPIC = Pattern.compile("[a-z-]{1,32}");
    /** Longest string, characters. */
    public static final int STRING_CHARS = 2048;
    /** Longest field name, characters: the name of an application, a slash, and the name of an endpoint. */
    public static final int FIELD_NAME_CHARS = 64 + 1 + NamedEndpoint.MAX_NAME_CHARS;
    /** Longest number, characters. A long has up to 20. */
    public static final int NUMBER_CHARS = 24;
    /** Applications of one member. Each endpoint counts. */
    public static final int APPLICATIONS = 500;
    /** Domains of one application. */
    public static final int DOMAINS = 100;
    /** Path prefixes of one application. */
    public static final int PATHS = 32;
    /** Entries in {@code compatible-with} of an application. */
    public static final int COMPATIBLE_WITH = 8;
    /** Longest path prefix, characters. */
    public static final int PATH_CHARS = 1024;
    /** Longest domain, characters (RFC 1035, 2.3.4). */
    public static final int DOMAIN_CHARS = 253;
    /** Certificates of authorities in one application, characters of PEM. About ten certificates. */
    public static final int CA_CHARS = 16 * 1024;
    /** Strings into which they are split. */
    static final int CA_PIECES = CA_CHARS / STRING_CHARS;
    /** Further settings of one application, characters of JSON. A long header value may take half of it. */
    public static final int SETTINGS_CHARS = 8 * 1024;
    /** The error pages of one application together, bytes of UTF-8. They are part of its settings, and come on top of that limit. */
    public static final int PAGE_BYTES = 60_000;

    /** Strings into which the settings are split. JSON in ASCII takes up to three characters for a byte of a page. */
    static final int SETTINGS_PIECES = (SETTINGS_CHARS + 3 * PAGE_BYTES) / STRING_CHARS + 1;
    /** Domains, port ranges and address ranges in the claims of one member, each. A certificate has the same limit. */
    public static final int CLAIMS = 64;
    /** Room in a message for everything except applications, bytes. Most of it is for claims. */
    static final int ENVELOPE_BYTES = 24 * 1024;
    /** The same for a member with a join token. */
    static final int TOKEN_ENVELOPE_BYTES = 1024;
    /** Room in a message for everything except applications, tokens of JSON. */
    static final int ENVELOPE_TOKENS = 1024;
    /** Lines of a report to a backend. */
    public static final int REPORT_LINES = 20;
    /** Longest line of a report, characters. */
    public static final int REPORT_CHARS = 500;
    /** Problems that are reported for one message. Further ones are only counted. */
    public static final int PROBLEMS = 10;

    /** Characters of the version of a member's program. A longer one is ignored. */
    public static final int PROGRAM_VERSION_CHARS = 32;

    /** Characters of the text that says where an application is defined. A longer text is cut. */
    public static final int DEFINED_IN_CHARS = 200;

    private WireLimits() {}

    /** Splits a long text into strings of at most {@link #STRING_CHARS}, so that the parser can apply that small limit to every string. */
    static List<String> split(String text) {
        List<String> pieces = new ArrayList<>();
        for (int from = 0; from < text.length(); ) {
            int end = Math.min(text.length(), from + STRING_CHARS);
            if (end < text.length() && Character.isHighSurrogate(text.charAt(end - 1))) {
                end--;
            }
            pieces.add(text.substring(from, end));
            from = end;
        }
        return pieces;
    }

    /** Refuses a message by throwing {@link IllegalArgumentException}, unless the condition holds. */
    static void require(boolean condition, String reason) {
        if (!condition) {
            throw new IllegalArgumentException(reason);
        }
    }
}
