package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.http.Cookies;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Gives balancing policies access to an HTTP request. Values are read from the request head on demand.
 *
 * @param peer the remote address of the connection, which is either the client or a proxy
 * @param trusted the trusted proxies, used to find the client's address in {@code X-Forwarded-For}. If {@code peer} is
 *     not one of them, the caller passes an empty set and the header is ignored
 */
record BalancedRequest(RequestHead head, InetAddress peer, NetworkSet trusted) implements RequestView {

    @Override
    public InetAddress client() {
        return ForwardedClient.of(head, trusted, peer);
    }

    @Override
    public @Nullable String header(String name) {
        return head.firstValue(name.toLowerCase(Locale.ROOT));
    }

    @Override
    public @Nullable String cookie(String name) {
        for (Cookies cookies = Cookies.of(head); cookies.next(); ) {
            String rest = cookies.startsWith(name) ? cookies.after(name).strip() : "";
            if (rest.startsWith("=")) {
                return rest.substring(1).strip();
            }
        }
        return null;
    }

    @Override
    public String path() {
        return head.text(head.pathStart, head.pathEnd);
    }
}
