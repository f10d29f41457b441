package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.Sweeps;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.h3.Http3Port;
import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.partners.Gateway;
import io.scrimplb.proxy.partners.H2EndpointGateway;
import io.scrimplb.proxy.partners.H2Gateway;
import io.scrimplb.proxy.partners.H3Gateway;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.TlsAddresses;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.tunnel.TestTunnel;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Starts a proxy for one test, with clients and endpoints. After the test it closes them, checks that every exchange has ended,
 * and closes the proxy.
 *
 * <p>The proxy's clock stands still, so none of its timers expires, not even a fixed one. A test that needs a timer first sets the
 * scene, and then calls {@link #assertExpiresAfter} or {@link #step}. If the length of the timer is not its subject,
 * {@link #runClock}, {@link #advanceUntil} and {@link #passTime} will do.
 */
final class ProxyFixture implements BeforeEachCallback, AfterEachCallback {
    /** Short, because every test ends with this wait. */
    private static final Duration POLL = Duration.ofMillis(5);

    private static final Duration STEP = Duration.ofMillis(50);

    /** The distance from a limit at which both of its sides are tested. */
    private static final Duration MARGIN = Duration.ofMillis(10);

    /** A late loop reads its sockets a few times before it checks for timeouts. */
    private static final int TURNS_OF_A_CHECK = 5;

    private static final int TRIES_FOR_UDP = 20;

    private static final CertificateSpec OVER_TLS = TestAuthority.SHARED.ec("localhost", "127.0.0.1");

    private final Deque<AutoCloseable> partners = new ArrayDeque<>();
    private final RecordingAccessLog accessLog = new RecordingAccessLog();
    private final ProxyClock clock = new ProxyClock();
    private boolean realTime;
    private Transport transport = Transport.AUTO;
    private int eventLoops = 1;
    private TlsEngine engine = TlsEngine.AUTO;
    private Duration drainGracePeriod = ProxyOptions.defaults().drainGracePeriod();
    private boolean logging;
    private RequestFilter[] filters = {};
    private @Nullable Gateway gateway;
    private boolean http3;
    private boolean endpointsByHttp2;
    private final Map<InetSocketAddress, H2EndpointGateway> endpointGateways = new HashMap<>();
    /** With {@code -Dscrimp.test.tunnel=true} every test uses a tunnel. Those that look at addresses or at sockets fail then. */
    private boolean throughTunnel = Boolean.getBoolean("scrimp.test.tunnel");

    private @Nullable TestTunnel tunnel;
    private boolean byTls;
    private final List<InetSocketAddress> secured = new ArrayList<>();
    /** The gateway's threads read it too. */
    private volatile @Nullable ProxyEngine server;

    /** Sets the transport for {@link #start}. Skips the test if the machine does not have it. AUTO by default. */
    ProxyFixture on(Transport wanted) {
        transport = wanted;
        ThisMachine.has(wanted);
        return this;
    }

    /** Gives the proxy the real clock at {@link #start}. The methods that move the clock then have no effect. */
    ProxyFixture inRealTime() {
        realTime = true;
        return this;
    }

    /** The present time of the proxy. */
    long nanoTime() {
        return realTime ? System.nanoTime() : clock.getAsLong();
    }

    /** Lets time pass quickly for the rest of the test, which must then hold whenever a timer expires. */
    ProxyFixture runClock() {
        clock.run();
        return this;
    }

    /** Moves the clock in steps until a condition holds. At most one step comes after the event. */
    void advanceUntil(Callable<Boolean> condition) {
        await().pollInterval(POLL).until(() -> {
            boolean reached = condition.call();
            if (!reached) {
                clock.advance(STEP);
            }
            return reached;
        });
    }

    /** Ends the proxy's brief wait for the start of the first request's body. */
    void advanceUntilForwarded() {
        advanceUntil(this::hasAttempted);
    }

    /** Waits until the proxy has begun to connect to an endpoint. */
    void awaitFirstAttempt() {
        await().until(this::hasAttempted);
        // The loop counts the attempt before it starts the timeout.
        awaitTimers(0);
    }

    /** Waits until a request or session is in a queue. An exchange is active before it has looked for an endpoint. */
    void awaitQueued() {
        await().until(() ->
                server().traffic().conditions().stream().anyMatch(application -> application.waiting() > 0));
    }

    private boolean hasAttempted() {
        return server().traffic().endpoints().stream().anyMatch(endpoint -> endpoint.begun() > 0);
    }

    /** Moves the clock at once. Any thread may call it. */
    void advance(Duration time) {
        clock.advance(time);
    }

    /** Moves the clock at once, and waits until each event loop has checked its timeouts. */
    void passTime(Duration time) {
        advance(time);
        // A loop runs its timers in their order, so its next check comes before these.
        awaitTimers(Loop.SWEEP_MILLIS);
        awaitTurns();
    }

    /**
     * Moves the clock, and makes each event loop check its timeouts before and afterwards. Unlike {@link #passTime},
     * this takes no real time, so it does not wait for a {@code Deadline} or for periodic work.
     */
    void step(Duration time) {
        checkTimeouts();
        advance(time);
        checkTimeouts();
    }

    /** Makes a {@link #step} to the last moment before a limit that begins now. */
    void stepJustShortOf(Duration limit) {
        step(limit.minus(MARGIN));
    }

    /** Makes the {@link #step} from {@link #stepJustShortOf} to the first moment after the limit. */
    void stepOverLimit() {
        step(MARGIN.multipliedBy(2));
    }

    /**
     * Checks that something has not happened just before a limit, and happens just after it. The proxy must already
     * have received whatever starts the timer.
     */
    void assertExpiresAfter(Duration limit, Callable<Boolean> expired) throws Exception {
        stepJustShortOf(limit);
        assertThat(expired.call()).as("expired before %s", limit).isFalse();
        stepOverLimit();
        await("the expiry after " + limit).pollInSameThread().until(expired);
    }

    private void checkTimeouts() {
        awaitTurns();
        Sweeps.run(server());
        awaitTurns();
    }

    private void awaitTurns() {
        for (int i = 0; i < TURNS_OF_A_CHECK; i++) {
            awaitTimers(0);
        }
    }

    private void awaitTimers(long delayMillis) {
        List<CompletableFuture<Boolean>> timers = new ArrayList<>();
        for (Executor thread : server().threads()) {
            EventLoop loop = (EventLoop) thread;
            CompletableFuture<Boolean> expired = new CompletableFuture<>();
            // Set from another thread, a timer that is already due would run ahead of the others.
            loop.execute(() -> loop.schedule(() -> expired.complete(true), delayMillis, TimeUnit.MILLISECONDS));
            timers.add(expired);
        }
        timers.forEach(CompletableFuture::join);
    }

    /** The processor time that the first event loop has used. */
    long loopCpuNanos() {
        return CompletableFuture.supplyAsync(
                        ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime,
                        server().threads().get(0))
                .join();
    }

    /** Sets the TLS engine for {@link #start}. */
    ProxyFixture by(TlsEngine wanted) {
        engine = wanted;
        return this;
    }

    /** Sets how long a connection that has to close waits for a request, for {@link #start}. */
    ProxyFixture drainGracePeriod(Duration wanted) {
        drainGracePeriod = wanted;
        return this;
    }

    /** Sets the number of event loops. One by default, so that pooling and balancing are the same in every run. */
    ProxyFixture loops(int count) {
        eventLoops = count;
        return this;
    }

    /** Sets filters for {@link #start} that see every request first. */
    ProxyFixture filters(RequestFilter... first) {
        filters = first;
        return this;
    }

    /** Turns the access log on. */
    RecordingAccessLog logged() {
        logging = true;
        return accessLog;
    }

    /** Closes something after the test, in reverse order. */
    <T extends AutoCloseable> T with(T partner) {
        partners.push(partner);
        return partner;
    }

    /** Starts a proxy. The spec must be free of problems. */
    ProxyEngine start(SpecBuilder spec) {
        assertThat(startWith(spec.build())).isEmpty();
        return server();
    }

    /** Starts a proxy and returns the problems of its spec. */
    List<SpecProblem> startWith(ProxySpec spec) {
        return startWith(spec, TRIES_FOR_UDP);
    }

    private List<SpecProblem> startWith(ProxySpec spec, int tries) {
        ProxyOptions options = ProxyOptions.defaults()
                .withTransport(transport)
                .withEventLoops(eventLoops)
                .withTlsEngine(engine)
                .withFilters(filters)
                .withDrainGracePeriod(drainGracePeriod);
        server = ProxyEngine.create(logging ? options.withAccessLog(accessLog) : options, this::nanoTime);
        List<SpecProblem> problems = apply(spec);
        if (tries > 1 && problems.stream().anyMatch(problem -> problem.name().endsWith(Listeners.HTTP3))) {
            // The number of a free TCP port may be taken for UDP.
            server().close();
            return startWith(spec, tries - 1);
        }
        return problems;
    }

    /** Replaces clear text by TLS if the test class asks for it. */
    private List<SpecProblem> apply(ProxySpec asked) {
        ProxySpec spec = throughTunnel(endpointsByHttp2(asked));
        if (!byTls) {
            return server().apply(spec);
        }
        List<ListenerSpec> listeners = new ArrayList<>();
        for (ListenerSpec listener : spec.listeners()) {
            listeners.add(
                    listener instanceof HttpListenerSpec http
                            ? new HttpListenerSpec(
                                    http.name(), http.addresses(), true, http.redirectPort(), true, Optional.empty())
                            : listener);
        }
        List<SpecProblem> problems = server().apply(new ProxySpec(
                spec.revision(),
                listeners,
                spec.routes(),
                spec.upstreams(),
                new TlsSpec(List.of(OVER_TLS), List.of(), List.of(), true, http3),
                spec.limits(),
                spec.timeouts(),
                spec.trustedProxies()));
        for (ListenerSpec listener : listeners) {
            InetSocketAddress bound = server().boundListeners().get(listener.name());
            if (listener instanceof HttpListenerSpec && bound != null) {
                TlsAddresses.add(bound);
                secured.add(bound);
            }
        }
        return problems;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        byTls = http3 || AnnotationSupport.isAnnotated(context.getRequiredTestClass(), ByTls.class);
    }

    /** Replaces the spec. The new one must be free of problems. */
    void swap(SpecBuilder spec) {
        assertThat(apply(spec.build())).isEmpty();
    }

    /** That of the clients of {@link #entry}: http or https. */
    String scheme() {
        return byTls ? "https" : "http";
    }

    /** Whether {@link #start} was not called yet. */
    boolean isNew() {
        return server == null;
    }

    ProxyEngine server() {
        ProxyEngine running = server;
        if (running == null) {
            throw new IllegalStateException("start the proxy first");
        }
        return running;
    }

    /** Address of the listener {@link SpecBuilder#WEB}. */
    InetSocketAddress web() {
        return address(SpecBuilder.WEB);
    }

    InetSocketAddress address(String listener) {
        InetSocketAddress address = server().boundListeners().get(listener);
        assertThat(address).as("bound address of listener " + listener).isNotNull();
        return address;
    }

    /** Lets all clients that connect to {@link #entry} use HTTP/2. */
    void overHttp2() {
        gateway = H2Gateway.to(() -> Optional.ofNullable(server)
                .map(running -> running.boundListeners().get(SpecBuilder.WEB)));
    }

    /** Lets all clients that connect to {@link #entry} use HTTP/3. Those that connect to {@link #web} use TLS. */
    void overHttp3() {
        Assumptions.assumeTrue(Http3Port.missing() == null, Http3Port.missing());
        http3 = true;
        byTls = true;
        gateway = new H3Gateway(() -> Optional.ofNullable(server)
                .map(running -> running.boundListeners().get(SpecBuilder.WEB + "/http3")));
    }

    /** Lets the proxy use HTTP/2 for all HTTP/1.1 endpoints. */
    void endpointsOverHttp2() {
        endpointsByHttp2 = true;
    }

    private ProxySpec endpointsByHttp2(ProxySpec spec) {
        if (!endpointsByHttp2) {
            return spec;
        }
        return withEndpoints(spec, this::byHttp2, connection -> ConnectionSpec.of(EndpointProtocol.H2C));
    }

    /** Lets the proxy reach all endpoints through a tunnel. */
    ProxyFixture throughTunnel() {
        throughTunnel = true;
        return this;
    }

    private ProxySpec throughTunnel(ProxySpec spec) {
        if (!throughTunnel) {
            return spec;
        }
        TestTunnel open = tunnel == null ? TestTunnel.open(server().tunnels()) : tunnel;
        tunnel = open;
        return withEndpoints(
                spec,
                endpoint -> new EndpointSpec(
                        endpoint.member(),
                        open.announce(endpoint.address()),
                        endpoint.weight(),
                        endpoint.suspected(),
                        endpoint.leaving(),
                        endpoint.state(),
                        endpoint.version()),
                UnaryOperator.identity());
    }

    private static ProxySpec withEndpoints(
            ProxySpec spec, UnaryOperator<EndpointSpec> endpoint, UnaryOperator<ConnectionSpec> connection) {
        List<UpstreamSpec> upstreams = spec.upstreams().stream()
                .map(upstream -> new UpstreamSpec(
                        upstream.name(),
                        upstream.policy(),
                        upstream.endpoints().stream().map(endpoint).toList(),
                        connection.apply(upstream.connection()),
                        upstream.endpointPolicy(),
                        upstream.queue(),
                        upstream.filters(),
                        upstream.split()))
                .toList();
        return new ProxySpec(
                spec.revision(),
                spec.listeners(),
                spec.routes(),
                upstreams,
                spec.tls(),
                spec.limits(),
                spec.timeouts(),
                spec.trustedProxies());
    }

    private EndpointSpec byHttp2(EndpointSpec endpoint) {
        InetSocketAddress gateway = endpointGateways
                .computeIfAbsent(endpoint.address(), address -> with(H2EndpointGateway.to(address)))
                .address();
        return new EndpointSpec(endpoint.member(), gateway, endpoint.weight(), endpoint.suspected());
    }

    /** Address for clients of {@link #web}, for the HTTP version of this test. */
    InetSocketAddress entry() {
        return gateway == null ? web() : gateway.address();
    }

    /** A client that is connected to {@link #entry}. */
    RawClient client() {
        return with(RawClient.connect(entry()));
    }

    /** Waits until the proxy has got all that this many clients did before they left. A gateway may be far behind them. */
    void awaitPassedOn(int clients) {
        Gateway between = gateway;
        if (between != null) {
            await("the gateway to pass everything on").until(() -> between.hasFinished(clients));
        }
    }

    /** Waits until all exchanges and sessions have ended. */
    void awaitNothingInFlight() {
        ProxyEngine running = server();
        await("exchanges in flight to end")
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL)
                .untilAsserted(() -> {
                    assertThat(running.activeExchanges()).as("active exchanges").isZero();
                    assertThat(running.traffic().endpoints())
                            .as("endpoints with attempts begun and not ended")
                            .extracting(EndpointCounters::inFlight)
                            .allMatch(count -> count == 0);
                });
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        while (!partners.isEmpty()) {
            partners.pop().close();
        }
        if (gateway != null) {
            gateway.close();
        }
        secured.forEach(TlsAddresses::remove);
        if (server == null) {
            return;
        }
        try (ProxyEngine closing = server) {
            // A request whose client has left may have to wait for a timer.
            clock.run();
            awaitNothingInFlight();
        } finally {
            server = null;
            if (tunnel != null) {
                tunnel.close();
            }
        }
    }
}
