package io.scrimplb.membership.wire;

import java.util.regex.Pattern;

/**
 * Size limits for cluster messages. For scale, an announcement of 100 applications and 1,000 domains is about 35 kB.
 */
public final class WireLimits {
    /** Maximum size of a JSON message. */
    public static final int MESSAGE_BYTES = 1024 * 1024;
    /** Maximum nesting depth of objects and arrays. Our messages have six levels. */
    public static final int DEPTH = 8;
    /**
     * Maximum content length of a message between load balancers. It is sized for sharing a TLS certificate: a private
     * key and a chain of ten 4 kB certificates fit, including the encoding overhead.
     */
    public static final int MESSAGE_CHARS = 64 * 1024;
    /** The valid topic names for messages between load balancers. */
    public static final Pattern TOPIC = Pattern.compile("[a-z-]{1,32}");
    /** Maximum length of a JSON field name. The longest names have the form {@code application/endpoint}. */
    public static final int FIELD_NAME_CHARS = 256;
    /** Maximum length of a JSON number. A {@code long} needs up to 20 characters. */
    public static final int NUMBER_CHARS = 24;
    /** Maximum number of endpoints that a condition or a progress report names.  */
    public static final int APPLICATIONS = 5_000;

    /** Maximum number of lines in a report to a backend. */
    public static final int REPORT_LINES = 20;
    /** Maximum length of a line in a report. */
    public static final int REPORT_CHARS = 500;

    private WireLimits() {}

    /** Refuses a message by throwing {@link IllegalArgumentException}, unless the condition holds. */
    static void require(boolean condition, String reason) {
        if (!condition) {
            throw new IllegalArgumentException(reason);
        }
    }
}
