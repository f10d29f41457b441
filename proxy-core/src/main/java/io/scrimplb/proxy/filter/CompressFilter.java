package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.CompressSpec;

/**
 * Records on the request whether its response may be compressed. The proxy acts on this setting later, after all other
 * filters have made their changes to the response.
 */
record CompressFilter(CompressSpec spec) implements ResponseFilter {

    @Override
    public String name() {
        return "compress";
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        request.compress(spec);
    }
}
