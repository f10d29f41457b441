package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.http.Cookies;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What balancing policies may learn of an HTTP request. Looks at the head only when asked.
 *
 * @param peer sender of the request
 * @param trusted proxies whose {@code X-Forwarded-For} is believed; none if the peer is not one of them
 */
record BalancedRequest(RequestHead head, InetAddress peer, TrustedNetworks trusted) implements RequestView {

    @Override
    public InetAddress client() {
        return ForwardedClient.of(head, trusted, peer);
    }

    @Override
    public @Nullable String header(String name) {
        int line = find(name.toLowerCase(Locale.ROOT));
        return line < 0 ? null : head.value(line);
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

    /** The first line with this name, which is in lower case; -1 if there is none. */
    private int find(String lowerName) {
        HeaderLines lines = head.lines;
        for (int i = 0; i < lines.count; i++) {
            if (lines.nameEnd[i] - lines.nameStart[i] == lowerName.length()
                    && HeaderField.is(head.bytes, lines.nameStart[i], lowerName)) {
                return i;
            }
        }
        return -1;
    }
}
