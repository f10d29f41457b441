package io.scrimplb.proxy.http;

import io.netty.handler.codec.DateFormatter;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses the dates in HTTP headers (RFC 9110, 5.6.7). Thread-safe. */
public final class HttpDate {
    /** Netty's parser throws an exception for longer text. */
    private static final int MAX_LENGTH = 64;

    private HttpDate() {}

    /** The three forms of RFC 9110, 5.6.7: the preferred one, RFC 850, and that of the C function asctime. */
    private static final Pattern STRICT = Pattern.compile(
            "(?i)([a-z]{3}, \\d\\d [a-z]{3} \\d{4}|[a-z]{6,9}, \\d\\d-[a-z]{3}-\\d\\d) \\d\\d:\\d\\d:\\d\\d GMT"
                    + "|[a-z]{3} [a-z]{3} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d \\d{4}");

    public static String format(Instant time) {
        return DateFormatter.format(Date.from(time));
    }

    /** Like {@link #parse}, but guesses nothing. For example, a date in another time zone is invalid. */
    public static Optional<Instant> parseStrictly(String value) {
        return STRICT.matcher(value).matches() ? parse(value) : Optional.empty();
    }

    /** Returns the time that a header value specifies, or empty if the value is not a date. */
    public static Optional<Instant> parse(String value) {
        return value.length() > MAX_LENGTH
                ? Optional.empty()
                : Optional.ofNullable(DateFormatter.parseHttpDate(value)).map(Date::toInstant);
    }
}
