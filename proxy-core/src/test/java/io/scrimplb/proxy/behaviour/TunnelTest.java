package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MachineDelay;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.ProxyHeaderEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.tunnel.TestTunnel;
import io.scrimplb.proxy.tunnel.TunnelSpoke;
import io.scrimplb.testing.Part;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Endpoints behind a tunnel. {@link TunnelSuitesTest} has the protocols. */
final class TunnelTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private TestTunnel tunnel;

    @BeforeEach
    void start(TestInfo test) {
        if (test.getTags().contains(Part.TIMING)) {
            proxy.inRealTime();
        }
        tunnel = proxy.with(new TestTunnel(proxy.start(SpecBuilder.web()).tunnels()));
        tunnel.bind();
    }

    private TunnelSpoke backend() {
        TunnelSpoke spoke = tunnel.startBackend();
        tunnel.awaitOpen();
        return spoke;
    }

    private InetSocketAddress application(HttpEndpoint.Handler handler) {
        return tunnel.announce(proxy.with(HttpEndpoint.start(handler)).address());
    }

    private InetSocketAddress named(String name) {
        return tunnel.announce(proxy.with(HttpEndpoint.named(name)).address());
    }

    @Test
    void directAndTunnelledEndpointsShareOneUpstream() throws Exception {
        backend();
        InetSocketAddress near = proxy.with(HttpEndpoint.named("near")).address();
        proxy.swap(SpecBuilder.web()
                .upstream(
                        "app",
                        BalancePolicy.ROUND_ROBIN,
                        SpecBuilder.endpoint(near, 1, false),
                        SpecBuilder.endpoint(named("home"), 1, false))
                .route("*", "/", "app"));
        RawClient client = proxy.client();
        Set<String> answers = new HashSet<>();

        await().pollInSameThread().until(() -> {
            answers.add(client.get("a.test", "/").text());
            return answers.size() > 1;
        });

        assertThat(answers).containsExactlyInAnyOrder("near", "home");
    }

    @Test
    void largeBodiesArriveWholeInBothDirections() throws Exception {
        int size = 12 << 20;
        backend();
        proxy.swap(SpecBuilder.webTo(application(exchange -> {
            String got = BodyBytes.digest(exchange.body());
            exchange.raw("HTTP/1.1 200 OK\r\nX-Got: " + got + "\r\nContent-Length: " + size + "\r\n\r\n");
            BodyBytes.write(exchange.out(), 2, size);
        })));
        RawClient client = proxy.client().head("PUT / HTTP/1.1", "Host: a.test", "Content-Length: " + size);

        String sent = BodyBytes.write(client.out(), 1, size);
        client.out().flush();

        MessageHead head = client.responseHead();
        assertThat(head.value("X-Got")).isEqualTo(sent);
        assertThat(BodyBytes.digest(client.body("PUT", head))).isEqualTo(BodyBytes.digest(2, size));
    }

    @Test
    void aPortThatIsNotAnnouncedIsRefused() throws Exception {
        backend();
        HttpEndpoint hidden = proxy.with(HttpEndpoint.named("hidden"));
        proxy.swap(SpecBuilder.webTo(
                new InetSocketAddress(TestTunnel.HOST, hidden.address().getPort())));

        assertThat(proxy.client().get("a.test", "/").status()).isBetween(502, 503);
        assertThat(hidden.connections()).isZero();
    }

    @Test
    void tlsAndTheProxyHeaderReachTheApplication() throws Exception {
        backend();
        TestAuthority authority = TestAuthority.SHARED;
        HttpEndpoint secure = proxy.with(HttpEndpoint.startSecure(
                authority.server(authority.ec("home.example")), exchange -> exchange.send(200, "secure")));
        ProxyHeaderEndpoint told = proxy.with(ProxyHeaderEndpoint.http());
        EndpointTlsSpec tls = new EndpointTlsSpec(List.of(authority.certificate()), Optional.of("home.example"), false);
        proxy.swap(SpecBuilder.web()
                .upstream(
                        "secure",
                        new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE),
                        tunnel.announce(secure.address()))
                .proxyProtocolUpstream(ProxyProtocol.V1, "told", tunnel.announce(told.address()))
                .route("secure.test", "/", "secure")
                .route("told.test", "/", "told"));
        RawClient client = proxy.client();

        assertThat(client.get("secure.test", "/").text()).isEqualTo("secure");
        assertThat(client.get("told.test", "/").status()).isEqualTo(200);
        assertThat(told.receivedHeaders())
                .anyMatch(line -> line.contains("/" + client.localAddress().getPort() + " "));
    }

    @Test
    void aRequestWaitsForATunnelThatIsNotThereYet() throws Exception {
        proxy.swap(SpecBuilder.webTo(named("home")));
        RawClient client = proxy.client().head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 0");
        await().until(() -> proxy.server().activeExchanges() == 1);

        tunnel.startBackend();

        assertThat(client.response().text()).isEqualTo("home");
    }

    /** Also at a load balancer that has just started, and has never had a connection to the endpoint. */
    @Test
    @Tag(Part.TIMING)
    void aRequestThatHasWaitedInVainForTheTunnelWaitsInTheQueue() throws Exception {
        proxy.swap(SpecBuilder.webTo(named("home"))
                .connect(Duration.ofMillis(100))
                .queue(new QueueSpec(Integer.MAX_VALUE, 1, NEVER)));
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        assertThat(client.silentFor(Duration.ofSeconds(1))).isTrue();

        tunnel.startBackend();

        assertThat(client.response().text()).isEqualTo("home");
    }

    @Test
    void aRequestGivesUpOnATunnelThatDoesNotCome() throws Exception {
        proxy.swap(
                SpecBuilder.webTo(named("home")).connect(Duration.ofMillis(100)).queue(SpecBuilder.NO_WAITING));

        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(502);
    }

    @Test
    void aLostTunnelCutsItsResponsesVisiblyAndComesBack() throws Exception {
        backend();
        proxy.swap(SpecBuilder.webTo(application(exchange -> {
            if (exchange.target().equals("/endless")) {
                // Such a body ends with its connection, so a clean close would make it look whole.
                exchange.raw("HTTP/1.1 200 OK\r\n\r\nbegun");
                exchange.connectionEnded();
            } else {
                exchange.send(200, "home");
            }
        })));
        RawClient client = proxy.client().head("GET /endless HTTP/1.1", "Host: a.test");
        MessageHead head = client.responseHead();

        tunnel.cut();

        assertThatThrownBy(() -> client.body("GET", head).readAllBytes())
                .isInstanceOfAny(EOFException.class, SocketException.class);
        proxy.runClock();
        await().pollInSameThread()
                .until(() -> proxy.client().get("a.test", "/").text().equals("home"));
    }

    @Test
    @Tag(Part.SLOW)
    void aConnectionThatFallsSilentIsReplacedAndItsConnectsBeginAgain() throws Exception {
        AtomicInteger relayed = new AtomicInteger();
        AtomicInteger forgottenBelow = new AtomicInteger();
        AcceptingSocket nat = proxy.with(AcceptingSocket.start("nat", (inside, number) -> {
            int own = relayed.getAndIncrement();
            try (Socket outside =
                    new Socket(tunnel.port().getAddress(), tunnel.port().getPort())) {
                Thread back = new Thread(() -> pass(outside, inside, own, forgottenBelow));
                back.setDaemon(true);
                back.start();
                pass(inside, outside, own, forgottenBelow);
            }
        }));
        tunnel.startBackend(Long.MAX_VALUE, nat.address());
        InetSocketAddress home = named("home");
        proxy.swap(SpecBuilder.webTo(home));
        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("home");
        await().until(() -> tunnel.ready() == 3);

        int old = relayed.get();
        forgottenBelow.set(old);

        CompletableFuture<Boolean> accepted = new CompletableFuture<>();
        proxy.server().prober().probe(home, PATIENCE, result -> accepted.complete(result == Prober.Result.LISTENING));
        assertThat(accepted.get()).as("a connect that began in the silence").isTrue();

        // The load balancer closes those that are replaced, so no kept connection leads into one.
        await().until(() -> tunnel.made() >= old + 3 && tunnel.connections() == 3);
        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("home");
    }

    /** Drops the bytes of connections that the NAT has forgotten. */
    private static void pass(Socket from, Socket to, int connection, AtomicInteger forgottenBelow) {
        byte[] bytes = new byte[4096];
        try {
            for (int count = 0; count >= 0; count = from.getInputStream().read(bytes)) {
                if (connection >= forgottenBelow.get()) {
                    to.getOutputStream().write(bytes, 0, count);
                }
            }
        } catch (IOException ended) {
            // So does the other direction.
        }
    }

    @Test
    void aLoadBalancerThatGoesAwayKeepsItsTunnelWhileItsSuccessorGetsOne() throws Exception {
        backend();
        proxy.swap(SpecBuilder.webTo(named("home")));
        ProxyEngine successor =
                proxy.with(ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1)));

        tunnel.leadTo(successor.tunnels());
        proxy.server().tunnels().goAway();

        tunnel.awaitOpen();
        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("home");
    }

    @Test
    void aBackendThatDrainsFinishesItsRequestsAndLeavesNewOnesToItsNextRun() throws Exception {
        TunnelSpoke first = backend();
        CountDownLatch asked = new CountDownLatch(1);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        proxy.swap(SpecBuilder.webTo(application(exchange -> {
            if (exchange.target().equals("/slow")) {
                asked.countDown();
                answer.join();
            }
            exchange.send(200, exchange.target());
        })));
        RawClient slow = proxy.client().head("GET /slow HTTP/1.1", "Host: a.test");
        asked.await();
        // Leaves a kept connection, which must not hold the tunnel open.
        assertThat(proxy.client().get("a.test", "/kept").status()).isEqualTo(200);

        CompletableFuture<Boolean> drained = CompletableFuture.supplyAsync(() -> first.drain(PATIENCE));
        await().until(() -> proxy.server().tunnels().count() == 0);
        RawClient later = proxy.client().head("GET /later HTTP/1.1", "Host: a.test");
        answer.complete(true);

        assertThat(slow.response().text()).isEqualTo("/slow");
        assertThat(drained.get()).isTrue();
        tunnel.startBackend();
        assertThat(later.response().text()).isEqualTo("/later");
    }

    @Test
    void aBackendRefusesMoreStreamsThanItHasMemoryFor() throws Exception {
        tunnel.startBackend(2, tunnel.port());
        tunnel.awaitOpen();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("home"));
        proxy.swap(SpecBuilder.tcpTo(tunnel.announce(endpoint.address())).queue(SpecBuilder.NO_WAITING));
        InetSocketAddress port =
                proxy.server().boundListeners().values().iterator().next();
        List<RawClient> two = List.of(proxy.with(RawClient.connect(port)), proxy.with(RawClient.connect(port)));
        for (RawClient client : two) {
            assertThat(client.get("a.test", "/").text()).isEqualTo("home");
        }

        assertThat(proxy.with(RawClient.connect(port)).closedWithin(PATIENCE)).isTrue();

        assertThat(endpoint.connections()).isEqualTo(2);
        assertThat(two.get(0).get("a.test", "/").text()).isEqualTo("home");
    }

    @ParameterizedTest(name = "by TCP: {0}")
    @ValueSource(booleans = {true, false})
    void theClientWithTheMostStreamsLosesOneToANewcomer(boolean raw) throws Exception {
        HttpEndpoint endpoint = proxy.with(
                HttpEndpoint.start(exchange -> exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nbegun")));
        tunnel.startBackend(4, tunnel.port());
        tunnel.awaitOpen();
        InetSocketAddress home = tunnel.announce(endpoint.address());
        proxy.swap((raw ? SpecBuilder.tcpTo(home) : SpecBuilder.webTo(home)).queue(SpecBuilder.NO_WAITING));
        InetSocketAddress port = raw ? proxy.address("raw") : proxy.web();
        List<RawClient> greedy =
                List.of(download("127.0.0.2", port), download("127.0.0.2", port), download("127.0.0.2", port));
        RawClient modest = download("127.0.0.3", port);

        download("127.0.0.4", port);

        Duration moment = Duration.ofMillis(10);
        await().until(() -> greedy.get(0).closedWithin(moment)
                || greedy.get(1).closedWithin(moment)
                || greedy.get(2).closedWithin(moment));
        assertThat(modest.closedWithin(moment)).isFalse();
    }

    private RawClient download(String from, InetSocketAddress port) throws IOException {
        RawClient client = proxy.with(
                RawClient.over(new Socket(port.getAddress(), port.getPort(), InetAddress.getByName(from), 0)));
        client.head("GET / HTTP/1.1", "Host: a.test").responseHead();
        assertThat(client.exactText(5)).isEqualTo("begun");
        return client;
    }

    @Test
    void anEndpointWithoutItsTunnelIsNotUnhealthy() throws Exception {
        HttpEndpoint sick = proxy.with(HttpEndpoint.start(exchange -> exchange.send(500, "sick")));
        InetSocketAddress home = tunnel.announce(sick.address());
        proxy.swap(HealthCheckTest.checked(home, sick.address()));

        // Both are checked equally often.
        await().until(() -> sick.requests() > 10);
        assertThat(proxy.server().unhealthy()).hasSize(1);

        backend();
        await().until(() -> proxy.server().unhealthy().size() == 2);
    }

    @Test
    @Tag(Part.TIMING)
    void eightyStalledDownloadsDoNotDelayASmallRequest() throws Exception {
        backend();
        AtomicLong written = new AtomicLong();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            if (exchange.target().equals("/big")) {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: " + (1L << 32) + "\r\n\r\n");
                byte[] part = new byte[64 << 10];
                while (true) {
                    exchange.out().write(part);
                    written.addAndGet(part.length);
                }
            }
            exchange.send(200, "small");
        }));
        proxy.swap(SpecBuilder.webTo(tunnel.announce(endpoint.address())));
        for (int i = 0; i < 80; i++) {
            // Each download comes from another client.
            Socket socket = new Socket();
            socket.setReceiveBufferSize(4096);
            socket.bind(new InetSocketAddress("127.0.1." + (i + 1), 0));
            socket.connect(proxy.web());
            proxy.with(RawClient.over(socket))
                    .head("GET /big HTTP/1.1", "Host: a.test")
                    .responseHead();
        }
        Plateau.of(written);
        RawClient client = proxy.client();
        List<Duration> times = new ArrayList<>();

        try (MachineDelay delay = MachineDelay.start()) {
            for (int i = 0; i < 21; i++) {
                long start = System.nanoTime();
                RawResponse response = client.get("a.test", "/small");
                times.add(Duration.ofNanos(System.nanoTime() - start));
                assertThat(response.text()).isEqualTo("small");
            }
            times.sort(null);
            System.out.println("FIGURE small request beside 80 stalled downloads: median "
                    + times.get(10).toNanos() / 1000 + " us, longest "
                    + times.get(20).toNanos() / 1000 + " us");
            assertThat(times.get(10)).isLessThan(delay.added(Duration.ofMillis(50)));
        }
        assertThat(endpoint.open()).as("none of the downloads was cut").isGreaterThan(80);
    }
}
