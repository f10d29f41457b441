package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderList;
import io.scrimplb.proxy.http.HttpHeader;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An immutable copy of a request head. Safe to pass to other threads.
 *
 * @param host the lower-case host without the port; empty if the request has none
 * @param target the path and query, still percent-encoded. The path may have been normalised if a route or filter
 *     {@linkplain RequestFilter#readsPath depends on it}
 * @param path the decoded path, without dot segments or repeated slashes. It is not necessarily safe as a file name
 * @param headers the headers in HTTP/1.1 form, regardless of the client's protocol
 * @param client the client's address, which a trusted proxy may have supplied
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
        headers = headers instanceof HeaderList ? headers : List.copyOf(headers);
    }

    /** Returns the first value of a header. The name is case-insensitive. */
    public Optional<String> header(String name) {
        return HttpHeader.first(headers, name);
    }

    /** Returns the values of all headers with the given name, which is case-insensitive. */
    public List<String> values(String name) {
        List<String> values = new ArrayList<>();
        for (int i = HeaderList.find(headers, name, 0); i >= 0; i = HeaderList.find(headers, name, i + 1)) {
            values.add(headers.get(i).value());
        }
        return values;
    }
}
