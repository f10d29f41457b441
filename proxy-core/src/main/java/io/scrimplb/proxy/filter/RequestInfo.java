package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * The head of a request. Immutable, so it may be passed to other threads.
 *
 * @param host in lower case and without the port; empty if the request names none
 * @param target path and query as the client wrote them. The path is normalised if the route or a filter {@linkplain RequestFilter#readsPath reads it}
 * @param path as routes see it: decoded, and without dot segments or repeated slashes. It is not checked for use as a file name
 * @param headers in the form of HTTP/1.1, whatever the client speaks
 * @param client the peer's address, or the one that a trusted peer forwarded
 * @param secure whether the request came over TLS
 */
public record RequestInfo(
        String method,
        String host,
        String target,
        String path,
        List<HttpHeader> headers,
        InetAddress client,
        boolean secure) {
    public RequestInfo {
        headers = List.copyOf(headers);
    }

    /** The first value of a header, whatever the case of its name. */
    public Optional<String> header(String name) {
        return HttpHeader.first(headers, name);
    }
}
