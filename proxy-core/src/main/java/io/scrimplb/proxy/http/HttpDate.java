package io.scrimplb.proxy.http;

import io.netty.handler.codec.DateFormatter;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;

/** Parses the dates in HTTP headers (RFC 9110, 5.6.7). Thread-safe. */
public final class HttpDate {
    /** Netty's parser throws an exception for longer text. */
    private static final int MAX_LENGTH = 64;

    private HttpDate() {}

    /** Returns the time that a header value specifies, or empty if the value is not a date. */
    public static Optional<Instant> parse(String value) {
        return value.length() > MAX_LENGTH
                ? Optional.empty()
                : Optional.ofNullable(DateFormatter.parseHttpDate(value)).map(Date::toInstant);
    }
}
