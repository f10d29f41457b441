package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestPath;

/** Refuses every request, because it cannot be told which access filters it has to pass. */
public record Refusal(LocalReply reply) implements RequestFilter {
    public static final Refusal AMBIGUOUS_PATH = new Refusal(RequestPath.AMBIGUOUS);

    @Override
    public LocalReply apply(FilteredRequest request) {
        return reply;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }
}
