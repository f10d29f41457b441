package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import org.jspecify.annotations.Nullable;

/**
 * Marks a protected route whose server is also reached through a rewrite of another application. It changes no request.
 * While either has no endpoints to compare, the route's access filters apply to all rewritten requests of its host.
 */
public record SharedServer() implements RequestFilter {

    @Override
    public String name() {
        return "shared-server";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        return null;
    }
}
