package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.stream.Stream;

/**
 * Sets, adds or removes headers.
 *
 * @param request the changes to the request sent to the application
 * @param response the changes to the application's response. They are not applied to error responses that the proxy
 *     generates itself
 */
public record HeadersSpec(HeaderEditSpec request, HeaderEditSpec response) implements FilterSpec {
    @Override
    public List<String> replacedHeaders() {
        return Stream.concat(request.remove().stream(), request.set().keySet().stream())
                .toList();
    }
}
