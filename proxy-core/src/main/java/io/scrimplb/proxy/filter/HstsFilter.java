package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.spec.HstsSpec;

/**
 * Sets {@code Strict-Transport-Security} on responses sent over TLS (RFC 6797, 7), replacing any value from the
 * application.
 */
final class HstsFilter implements ResponseFilter {
    private final HeaderEdit header;

    HstsFilter(HstsSpec spec) {
        header = HeaderEdit.set(
                "Strict-Transport-Security",
                "max-age=" + Math.max(0, spec.maxAge().toSeconds())
                        + (spec.includeSubDomains() ? "; includeSubDomains" : ""));
    }

    @Override
    public String name() {
        return "hsts";
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        if (request.secure()) {
            request.editResponse(header);
        }
    }
}
