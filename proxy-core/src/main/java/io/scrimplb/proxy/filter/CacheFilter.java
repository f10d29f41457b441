package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.CacheSpec;
import org.jspecify.annotations.Nullable;

/** Records on the request whether it may use the cache. The cache itself is asked only after the last filter. */
record CacheFilter(CacheSpec spec) implements RequestFilter {
    @Override
    public String name() {
        return "cache";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        request.cache(spec);
        return null;
    }
}
