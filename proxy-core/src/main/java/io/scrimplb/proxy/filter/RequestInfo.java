package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * An immutable request head, which may be passed to other threads.
 *
 * @param host the lower-case host without the port; empty if the request has none
 * @param target the path and query as the client sent them; the path is normalised if the route or a filter {@linkplain
 *     RequestFilter#readsPath reads it}
 * @param path the decoded path used for routing, without dot segments or repeated slashes; not validated for use as a
 *     file name
 * @param headers the headers in HTTP/1.1 form, regardless of the client's protocol
 * @param client the peer address, or the client address forwarded by a trusted proxy
 * @param secure whether the request arrived over TLS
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

    /** Returns the first value of a header. The name is case-insensitive. */
    public Optional<String> header(String name) {
        return HttpHeader.first(headers, name);
    }
}
