package io.scrimplb.membership.wire;

import io.scrimplb.membership.NamedEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Limits for messages. A hundred applications with ten domains each take about 35 kB. */
public final class WireLimits {
    /** Maximum size of a JSON message. */
    public static final int MESSAGE_BYTES = 1024 * 1024;
    /**
     * Maximum size of a JSON message from a member with a join token. It fits in one fragment, so no reassembly buffer
     * is needed.
     */
    public static final int TOKEN_MESSAGE_BYTES = 60_000;
    /** Maximum nesting depth of objects and arrays. Our messages have six levels. */
    public static final int DEPTH = 8;
    /**
     * Maximum content length of a message between load balancers. It fits a private key and ten 4 kB certificates,
     * base64-encoded twice.
     */
    public static final int MESSAGE_CHARS = 64 * 1024;
    /** The valid topic names for messages between load balancers. */
    public static final Pattern TOPIC = Pattern.compile("[a-z-]{1,32}");
    /** Maximum length of a JSON string. */
    public static final int STRING_CHARS = 2048;
    /** Maximum length of a field name, which may be an application name, a slash and an endpoint name. */
    public static final int FIELD_NAME_CHARS = 64 + 1 + NamedEndpoint.MAX_NAME_CHARS;
    /** Maximum length of a JSON number. A {@code long} needs up to 20 characters. */
    public static final int NUMBER_CHARS = 24;
    /** Maximum number of applications per member, counting each endpoint separately. */
    public static final int APPLICATIONS = 500;
    /** Maximum number of domains per application. */
    public static final int DOMAINS = 100;
    /** Maximum number of path prefixes per application. */
    public static final int PATHS = 32;
    /** Maximum number of entries in an application's {@code compatible-with}. */
    public static final int COMPATIBLE_WITH = 8;
    /** Maximum length of a path prefix. */
    public static final int PATH_CHARS = 1024;
    /** Maximum length of a domain name (RFC 1035, 2.3.4). */
    public static final int DOMAIN_CHARS = 253;
    /** Maximum length of an application's CA certificates in PEM format, enough for about ten certificates. */
    public static final int CA_CHARS = 16 * 1024;
    /** Maximum number of strings into which the CA certificates are split. */
    static final int CA_PIECES = CA_CHARS / STRING_CHARS;
    /** Maximum length of an application's JSON settings. One long header value can take half of it. */
    public static final int SETTINGS_CHARS = 8 * 1024;
    /**
     * Maximum total UTF-8 size of an application's error pages. They are part of its settings but do not count towards
     * the settings limit.
     */
    public static final int PAGE_BYTES = 60_000;

    /**
     * Settings are sent as a list of short strings, and this is the most strings allowed. It leaves room for error
     * pages, which can triple in size when escaped as ASCII JSON.
     */
    static final int SETTINGS_PIECES = (SETTINGS_CHARS + 3 * PAGE_BYTES) / STRING_CHARS + 1;
    /**
     * A join token may list at most this many domains. The same limit applies to its port ranges and its address
     * ranges, and matches the limit in certificates.
     */
    public static final int CLAIMS = 64;
    /**
     * Bytes of an announcement message that are not available for applications. Most are reserved for the member's
     * allowed domains, ports and addresses, which a load balancer adds when it relays the message.
     */
    static final int ENVELOPE_BYTES = 24 * 1024;
    /**
     * Bytes reserved in a message for everything other than applications. This smaller value applies if the sender uses
     * a join token.
     */
    static final int TOKEN_ENVELOPE_BYTES = 1024;
    /** JSON tokens reserved in a message for everything other than applications. */
    static final int ENVELOPE_TOKENS = 1024;
    /** Maximum number of lines in a report to a backend. */
    public static final int REPORT_LINES = 20;
    /** Maximum length of a line in a report. */
    public static final int REPORT_CHARS = 500;
    /**
     * Maximum number of invalid applications per announcement for which a reason is reported. Any others are only
     * counted.
     */
    public static final int PROBLEMS = 10;

    /** Maximum length of a member's program version. A longer version is ignored. */
    public static final int PROGRAM_VERSION_CHARS = 32;

    /** Maximum length of the text that says where an application is defined. Longer text is truncated. */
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
