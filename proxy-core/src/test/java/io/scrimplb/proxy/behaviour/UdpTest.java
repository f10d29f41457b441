package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.UdpClient;
import io.scrimplb.proxy.partners.UdpEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** UDP flows. The same holds for endpoints behind a tunnel. */
class UdpTest {
    /** Long enough for a flow to leave its endpoint, and too short for it to be idle. */
    private static final Duration SILENCE = Duration.ofSeconds(3);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    final UdpEndpoint first = proxy.with(new UdpEndpoint());
    final UdpEndpoint second = proxy.with(new UdpEndpoint());

    UdpClient client() {
        return client("127.0.0.1");
    }

    UdpClient client(String from) {
        return proxy.with(new UdpClient(from, proxy.address("udp")));
    }

    static void until(String what, Callable<Boolean> condition) {
        await(what).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20)).until(condition);
    }

    ListenerCounters counters() {
        return proxy.server().traffic().listeners().stream()
                .filter(one -> one.listener().equals("udp"))
                .findFirst()
                .orElseThrow();
    }

    long inFlight() {
        return proxy.server().traffic().endpoints().stream()
                .mapToLong(EndpointCounters::inFlight)
                .sum();
    }

    void report(UdpEndpoint of, boolean leaving, Set<String> draining, Hold hold) {
        proxy.server()
                .members()
                .put(
                        "member-" + of.address().getPort(),
                        new MemberReport(leaving, draining, Set.of(), null, Map.of("app", hold)));
    }

    /** Flows would outlast the check of the fixture. */
    @AfterEach
    void aStopEndsAllFlowsAtOnce() {
        assertThat(proxy.server().drain(PATIENCE, false)).isTrue();
    }

    @EveryTransport
    void datagramsKeepTheirBorders(Transport transport) throws Exception {
        proxy.on(transport).start(SpecBuilder.udpTo(first.address()));
        UdpClient client = client();

        for (int size : new int[] {65_507, 0, 1, 1_500, 2_049, 0, 16_385, 65_507}) {
            byte[] bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            String text = new String(bytes, StandardCharsets.ISO_8859_1);
            assertThat(client.ask(text).equals(text))
                    .as("%d bytes come back", size)
                    .isTrue();
        }
        assertThat(client().ask("")).isEmpty();
        UdpClient burst = client();
        for (int i = 0; i < 20; i++) {
            burst.send("burst " + i);
        }
        for (int i = 0; i < 20; i++) {
            assertThat(burst.receive()).isEqualTo("burst " + i);
        }
    }

    @Test
    void flowsAreBalancedAndStayWithTheirEndpointWhileRoutesChange() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address(), second.address()));
        UdpClient one = client();
        one.ask("one");
        client().ask("other");
        UdpEndpoint chosen = first.got("one") ? first : second;
        assertThat(chosen.got("other")).isFalse();

        proxy.swap(SpecBuilder.udpTo(proxy.with(new UdpEndpoint()).address(), second.address(), first.address()));
        one.ask("later");

        assertThat(chosen.senderOf("later")).isEqualTo(chosen.senderOf("one"));
    }

    @Test
    void hashingSendsAllFlowsOfAClientToOneEndpoint() throws Exception {
        proxy.start(SpecBuilder.bare()
                .upstream("app", new BalancePolicy.Hash(HashKey.CLIENT), endpoint(first), endpoint(second))
                .udp("app"));

        for (int i = 0; i < 10; i++) {
            client().ask("flow " + i);
            assertThat(first.got("flow " + i)).isEqualTo(first.got("flow 0"));
        }
    }

    static EndpointSpec endpoint(UdpEndpoint at) {
        return SpecBuilder.endpoint(at.address(), 100, false);
    }

    @Test
    void anIdleFlowEndsAndIsLogged() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.udpTo(first.silent().address())
                .timeouts(
                        new EndpointTimeouts(Optional.empty(), Optional.empty(), Optional.of(Duration.ofSeconds(2)))));

        client().send("four");
        until("the endpoint has it", () -> first.got("four"));
        proxy.passTime(Duration.ofMillis(1_500));
        proxy.advance(Duration.ofSeconds(1));

        AccessRecord flow = log.next();
        assertThat(flow.protocol()).isEqualTo("udp");
        assertThat(flow.bytesIn()).isEqualTo(4);
        assertThat(flow.error()).as("silence is no failure").isNull();
        assertThat(proxy.server().failing()).isEmpty();
        assertThat(counters().connections()).isZero();
        assertThat(inFlight()).isZero();
    }

    @EveryTransport
    void aClosedPortLosesNewFlowsWithoutTheirDatagramsAndComesBack(Transport transport) throws Exception {
        first.close();
        proxy.on(transport).start(SpecBuilder.udpTo(first.address(), second.address()));

        for (int i = 0; i < 6; i++) {
            assertThat(client().ask("once " + i)).isEqualTo("once " + i);
        }
        assertThat(proxy.server().traffic().applications()).anyMatch(app -> app.retries() > 0);

        UdpEndpoint back = proxy.with(new UdpEndpoint(first.address()));
        proxy.runClock();
        until("a flow reaches it", () -> {
            try (UdpClient client = new UdpClient(proxy.address("udp"))) {
                client.insist("back");
            }
            return back.got("back");
        });
    }

    @EveryTransport
    void aFlowLeavesAnEndpointThatHasClosedItsPort(Transport transport) throws Exception {
        proxy.on(transport).start(SpecBuilder.udpTo(first.address(), second.address()));
        UdpClient client = client();
        client.ask("before");

        (first.got("before") ? first : second).close();

        client.insist("after");
    }

    @Test
    void aFlowLeavesARemovedEndpointWhenThatFallsSilent() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address()));
        UdpClient client = client();
        client.ask("before");

        proxy.swap(SpecBuilder.udpTo(second.address()));
        first.silent();
        proxy.passTime(SILENCE);

        client.insist("after");
        assertThat(second.got("after")).isTrue();
    }

    @Test
    void aFlowKeepsItsSourcePortWhenAnotherMemberOffersItsEndpoint() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address()));
        UdpClient client = client();
        client.ask("before");

        proxy.swap(SpecBuilder.bare()
                .upstream("app", BalancePolicy.ROUND_ROBIN, new EndpointSpec("restarted", first.address(), 100, false))
                .udp("app"));

        until(
                "it counts at the new one",
                () -> proxy.server()
                                .members()
                                .usage("restarted", Set.of("app"))
                                .get("app")
                                .endpoints()
                                .get(0)
                                .streams()
                        == 1);
        client.ask("after");
        assertThat(first.senderOf("after")).isEqualTo(first.senderOf("before"));
    }

    @Test
    void nobodyWaitsForAQuietFlowAtAnEndpointThatDrainsOrLeaves() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address(), second.address()));
        client().ask("one");
        client().ask("other");
        assertThat(inFlight()).isEqualTo(2);

        report(first, false, Set.of("app"), Hold.NONE);
        report(second, true, Set.of(), Hold.NONE);
        proxy.passTime(SILENCE);

        until("nothing is in flight", () -> inFlight() == 0);
    }

    @Test
    void datagramsWaitWhileTheEndpointIsHeldButOnlySoMany() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address()));
        UdpClient client = client();
        client.ask("before");
        report(first, false, Set.of(), Hold.PAUSED);

        client.send("held");
        until("further ones are dropped", () -> {
            for (int i = 0; i < 20; i++) {
                client.send("more");
            }
            return counters().dropped(DropReason.CONGESTED) > 0;
        });
        assertThat(first.got("held")).isFalse();
        report(first, false, Set.of(), Hold.NONE);

        assertThat(client.receive()).isEqualTo("held");
    }

    @Test
    void newFlowsWaitWhileTheRoutesHaveExpired() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address())).expireRoutesAt(proxy.nanoTime());
        UdpClient client = client();
        client.send("waits");
        until("the flow has begun", () -> counters().connections() == 1);

        proxy.swap(SpecBuilder.udpTo(second.address()));
        proxy.server().expireRoutesAt(proxy.nanoTime() + TimeUnit.HOURS.toNanos(1));

        assertThat(client.receive()).isEqualTo("waits");
        assertThat(first.got("waits")).isFalse();
    }

    @Test
    void allowAndBansEndFlowsAndRefuseNewOnes() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.udpTo(first.address()));
        List<UdpClient> unwanted = List.of(client("127.0.0.2"), client("127.0.0.3"));
        for (UdpClient client : unwanted) {
            client.ask("before");
        }

        proxy.swap(SpecBuilder.udpTo(first.address()).filters(new AllowSpec(List.of("127.0.0.1", "127.0.0.3"))));
        assertThat(log.next().error()).isEqualTo(ErrorCause.NOT_ALLOWED);
        proxy.server().ban(client -> client.getHostAddress().equals("127.0.0.3"), 0);
        assertThat(log.next().error()).isEqualTo(ErrorCause.BANNED);

        for (UdpClient client : unwanted) {
            client.send("after");
        }
        client().ask("allowed");
        until("both are counted", () -> counters().dropped(DropReason.REFUSED) == 2);
        assertThat(first.got("after")).isFalse();
    }

    @Test
    void aRefusedEndpointGetsNothing() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address(), second.address()))
                .refuseEndpoints(to -> to.getPort() == first.address().getPort());

        for (int i = 0; i < 4; i++) {
            client().ask("flow " + i);
            assertThat(second.got("flow " + i)).isTrue();
        }
    }

    @Test
    void aDatagramDoesNotGoRoundIfThePortIsItsOwnEndpoint() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address()));
        proxy.swap(SpecBuilder.udpTo(proxy.address("udp")));

        client().send("round");

        until("it is dropped", () -> counters().dropped(DropReason.REFUSED) > 0);
        // A backend tells its source port through the tunnel, and the datagram may overtake that for a round.
        assertThat(counters().connections()).isLessThan(20);
    }

    @Test
    void aSenderCannotPassForTheEndpoint() throws Exception {
        try (DatagramSocket endpoint = new DatagramSocket(SpecBuilder.anyPort())) {
            proxy.start(SpecBuilder.udpTo((InetSocketAddress) endpoint.getLocalSocketAddress()));

            endpoint.send(new DatagramPacket(new byte[1], 1, proxy.address("udp")));

            until("it is dropped", () -> counters().dropped(DropReason.REFUSED) > 0);
            assertThat(counters().connections()).isZero();
        }
    }

    @Test
    void flowsDoNotCountAgainstTheTcpLimitsOfTheirAddress() throws Exception {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.udpTo(first.address())
                .upstream("tcp", echo.address())
                .tcp("raw", "tcp")
                .limits(new LimitSpec(32_768, 100, 2).withConnectionsPerClient(2)));
        for (int i = 0; i < 5; i++) {
            client().ask("flow");
        }

        try (RawClient tcp = RawClient.connect(proxy.address("raw"))) {
            tcp.send("hello");
            assertThat(tcp.exactText(5)).isEqualTo("hello");
        }
    }

    @Test
    void explainTellsUdpFromTcp() throws Exception {
        proxy.start(SpecBuilder.udpTo(first.address()));
        String at = "://localhost:" + proxy.address("udp").getPort();

        assertThat(Stream.of("udp", "tcp")
                        .map(scheme ->
                                HypotheticalRequest.of(scheme + at, "GET", List.of(), InetAddress.getLoopbackAddress()))
                        .map(request -> proxy.server()
                                .explain(request, UnaryOperator.identity())
                                .fate()
                                .kind()))
                .containsExactly(Explanation.Fate.Kind.FORWARDED, Explanation.Fate.Kind.NO_CONNECTION);
    }
}
