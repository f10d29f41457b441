package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.spec.CompressSpec;

/**
 * Enables or forbids compression of the response. The compression itself happens later, after all other changes to the
 * response.
 */
record CompressFilter(CompressSpec spec) implements ResponseFilter {

    @Override
    public String name() {
        return "compress";
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        ParsedRequest.of(request).compress(spec);
    }
}
