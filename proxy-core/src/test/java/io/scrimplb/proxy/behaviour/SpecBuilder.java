package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;

import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.TestSize;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/** Builds specs with listeners on loopback and port 0. No timeout expires unless a test sets it. */
final class SpecBuilder {
    static final String WEB = "web";
    static final int DEFAULT_WEIGHT = 100;

    /** Requests to an application without an endpoint get 503 at once. */
    static final QueueSpec NO_WAITING = new QueueSpec(Integer.MAX_VALUE, 0, Duration.ZERO);

    /** For a request that waits for an endpoint in vain. Only {@code .ci/full} sits out the default of five seconds. */
    static final QueueSpec BRIEF_WAITING =
            new QueueSpec(Integer.MAX_VALUE, 100, Duration.ofMillis(TestSize.of(100, 5_000)));

    private final List<ListenerSpec> listeners = new ArrayList<>();
    private final List<RouteSpec> routes = new ArrayList<>();
    private final List<UpstreamSpec> upstreams = new ArrayList<>();
    private final List<String> trusted = new ArrayList<>();
    private TlsSpec tls = TlsSpec.NONE;
    private long revision = 1;
    private LimitSpec limits = LimitSpec.defaults();
    private Duration clientHeader = NEVER;
    private Duration clientIdle = NEVER;
    private Duration connect = NEVER;
    private Duration firstByte = NEVER;
    private Duration expectContinue = NEVER;
    private Duration tunnelIdle = NEVER;

    /** An empty spec. */
    static SpecBuilder bare() {
        return new SpecBuilder();
    }

    /** A spec with the HTTP listener {@link #WEB}. */
    static SpecBuilder web() {
        return new SpecBuilder().http(WEB, anyPort());
    }

    /** All requests at {@link #WEB} go to the application {@code app} with these addresses, in turn. */
    static SpecBuilder webTo(InetSocketAddress... addresses) {
        return web().upstream("app", addresses).route("*", "/", "app");
    }

    /** The TCP listener {@code raw} leads to the application {@code app} with these addresses, in turn. */
    static SpecBuilder tcpTo(InetSocketAddress... addresses) {
        return bare().upstream("app", addresses).tcp("raw", "app");
    }

    /** The UDP listener {@code udp} leads to the application {@code app} with these addresses, in turn. */
    static SpecBuilder udpTo(InetSocketAddress... addresses) {
        return bare().upstream("app", addresses).udp("app");
    }

    SpecBuilder udp(String upstream) {
        return listener(new UdpListenerSpec("udp", anyPort(), upstream));
    }

    static InetSocketAddress anyPort() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    static EndpointSpec endpoint(InetSocketAddress address, int weight, boolean suspected) {
        return new EndpointSpec("member-" + address.getPort(), address, weight, suspected);
    }

    SpecBuilder http(String name, InetSocketAddress address) {
        listeners.add(new HttpListenerSpec(name, address));
        return this;
    }

    /** A listener {@link #WEB} with TLS. */
    SpecBuilder listener(ListenerSpec spec) {
        listeners.add(spec);
        return this;
    }

    SpecBuilder tls() {
        return https(WEB, anyPort());
    }

    /** For the listener {@link #WEB}. */
    SpecBuilder passthrough(String host, String upstream) {
        List<PassthroughSpec> all = new ArrayList<>(tls.passthroughs());
        all.add(new PassthroughSpec(WEB, host, upstream));
        return tls(new TlsSpec(tls.certificates(), all, tls.challenges()));
    }

    SpecBuilder https(String name, InetSocketAddress address) {
        listeners.add(new HttpListenerSpec(name, address, true, OptionalInt.empty()));
        return this;
    }

    /** A listener that redirects everything to https at this port. */
    SpecBuilder redirect(String name, int port) {
        listeners.add(new HttpListenerSpec(name, anyPort(), false, OptionalInt.of(port)));
        return this;
    }

    SpecBuilder tls(TlsSpec shown) {
        tls = shown;
        return this;
    }

    SpecBuilder certificates(CertificateSpec... shown) {
        return tls(new TlsSpec(List.of(shown), tls.passthroughs(), tls.challenges()));
    }

    SpecBuilder challenges(ChallengeSpec... under) {
        return tls(new TlsSpec(tls.certificates(), tls.passthroughs(), List.of(under)));
    }

    SpecBuilder upstream(UpstreamSpec spec) {
        upstreams.add(spec);
        return this;
    }

    SpecBuilder tcp(String name, String upstream) {
        return tcp(name, anyPort(), upstream);
    }

    SpecBuilder tcp(String name, InetSocketAddress address, String upstream) {
        listeners.add(new TcpListenerSpec(name, address, upstream));
        return this;
    }

    SpecBuilder upstream(String name, InetSocketAddress... addresses) {
        EndpointSpec[] endpoints = Arrays.stream(addresses)
                .map(address -> endpoint(address, DEFAULT_WEIGHT, false))
                .toArray(EndpointSpec[]::new);
        return upstream(name, BalancePolicy.ROUND_ROBIN, endpoints);
    }

    SpecBuilder upstream(String name, BalancePolicy policy, EndpointSpec... endpoints) {
        upstreams.add(new UpstreamSpec(name, policy, List.of(endpoints)));
        return this;
    }

    /** Like {@link #upstream(String, InetSocketAddress...)}, with a PROXY header for the endpoints. */
    SpecBuilder proxyProtocolUpstream(ProxyProtocol version, String name, InetSocketAddress... addresses) {
        return upstream(name, new ConnectionSpec(EndpointProtocol.HTTP, EndpointTlsSpec.DEFAULT, version), addresses);
    }

    /** Like {@link #upstream(String, InetSocketAddress...)}, with this way to connect to the endpoints. */
    SpecBuilder upstream(String name, ConnectionSpec connection, InetSocketAddress... addresses) {
        upstream(name, addresses);
        UpstreamSpec plain = upstreams.remove(upstreams.size() - 1);
        upstreams.add(new UpstreamSpec(name, plain.policy(), plain.endpoints(), connection));
        return this;
    }

    /** Like {@link #webTo}, with endpoints that speak HTTP/2. */
    static SpecBuilder webToHttp2(InetSocketAddress... addresses) {
        return web().upstream("app", ConnectionSpec.of(EndpointProtocol.H2C), addresses)
                .route("*", "/", "app");
    }

    /** Sets the limits of all upstreams so far. */
    SpecBuilder queue(QueueSpec limits) {
        upstreams.replaceAll(upstream -> upstream.with(limits));
        return this;
    }

    SpecBuilder route(String host, String pathPrefix, String upstream) {
        return route(WEB, host, pathPrefix, upstream);
    }

    SpecBuilder route(String listener, String host, String pathPrefix, String upstream) {
        routes.add(new RouteSpec(listener, host, pathPrefix, upstream));
        return this;
    }

    /** A route at {@link #WEB} that is exempt from a redirect. */
    SpecBuilder plainRoute(String host, String pathPrefix, String upstream) {
        routes.add(new RouteSpec(WEB, host, List.of(pathPrefix), upstream, true));
        return this;
    }

    /** For all applications so far. */
    SpecBuilder timeouts(EndpointTimeouts own) {
        upstreams.replaceAll(upstream -> upstream.with(upstream.endpointPolicy().with(own)));
        return this;
    }

    SpecBuilder trusted(String network) {
        trusted.add(network);
        return this;
    }

    SpecBuilder revision(long number) {
        revision = number;
        return this;
    }

    SpecBuilder limits(int headerBytes, int headerCount, int connections) {
        limits = new LimitSpec(headerBytes, headerCount, connections);
        return this;
    }

    SpecBuilder limits(LimitSpec all) {
        limits = all;
        return this;
    }

    /** For all applications so far. */
    SpecBuilder filters(FilterSpec... all) {
        upstreams.replaceAll(upstream -> upstream.with(all));
        return this;
    }

    SpecBuilder clientHeader(Duration limit) {
        clientHeader = limit;
        return this;
    }

    SpecBuilder clientIdle(Duration limit) {
        clientIdle = limit;
        return this;
    }

    SpecBuilder connect(Duration limit) {
        connect = limit;
        return this;
    }

    SpecBuilder expectContinue(Duration limit) {
        expectContinue = limit;
        return this;
    }

    SpecBuilder firstByte(Duration limit) {
        firstByte = limit;
        return this;
    }

    SpecBuilder tunnelIdle(Duration limit) {
        tunnelIdle = limit;
        return this;
    }

    /** Takes the default timeouts. They all differ, so a test notices if the wrong one applies. */
    SpecBuilder defaultTimeouts() {
        TimeoutSpec usual = TimeoutSpec.defaults();
        return clientHeader(usual.clientHeader())
                .clientIdle(usual.clientIdle())
                .connect(usual.connect())
                .firstByte(usual.firstByte())
                .expectContinue(usual.expectContinue())
                .tunnelIdle(usual.tunnelIdle());
    }

    ProxySpec build() {
        TimeoutSpec timeouts =
                new TimeoutSpec(clientHeader, clientIdle, connect, firstByte, tunnelIdle, NEVER, expectContinue);
        return new ProxySpec(revision, listeners, routes, upstreams, tls, limits, timeouts, trusted);
    }

    /** Collects the endpoints of an application, with weights and suspicions. */
    static final class Endpoints {
        private final SpecBuilder spec;
        private final String name;
        private final BalancePolicy policy;
        private final List<EndpointSpec> endpoints = new ArrayList<>();

        Endpoints(SpecBuilder spec, String name, BalancePolicy policy) {
            this.spec = spec;
            this.name = name;
            this.policy = policy;
        }

        Endpoints endpoint(InetSocketAddress address, int weight, boolean suspected) {
            endpoints.add(SpecBuilder.endpoint(address, weight, suspected));
            return this;
        }

        SpecBuilder done() {
            return spec.upstream(name, policy, endpoints.toArray(EndpointSpec[]::new));
        }
    }
}
