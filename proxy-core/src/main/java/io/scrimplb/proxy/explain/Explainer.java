package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.exchange.RequestPreview;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.BannedClients;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.tcp.BalancedSession;
import io.scrimplb.proxy.tls.ClientHello;
import io.scrimplb.proxy.tls.ServerCertificate;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Traces a hypothetical request through a snapshot, step by step. May be used from any thread. */
public final class Explainer {
    private final Snapshot snapshot;
    private final OpenListeners listeners;
    private final BannedClients bans;
    private final long nowNanos;

    /**
     * @param bound address of every open listener, by name
     * @param udp names of the UDP listeners
     */
    public Explainer(
            Snapshot snapshot,
            Map<String, InetSocketAddress> bound,
            Set<String> udp,
            BannedClients bans,
            long nowNanos) {
        this.nowNanos = nowNanos;
        this.bans = bans;
        this.snapshot = snapshot;
        this.listeners = new OpenListeners(snapshot, bound, udp, nowNanos);
    }

    /**
     * Explains how a request would be handled now. This takes a few milliseconds, or tens of milliseconds with very
     * many endpoints.
     */
    public Explanation explain(HypotheticalRequest request, UnaryOperator<String> labels) {
        ExplanationBuilder steps = new ExplanationBuilder(request, labels);
        OpenListeners.Open open = listeners.at(request);
        if (open == null) {
            steps.end(
                    Fate.Kind.NO_CONNECTION,
                    "no listener is open at " + (request.isUdp() ? "UDP port " : "port ") + request.port()
                            + ", so clients cannot connect");
            steps.advise(listeners.elsewhere(request));
            return steps.build();
        }
        steps.recordListener(open);
        ListenerHandle handle = open.handle();
        Upstream session = snapshot.session(handle);
        CompiledListener http = snapshot.http(handle);
        if (bans.contains(request.client())) {
            steps.end(
                    Fate.Kind.NO_CONNECTION,
                    "the client is banned, so its "
                            + (request.isUdp() ? "datagrams are dropped" : "connections are closed"));
            adviseUnban(request.client(), steps);
        } else if (session != null) {
            relay(session, null, request, steps);
        } else if (http != null) {
            serve(request, open, http.tls(), steps);
        } else {
            steps.end(LocalReply.LISTENER_GONE);
        }
        return steps.build();
    }

    private static void adviseUnban(InetAddress client, ExplanationBuilder steps) {
        steps.advise(List.of("'scrimp ban --list " + ClientAddresses.text(client)
                + "' shows the ban, and 'scrimp ban --undo' lifts it."));
    }

    /** Explains a connection that is relayed without being parsed. */
    private void relay(
            Upstream upstream, @Nullable String host, HypotheticalRequest request, ExplanationBuilder steps) {
        if (!upstream.admits(request.client(), host)) {
            steps.end(
                    Fate.Kind.NO_CONNECTION,
                    "the 'allow' or 'deny' filter of " + upstream.name()
                            + (request.isUdp() ? " drops the datagrams" : " closes the connections")
                            + " of this client");
            return;
        }
        steps.recordUpstream(
                new UpstreamPreview(upstream, new BalancedSession(request.client()), nowNanos), upstream, true);
    }

    private void serve(HypotheticalRequest request, OpenListeners.Open open, boolean tls, ExplanationBuilder steps) {
        if (request.scheme().equals("https")) {
            if (!tls) {
                steps.end(
                        Fate.Kind.NO_HANDSHAKE,
                        "port " + request.port() + " speaks http without TLS, so the TLS handshake fails");
                steps.advise(listeners.elsewhere(request));
                return;
            }
            if (!shakeHands(request, open.handle(), steps)) {
                return;
            }
        } else if (tls || request.scheme().equals("tcp")) {
            String scheme = tls ? "https" : "http";
            steps.end(LocalReply.badRequest("this port expects " + scheme + ", but the request was sent "
                    + (tls ? "in clear text" : "as raw TCP")));
            steps.advise(listeners.elsewhere(request));
            return;
        }
        route(request, open, steps);
    }

    /**
     * Explains the TLS handshake.
     *
     * @return whether the proxy would go on to read an HTTP request
     */
    private boolean shakeHands(HypotheticalRequest request, ListenerHandle listener, ExplanationBuilder steps) {
        ClientHello hello = ClientHello.ofBrowser(request.host());
        Upstream undecrypted = snapshot.passthrough(listener, hello.serverName());
        if (undecrypted != null) {
            steps.passedThrough();
            relay(undecrypted, hello.serverName(), request, steps);
            return false;
        }
        ServerCertificate certificate = snapshot.certificates().findForBrowser(request.host());
        if (certificate == null) {
            steps.end(Fate.Kind.NO_HANDSHAKE, "the load balancer has no certificate, so the TLS handshake fails");
            steps.advise(List.of("Configure a certificate, or let the load balancer obtain one through ACME."));
            return false;
        }
        steps.recordCertificate(certificate);
        return true;
    }

    private void route(HypotheticalRequest request, OpenListeners.Open open, ExplanationBuilder steps) {
        RequestHead head = new RequestHead();
        byte[] bytes = request.head().getBytes(StandardCharsets.ISO_8859_1);
        LocalReply refusal = bytes.length > snapshot.limits().headerBytes()
                ? LocalReply.HEAD_TOO_LARGE
                : head.parse(bytes, bytes.length, snapshot.limits());
        if (refusal != null) {
            steps.end(refusal);
            return;
        }
        boolean secure = request.scheme().equals("https");
        RequestPreview preview = new RequestPreview(snapshot, open.handle(), head, request.client(), secure, nowNanos);
        if (bans.contains(preview.client())) {
            steps.end(LocalReply.BANNED);
            adviseUnban(preview.client(), steps);
            return;
        }
        steps.recordFilters(preview.filters());
        Route route = preview.route();
        LocalReply reply = preview.reply();
        CompiledListener listener = snapshot.http(open.handle());
        if (listener != null) {
            steps.recordRoutes(listener.routes().list(head.host()), head.path().decodedText(), route);
        }
        if (reply != null) {
            steps.end(reply);
            if (reply == LocalReply.UNKNOWN_HOST) {
                steps.advise(listeners.elsewhere(request));
            }
        }
        if (preview.cachedStatus() != 0) {
            steps.endInCache(preview.cachedStatus());
        }
        if (reply == null && preview.hasResponder()) {
            steps.end(Fate.Kind.FORWARDED, "to a responder inside the load balancer");
        } else if (route != null) {
            steps.recordUpstream(
                    new UpstreamPreview(route.upstream(), preview.view(), nowNanos), route.upstream(), reply == null);
        }
    }
}
