package io.scrimplb.proxy;

import io.scrimplb.proxy.listener.ClientLimit;
import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.ListeningSockets;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Swept;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The data side of a proxy for rehearsals: it forwards to one endpoint, on loopback ports that nobody else knows. It shares nothing with
 * a real proxy, so its requests are in no metric, log or limit.
 */
final class PrivateProxy implements AutoCloseable {
    /** Name of the only host. */
    static final String HOST = "rehearsal";

    private final EventLoops loops;
    private final Listeners listeners;

    private final ListenerHandle http = new ListenerHandle("http", new ListenerCounters("http", 1));
    private final ListenerSpec spec = new HttpListenerSpec(http.name(), anyPort());

    /** @param loops a single event loop, which belongs to this object from now on */
    PrivateProxy(EventLoops loops, TlsContextFactory tls, InetSocketAddress endpoint, AccessLog log) {
        this.loops = loops;
        Snapshot snapshot = CompiledSpec.empty(1, tls)
                .next(new ProxySpec(
                        1,
                        List.of(spec),
                        List.of(new RouteSpec(http.name(), HOST, "/", HOST)),
                        List.of(new UpstreamSpec(
                                HOST, BalancePolicy.ROUND_ROBIN, List.of(new EndpointSpec(HOST, endpoint, 1, false)))),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of()))
                .snapshot(Map.of(http, spec), TrustedNetworks.NONE, Map.of());
        listeners = new Listeners(loops, new ProxyContext(() -> snapshot, log, 1, Duration.ZERO), new ClientLimit());
    }

    /** Any free port of this machine. */
    static InetSocketAddress anyPort() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    /** Forwards requests for {@link #HOST} to the endpoint. */
    ListeningSockets openHttp() throws IOException {

        return ListeningSockets.bind(loops, anyPort(), listeners.connections(spec, http));
    }

    /** Closes the event loop and all its connections. */
    @Override
    public void close() {
        // By their handlers, which release their buffers.
        Loop loop = loops.loops().get(0);
        loop.executor().execute(() -> loop.forEachSwept(Swept::abort));
        loops.close();
    }
}
