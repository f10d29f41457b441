package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.RequestPath;

/** A filter that compares the path with configured ones, and therefore knows which paths can be forwarded unchanged. */
interface PathMatchingFilter extends RequestFilter {

    /**
     * Returns whether the proxy must {@linkplain RequestPath#normalised normalise} a path before the filters run, so that
     * this filter and the application agree on its meaning.
     */
    boolean needsNormalPath(RequestPath path);

    /** Asks the same of any filter. Other filters need a normalised path whenever they read it. */
    static boolean needsNormalPath(RequestFilter filter, RequestPath path) {
        return filter instanceof PathMatchingFilter matching ? matching.needsNormalPath(path) : filter.readsPath();
    }
}
