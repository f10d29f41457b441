package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import org.jspecify.annotations.Nullable;

/**
 * Selects which of an application's requests are written to the access log. The decision is made when a request ends.
 *
 * @param failures whether failed requests are logged
 * @param percent the percentage of other requests that are logged, from 0 to 100
 */
public record LogFilter(boolean failures, int percent) implements RequestFilter {
    public static final LogFilter ALL = new LogFilter(true, 100);
    public static final LogFilter OFF = new LogFilter(false, 0);

    @Override
    public void validate() {
        if (percent < 0 || percent > 100) {
            throw new IllegalArgumentException("the percentage of requests to log must be between 0% and 100%");
        }
    }

    @Override
    public String name() {
        return "log-requests";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        request.log(this);
        return null;
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        request.log(this);
    }
}
