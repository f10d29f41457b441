package io.scrimplb.app.monitoring.accesslog;

import java.net.InetAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which of the last requests somebody wants.
 *
 * @param application empty for all
 * @param errors only those that failed
 * @param limit 1 to {@link #MAX_LIMIT}
 * @param withinSeconds only those that have ended so recently; 0 for all. Not a time, because the clocks of load balancers differ
 * @param statusClass such as 4 for the statuses 400 to 499; 0 for all
 * @param filter a part of the URL, the method, the client, the request id or the endpoint's label; empty for all
 * @param clients whether the reader may know the addresses of clients. If not, the filter does not find them either
 */
public record LogQuery(
        String application,
        boolean errors,
        int limit,
        int withinSeconds,
        int statusClass,
        String filter,
        boolean clients) {
    public static final int MAX_LIMIT = 1_000;

    /** @throws IllegalArgumentException if a number is out of range */
    public LogQuery {
        if (limit < 1 || limit > MAX_LIMIT || withinSeconds < 0) {
            throw new IllegalArgumentException(
                    "'limit' must be between 1 and " + MAX_LIMIT + ", and 'within' must be a number of seconds");
        }
        filter = filter.toLowerCase(Locale.ROOT);
    }

    /** Whether a request has the status, and the filter finds it. */
    public boolean matches(SampledRequest request, @Nullable String label) {
        if (statusClass != 0 && request.status() / 100 != statusClass) {
            return false;
        }
        InetAddress client = request.client();
        return filter.isEmpty()
                || Stream.of(
                                request.url(),
                                request.method(),
                                request.requestId(),
                                label,
                                client != null && clients ? client.getHostAddress() : null)
                        .anyMatch(text ->
                                text != null && text.toLowerCase(Locale.ROOT).contains(filter));
    }

    /** The form in which load balancers ask each other. */
    public String encode() {
        return errors + " " + limit + " " + withinSeconds + " " + statusClass + " "
                + URLEncoder.encode(filter, StandardCharsets.UTF_8) + " " + clients + " " + application;
    }

    /** Reads what {@link #encode} has written. */
    public static LogQuery parse(String text) {
        String[] words = text.split(" ", 7);
        return new LogQuery(
                words[6],
                Boolean.parseBoolean(words[0]),
                Integer.parseInt(words[1]),
                Integer.parseInt(words[2]),
                Integer.parseInt(words[3]),
                URLDecoder.decode(words[4], StandardCharsets.UTF_8),
                Boolean.parseBoolean(words[5]));
    }
}
