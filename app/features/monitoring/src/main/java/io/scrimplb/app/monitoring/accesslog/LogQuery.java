package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A query for recent requests.
 *
 * @param application the application name, or empty for all applications
 * @param scope which kind of request to return
 * @param limit from 1 to {@link #MAX_LIMIT}
 * @param withinSeconds the maximum time since a request ended, or 0 for no limit. It is relative because the clocks of
 *     load balancers differ
 * @param statusClass the first digit of the status, such as 4 for 400 to 499; 0 for any status
 * @param filter a substring of the URL, method, client address, request ID or endpoint label; empty to match everything
 * @param clients whether the caller may see client addresses. If not, the filter ignores them too
 */
public record LogQuery(
        String application,
        Scope scope,
        int limit,
        int withinSeconds,
        int statusClass,
        String filter,
        boolean clients) {
    public static final int MAX_LIMIT = 1_000;

    /** Selects all requests, or the requests of one severity. */
    public enum Scope {
        ALL,
        FAILED,
        UNROUTED
    }

    /** @throws IllegalArgumentException if a number is out of range */
    public LogQuery {
        if (limit < 1 || limit > MAX_LIMIT || withinSeconds < 0) {
            throw new IllegalArgumentException(
                    "'limit' must be between 1 and " + MAX_LIMIT + ", and 'within' must be a number of seconds");
        }
        filter = filter.toLowerCase(Locale.ROOT);
    }

    /** Returns whether a request matches the status class and the filter. */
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
                                client != null && clients ? IpLiteral.toText(client) : null)
                        .anyMatch(text ->
                                text != null && text.toLowerCase(Locale.ROOT).contains(filter));
    }
}
