package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.exchange.RequestPreview;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The listeners that clients can connect to, and what they serve. */
final class OpenListeners {
    private final Snapshot snapshot;
    private final List<Open> open;
    private final long nowNanos;

    /**
     * A listener that clients can connect to.
     *
     * @param address the address to which the listener is bound
     */
    record Open(ListenerHandle handle, InetSocketAddress address, String protocol) {}

    OpenListeners(Snapshot snapshot, Map<String, InetSocketAddress> bound, Set<String> udp, long nowNanos) {
        this.nowNanos = nowNanos;
        this.snapshot = snapshot;
        List<Open> found = new ArrayList<>();
        for (ListenerHandle handle : snapshot.listeners()) {
            InetSocketAddress address = bound.get(handle.name());
            if (address != null && !handle.retired()) {
                CompiledListener http = snapshot.http(handle);
                String raw = udp.contains(handle.name()) ? "udp" : "tcp";
                found.add(new Open(handle, address, http == null ? raw : http.tls() ? "https" : "http"));
            }
        }
        found.sort(Comparator.comparing(listener -> listener.handle().name()));
        open = List.copyOf(found);
    }

    /**
     * Returns the listener that would accept the request, or null if there is none. If several listeners use the port,
     * prefers one that is bound to the URL's address, and otherwise takes the first.
     */
    @Nullable
    Open at(HypotheticalRequest request) {
        Open found = null;
        for (Open listener : open) {
            if (listener.address().getPort() == request.port()
                    && listener.protocol().equals("udp") == request.isUdp()
                    && (found == null || isAt(listener.address().getAddress(), request.host()))) {
                found = listener;
            }
        }
        return found;
    }

    private static boolean isAt(InetAddress address, String host) {
        return address.getHostAddress().equals(host.startsWith("[") ? host.substring(1, host.length() - 1) : host);
    }

    /** Returns hints about other listeners that would forward the request. */
    List<String> elsewhere(HypotheticalRequest request) {
        List<String> advice = new ArrayList<>();
        for (Open listener : open) {
            if (listener.handle().forParents()) {
                continue;
            }
            Upstream session = snapshot.session(listener.handle());
            if (session != null
                    && listener.address().getPort() == request.port()
                    && !listener.protocol().equals(request.scheme())) {
                advice.add(
                        "Use " + request.at(listener.protocol(), request.port()).url() + ", where " + session.name()
                                + " is served.");
            } else if (listener.protocol().startsWith("http")
                    && request.scheme().startsWith("http")) {
                HypotheticalRequest alternative =
                        request.at(listener.protocol(), listener.address().getPort());
                Route route = alternative.equals(request) ? null : route(alternative, listener);
                if (route != null) {
                    advice.add("Use " + alternative.url() + ", where "
                            + route.upstream().name() + " is served.");
                }
            }
        }
        return advice;
    }

    private @Nullable Route route(HypotheticalRequest request, Open at) {
        RequestHead head = new RequestHead();
        byte[] bytes = request.head().getBytes(StandardCharsets.ISO_8859_1);
        return head.parse(bytes, bytes.length, snapshot.limits()) == null
                ? new RequestPreview(
                                snapshot,
                                at.handle(),
                                head,
                                request.client(),
                                at.protocol().equals("https"),
                                nowNanos)
                        .route()
                : null;
    }
}
