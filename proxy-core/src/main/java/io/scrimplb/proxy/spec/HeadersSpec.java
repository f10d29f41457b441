package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.stream.Stream;

/**
 * Sets, adds or removes headers.
 *
 * @param request the changes to the request sent to the application
 * @param response the changes to the response. On the proxy's own error pages, headers such as {@code Cache-Control}
 *     cannot be changed
 * @param statuses the response statuses to which {@code response} applies; empty for all
 */
public record HeadersSpec(HeaderEditSpec request, HeaderEditSpec response, List<StatusRange> statuses)
        implements FilterSpec {
    public HeadersSpec {
        statuses = List.copyOf(statuses);
    }

    /** Creates a filter that applies to responses of every status. */
    public HeadersSpec(HeaderEditSpec request, HeaderEditSpec response) {
        this(request, response, List.of());
    }

    @Override
    public List<String> replacedHeaders() {
        return Stream.concat(request.remove().stream(), request.set().keySet().stream())
                .toList();
    }
}
