package io.scrimplb.membership.wire;

import io.scrimplb.membership.NamedEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Size limits for cluster messages. For scale, an announcement of 100 applications and 1,000 domains is about 35 kB.
 */
public final class WireLimits {
    /** Maximum size of a JSON message. */
    public static final int MESSAGE_BYTES = 1024 * 1024;
    /**
     * Maximum size of a JSON message from a member that joined with a token. Such members are less trusted, so their
     * messages must fit in one fragment and cannot tie up the receiver's memory for reassembly.
     */
    public static final int TOKEN_MESSAGE_BYTES = 60_000;
    /** Maximum nesting depth of objects and arrays. Our messages have six levels. */
    public static final int DEPTH = 8;
    /**
     * Maximum content length of a message between load balancers. It is sized for sharing a TLS certificate: a private
     * key and a chain of ten 4 kB certificates fit, including the encoding overhead.
     */
    public static final int MESSAGE_CHARS = 64 * 1024;
    /** The valid topic names for messages between load balancers. */
    public static final Pattern TOPIC = Pattern.compile("[a-z-]{1,32}");
    /** Maximum length of a JSON string. */
    public static final int STRING_CHARS = 2048;
    /** Maximum length of a JSON field name. The longest names have the form {@code application/endpoint}. */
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
    /** Maximum length of an application's JSON settings. The limit allows for long header values of about 4 KiB. */
    public static final int SETTINGS_CHARS = 8 * 1024;
    /**
     * Maximum total size of an application's error pages, in UTF-8 bytes. Error pages do not count towards {@code
     * SETTINGS_CHARS}.
     */
    public static final int PAGE_BYTES = 60_000;

    /**
     * Maximum number of strings into which an application's settings are split for sending. The settings include the
     * error pages, whose size limit is tripled here to allow for JSON escaping.
     */
    static final int SETTINGS_PIECES = (SETTINGS_CHARS + 3 * PAGE_BYTES) / STRING_CHARS + 1;
    /**
     * Maximum length of each list in a join token: domains, port ranges and address ranges. Member certificates have
     * the same limit.
     */
    public static final int CLAIMS = 64;
    /**
     * Bytes reserved in an announcement for everything other than applications. Most of this space is for the sender's
     * permissions, which a relaying load balancer adds.
     */
    static final int ENVELOPE_BYTES = 24 * 1024;
    /** Replaces {@code ENVELOPE_BYTES} for senders that use a join token. */
    static final int TOKEN_ENVELOPE_BYTES = 1024;
    /** JSON tokens reserved in a message for everything other than applications. */
    static final int ENVELOPE_TOKENS = 1024;
    /** Maximum number of lines in a report to a backend. */
    public static final int REPORT_LINES = 20;
    /** Maximum length of a line in a report. */
    public static final int REPORT_CHARS = 500;
    /** Maximum number of error messages per announcement. Further invalid applications are only counted. */
    public static final int PROBLEMS = 10;

    /** Maximum length of a member's program version. A longer version is ignored. */
    public static final int PROGRAM_VERSION_CHARS = 32;

    /** Maximum length of the text that says where an application is defined. Longer text is truncated. */
    public static final int DEFINED_IN_CHARS = 200;

    private WireLimits() {}

    /**
     * Splits a long text into pieces for sending. The receiver's JSON parser rejects any string longer than {@link
     * #STRING_CHARS}.
     */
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
