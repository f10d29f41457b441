package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which requests of an application go to the access log. The choice is made when they end.
 *
 * @param failures whether those that failed do
 * @param percent share of the others; 0 to 100
 */
public record LogFilter(boolean failures, int percent) implements RequestFilter {
    public static final LogFilter ALL = new LogFilter(true, 100);

    @Override
    public void validate() {
        if (percent < 0 || percent > 100) {
            throw new IllegalArgumentException("the share of requests for the access log must be between 0% and 100%");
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
}
