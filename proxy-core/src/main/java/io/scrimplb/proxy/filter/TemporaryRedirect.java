package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import org.jspecify.annotations.Nullable;

/**
 * Marks an application whose redirect to HTTPS is temporary. It changes no request: the listener's {@link
 * HttpsRedirectFilter} looks for it among the filters of the request's route.
 */
public record TemporaryRedirect() implements RequestFilter {
    @Override
    public String name() {
        return "temporary-redirect";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        return null;
    }
}
