package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What happens to listeners when a spec is applied, and how faults in a spec are reported. */
class ListenerTest {

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint a = proxy.with(HttpEndpoint.named("a"));

    private String answer(String listener, String host) throws Exception {
        try (RawClient client = RawClient.connect(proxy.address(listener))) {
            return client.get(host, "/").text();
        }
    }

    private SpecBuilder webTo(String name) {
        return SpecBuilder.web().upstream(name, a.address()).route("*", "/", name);
    }

    @Test
    void aListenerAppearsWithTheSpecThatAsksForIt() throws Exception {
        proxy.start(webTo("a"));
        int port = proxy.web().getPort();

        proxy.swap(webTo("a").revision(2).http("more", SpecBuilder.anyPort()).route("more", "*", "/", "a"));

        assertThat(answer("more", "a.test")).isEqualTo("a");
        assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
        assertThat(proxy.web().getPort()).as("the other one stays where it is").isEqualTo(port);
    }

    @Test
    void aListenerThatIsNoLongerAskedForVanishesAndWhatItAcceptedEndsInPeace() throws Exception {
        CountDownLatch answer = new CountDownLatch(1);
        HttpEndpoint slow = proxy.with(HttpEndpoint.start(exchange -> {
            try {
                answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw new java.io.IOException(e);
            }
            exchange.send(200, "in peace");
        }));
        proxy.start(webTo("a")
                .http("more", SpecBuilder.anyPort())
                .upstream("slow", slow.address())
                .route("more", "*", "/", "slow"));
        InetSocketAddress gone = proxy.address("more");
        RawClient waiting = proxy.with(RawClient.connect(gone));
        waiting.head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> slow.requests() == 1);

        proxy.swap(webTo("a").revision(2));

        assertThat(proxy.server().boundListeners()).doesNotContainKey("more");
        await().untilAsserted(() ->
                assertThatThrownBy(() -> RawClient.connect(gone).close()).isInstanceOf(UncheckedIOException.class));
        answer.countDown();
        assertThat(waiting.response().text()).isEqualTo("in peace");
        assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
    }

    /** Each port is closed after a wait for clients' handshakes. Further changes must not wait for all of them in turn. */
    @Test
    @Tag(Part.TIMING)
    void manyListenersCloseTogether() {
        proxy.inRealTime();
        SpecBuilder many = webTo("a");
        for (int i = 0; i < 20; i++) {
            many.tcp("tcp-" + i, "a");
        }
        proxy.start(many);
        long start = System.nanoTime();

        proxy.swap(webTo("a").revision(2));

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(3));
        assertThat(proxy.server().boundListeners()).containsOnlyKeys(SpecBuilder.WEB);
    }

    @Test
    void aListenerWhoseAddressChangesMoves() throws Exception {
        proxy.start(webTo("a"));
        InetSocketAddress before = proxy.web();
        int free = RefusingAddress.portForLater();

        proxy.swap(SpecBuilder.bare()
                .revision(2)
                .http(SpecBuilder.WEB, new InetSocketAddress(InetAddress.getLoopbackAddress(), free))
                .upstream("a", a.address())
                .route("*", "/", "a"));

        assertThat(proxy.web().getPort()).isEqualTo(free);
        assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
        await().untilAsserted(() ->
                assertThatThrownBy(() -> RawClient.connect(before).close()).isInstanceOf(UncheckedIOException.class));
    }

    private SpecBuilder on(int port, String... addresses) {
        var all = Stream.of(addresses)
                .map(address -> new InetSocketAddress(address, port))
                .toList();
        return SpecBuilder.bare()
                .listener(
                        new HttpListenerSpec(SpecBuilder.WEB, all, false, OptionalInt.empty(), true, Optional.empty()))
                .upstream("a", a.address())
                .route("*", "/", "a");
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void aConnectionSurvivesTheMoveBetweenAllAddressesAndOne(Transport transport) throws Exception {
        proxy.on(transport).loops(1).start(on(0, "0.0.0.0"));
        var loopback = new InetSocketAddress("127.0.0.1", proxy.web().getPort());
        try (RawClient kept = RawClient.connect(loopback)) {
            for (String address : List.of("127.0.0.1", "0.0.0.0")) {
                assertThat(kept.get("a.test", "/").text()).isEqualTo("a");
                proxy.swap(on(0, address));
                assertThat(proxy.server().openAddresses())
                        .containsExactly(ListenAddress.tcp(new InetSocketAddress(address, loopback.getPort())));
            }
            assertThat(kept.get("a.test", "/").text()).isEqualTo("a");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anAddressKeepsServingUntilTheWildcardCanBeBound() throws Exception {
        int port = RefusingAddress.portForLater();
        proxy.start(on(port, "127.0.0.1"));
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.2"))) {
            assertThat(proxy.server().apply(on(taken.getLocalPort(), "0.0.0.0").build()))
                    .extracting(SpecProblem::reason)
                    .containsExactly(SpecProblem.Reason.PORT_IN_USE);
            assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
        }
        proxy.swap(on(port, "0.0.0.0"));
        assertThat(proxy.server().openAddresses()).singleElement().matches(ListenAddress::isWildcard);
    }

    @Test
    void aTakenPortIsOneProblemAndTheRestWorks() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) taken.getLocalSocketAddress();

            List<SpecProblem> problems =
                    proxy.startWith(webTo("a").http("taken", address).build());

            assertThat(problems).hasSize(1);
            assertThat(problems.get(0).bindFailure()).isTrue();
            assertThat(problems.get(0).object()).contains("taken");
            assertThat(problems.get(0).message()).doesNotContain("\n").contains(Integer.toString(address.getPort()));
            assertThat(proxy.server().boundListeners()).containsOnlyKeys(SpecBuilder.WEB);
            assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
        }
    }

    @Test
    void aPortThatWasTakenIsTriedAgainWithTheNextSpec() throws Exception {
        InetSocketAddress address;
        try (ServerSocket taken =
                new ServerSocket(RefusingAddress.portForLater(), 1, InetAddress.getLoopbackAddress())) {
            address = (InetSocketAddress) taken.getLocalSocketAddress();
            assertThat(proxy.startWith(webTo("a").http("taken", address).build()))
                    .hasSize(1);
        }

        proxy.swap(webTo("a").revision(2).http("taken", address).route("taken", "*", "/", "a"));

        assertThat(answer("taken", "a.test")).isEqualTo("a");
    }

    @Test
    void aTakenPortIsReportedAgainWithEachSpecThatAsksForIt() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) taken.getLocalSocketAddress();
            proxy.startWith(webTo("a").http("taken", address).build());

            assertThat(proxy.server()
                            .apply(webTo("a").revision(2).http("taken", address).build()))
                    .hasSize(1)
                    .allMatch(SpecProblem::bindFailure);
        }
    }

    @Test
    void anInvalidObjectIsLeftOutAndReportedAndTheOthersGoOn() throws Exception {
        SpecBuilder spec = webTo("a")
                .route("b.test", "no-slash", "a")
                .route("c.test", "/", "nobody")
                .route("nowhere", "d.test", "/", "a")
                .route("*.*.test", "/", "a")
                .upstream("heavy", BalancePolicy.ROUND_ROBIN, SpecBuilder.endpoint(a.address(), 0, false))
                .upstream("a", a.address())
                .tcp("raw", "nobody");

        List<SpecProblem> problems = proxy.startWith(spec.build());

        assertThat(problems).hasSizeGreaterThanOrEqualTo(6);
        assertThat(problems).allSatisfy(problem -> {
            assertThat(problem.bindFailure()).isFalse();
            assertThat(problem.object()).isNotBlank();
            assertThat(problem.message()).isNotBlank().doesNotContain("\n");
        });
        assertThat(answer(SpecBuilder.WEB, "a.test")).isEqualTo("a");
    }

    @Test
    void twoRoutesForTheSameHostAndPathAreOneProblemAndTheFirstHolds() throws Exception {
        HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));
        SpecBuilder spec = SpecBuilder.web()
                .upstream("a", a.address())
                .upstream("b", b.address())
                .route("x.test", "/", "a")
                .route("X.test", "/", "b")
                .route("b.test", "/", "b");

        assertThat(proxy.startWith(spec.build())).hasSize(1);

        assertThat(answer(SpecBuilder.WEB, "x.test")).isEqualTo("a");
        assertThat(answer(SpecBuilder.WEB, "b.test")).isEqualTo("b");
    }

    @Test
    void theRequestsInFlightAtAnEndpointAreStillCountedAfterASwap() throws Exception {
        CountDownLatch answer = new CountDownLatch(1);
        HttpEndpoint slow = proxy.with(HttpEndpoint.start(exchange -> {
            try {
                answer.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw new java.io.IOException(e);
            }
            exchange.send(200, "done");
        }));
        proxy.start(SpecBuilder.webTo(slow.address()));
        RawClient client = proxy.client();
        client.head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> slow.requests() == 1);

        proxy.swap(SpecBuilder.webTo(slow.address(), a.address()).revision(2));

        assertThat(proxy.server().traffic().endpoints())
                .filteredOn(endpoint -> endpoint.inFlight() == 1)
                .hasSize(1);
        assertThat(proxy.server().activeExchanges()).isEqualTo(1);
        answer.countDown();
        assertThat(client.response().text()).isEqualTo("done");
    }

    @Test
    void closingEndsEverythingAtOnce() throws Exception {
        proxy.start(webTo("a"));
        InetSocketAddress address = proxy.web();
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/").text()).isEqualTo("a");

        proxy.server().close();

        assertThat(client.closedWithin(PROMPTLY)).isTrue();
        assertThatThrownBy(() -> new Socket(address.getAddress(), address.getPort()).close())
                .isInstanceOf(java.io.IOException.class);
    }

    @Test
    void anIdleConnectionOfAListenerThatVanishedIsClosed() throws Exception {
        proxy.start(webTo("a").http("more", SpecBuilder.anyPort()).route("more", "*", "/", "a"));
        RawClient idle = proxy.with(RawClient.connect(proxy.address("more")));
        assertThat(idle.get("a.test", "/").text()).isEqualTo("a");
        RawClient other = proxy.client();
        assertThat(other.get("a.test", "/").text()).isEqualTo("a");

        proxy.swap(webTo("a").revision(2));

        proxy.runClock();
        assertThat(idle.closedWithin(PROMPTLY)).isTrue();
        assertThat(other.get("a.test", "/").text()).isEqualTo("a");
    }

    /** Keeps the event loop busy until the new spec is active. */
    @Test
    void whoConnectsWhileThePortIsTakenAwayIsTreatedAsBefore() throws Exception {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        CertificateSpec shown = TestAuthority.SHARED.ec("a.test");
        proxy.start(webTo("a")
                .https("secure", SpecBuilder.anyPort())
                .certificates(shown)
                .route("secure", "*", "/", "a")
                .upstream("echo", echo.address())
                .tcp("raw", "echo"));
        InetSocketAddress secure = proxy.address("secure");
        CountDownLatch swapped = new CountDownLatch(1);
        proxy.server().threads().get(0).execute(() -> {
            try {
                swapped.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        Socket byTls = proxy.with(new Socket(secure.getAddress(), secure.getPort()));
        RawClient byTcp = proxy.with(RawClient.connect(proxy.address("raw")));

        CompletableFuture<Void> swap = CompletableFuture.runAsync(
                () -> proxy.swap(webTo("a").revision(2).certificates(shown)));
        await().until(() -> proxy.server().revision() == 2);
        swapped.countDown();

        assertThat(TlsClient.asking("a.test").over(byTls).get("a.test", "/").text())
                .isEqualTo("a");
        assertThat(byTcp.send("x").exactText(1)).isEqualTo("x");
        swap.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
