package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;

/** Takes the place of access filters that are not known. It answers all requests with 503, and admits no connection. */
public record ClosedFilter(String message) implements RequestFilter {

    public static final String NAME = "closed";

    /** Closes a route whose definition is gone or refused. Its rewrites are not known either, so any rewrite is assumed. */
    public static final ClosedFilter DEFINITION_GONE = new ClosedFilter("this path is closed");

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    @Override
    public boolean appliesToConnections() {
        return true;
    }

    @Override
    public LocalReply apply(FilteredRequest request) {
        return new LocalReply(503, ErrorCause.CLOSED, message, 0);
    }
}
