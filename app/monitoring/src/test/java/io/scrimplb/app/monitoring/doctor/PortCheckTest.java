package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two load balancers that look at each other.  */
class PortCheckTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final PeerProbe own = join("lb-a", "1.0", Clock.systemUTC(), PATIENCE);
    private PeerProbe other = join("lb-b", "1.0", Clock.systemUTC(), PATIENCE);
    private ServerSocket cluster;
    private ServerSocket open;
    private int closed;

    @BeforeEach
    void open() throws Exception {
        cluster = new ServerSocket(0, 10, LOOPBACK);
        open = new ServerSocket(0, 10, LOOPBACK);
        closed = RefusingAddress.portForLater();
    }

    @AfterEach
    void close() throws Exception {
        own.close();
        other.close();
        cluster.close();
        open.close();
    }

    @Test
    void loadBalancersWithTheSameNameAreToldApartByAddress() {
        var namesake = new Member("twin", "lb-a", Role.LOAD_BALANCER, AddressText.parse("127.0.0.2:9999"));
        try (PeerProbe twin = new PeerProbe(network.join(namesake, new Peers()))) {
            twin.open(new FeatureContext());

            assertThat(own.probe(List.of()))
                    .extracting(PeerProbe.PeerResult::name)
                    .containsExactly("lb-b", "lb-a (127.0.0.2:9999)");
        }
    }

    @Test
    void messagesKeepTheirText() {
        other.close();
        other = join("lb-b", "1.0", Clock.fixed(Instant.ofEpochMilli(17), ZoneOffset.UTC), PATIENCE);
        List<String> sent = new CopyOnWriteArrayList<>();
        network.tap(message -> sent.add(message.topic() + ": " + message.text().split(" ", 5)[4]));
        int port = open.getLocalPort();

        own.probe(List.of(port, closed));

        String results = (port < closed ? "'%1$d':'listening','%2$d':'refused'" : "'%2$d':'refused','%1$d':'listening'")
                .formatted(port, closed);
        assertThat(sent)
                .map(text -> text.replace('"', '\''))
                .containsExactly(
                        "doctor: {'ports':[" + port + "," + closed + "]}",
                        "doctor-answer: {'version':'1.0','received-at':17,'sent-at':17,'ports':{" + results + "}}");
    }

    @Test
    void saysThatAllIsWellIfTheOtherLoadBalancerReachesAllPorts() {
        List<Problem> findings = check(open.getLocalPort());

        assertThat(findings).extracting(Doctor::checkOf).containsExactly("ports", "clock", "versions");
        assertThat(findings).extracting(Problem::severity).containsOnly(Problem.Severity.OK);
    }

    @Test
    void namesThePortThatTheOtherCannotReach() {
        List<Problem> findings = check(open.getLocalPort(), closed);

        assertThat(findings)
                .filteredOn(finding -> finding.severity() == Problem.Severity.ERROR)
                .containsExactly(DoctorFinding.PORTS_REJECTED.of("lb-b", "port " + closed));
    }

    @Test
    void findsClocksAndVersionsThatDiffer() {
        other.close();
        other = join("lb-b", "0.9", Clock.offset(Clock.systemUTC(), Duration.ofSeconds(-90)), PATIENCE);

        List<Problem> findings = check(open.getLocalPort());

        assertThat(findings)
                .filteredOn(finding -> Doctor.checkOf(finding).equals("clock"))
                .singleElement()
                .satisfies(clock -> {
                    assertThat(clock.severity()).isEqualTo(Problem.Severity.ERROR);
                    assertThat(clock.summary()).matches("The clock of lb-b is [89]. s behind .*");
                });
        assertThat(findings).contains(DoctorFinding.VERSIONS_DIFFER.of("lb-b", "0.9", "1.0"));
    }

    @Test
    void doesNotClaimAnythingWithoutAnAnswer() {
        try (PeerProbe alone = join("lb-a", "1.0", Clock.systemUTC(), Duration.ofMillis(50))) {
            network.lose(message -> true);
            assertThat(check(alone, open.getLocalPort()))
                    .extracting(Problem::severity)
                    .containsExactly(Problem.Severity.UNKNOWN);

            network.leave("lb-b");
            assertThat(check(alone, open.getLocalPort()))
                    .extracting(Problem::severity)
                    .containsOnly(Problem.Severity.UNKNOWN);
        }
    }

    @Test
    void ignoresQuestionsAndAnswersThatMakeNoSense() {
        String request = "{\"ports\":[";
        for (String content : List.of(
                "",
                " ",
                "x",
                request + "0,65536,-65536]}",
                request + "\"x\"]}",
                request + "80,".repeat(30_000) + "80]}")) {
            network.send(new SimulatedNetwork.Message("lb-a", "lb-b", "doctor", "99 0 0 1 " + content));
            network.send(new SimulatedNetwork.Message("lb-a", "lb-b", "doctor-answer", "99 0 0 1 " + content));
        }

        assertThat(check(open.getLocalPort())).extracting(Problem::severity).containsOnly(Problem.Severity.OK);
    }

    @Test
    void tellsWhetherTheOtherReachesTheUdpPortOfHttp3() throws Exception {
        try (DatagramSocket quic = new DatagramSocket(0, LOOPBACK);
                DatagramSocket firewall = new DatagramSocket(0, LOOPBACK)) {
            var server = CompletableFuture.runAsync(() -> loseOnePacketAndNegotiate(quic));

            List<Problem> findings = http3(Map.of(quic.getLocalPort(), 0L, firewall.getLocalPort(), 0L));

            server.join();
            assertThat(findings)
                    .extracting(Problem::severity)
                    .containsExactlyInAnyOrder(Problem.Severity.OK, Problem.Severity.WARNING);
            assertThat(findings)
                    .contains(
                            DoctorFinding.HTTP3_REACHABLE.of(quic.getLocalPort(), "lb-b"),
                            DoctorFinding.HTTP3_BLOCKED.of("lb-b", firewall.getLocalPort()));
        }
    }

    @Test
    void aloneOnlyClientsFromTheInternetShowThatHttp3IsReached() {
        network.leave("lb-b");

        assertThat(http3(Map.of(443, 0L, 8443, 1L)))
                .extracting(Problem::severity)
                .containsExactly(Problem.Severity.UNKNOWN, Problem.Severity.OK);
    }

    private static void loseOnePacketAndNegotiate(DatagramSocket socket) {
        try {
            DatagramPacket packet = new DatagramPacket(new byte[1500], 1500);
            socket.receive(packet);
            socket.receive(packet);
            assertThat(packet.getLength()).isGreaterThanOrEqualTo(1200);
            packet.setData(new byte[] {(byte) 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1});
            socket.send(packet);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<Problem> http3(Map<Integer, Long> connections) {
        return new PortCheck(own, "1.0")
                .run(List.of(), cluster.getLocalPort(), new Http3Check(new TreeMap<>(connections))).stream()
                        .filter(finding -> finding.sentence().contains("HTTP/3"))
                        .toList();
    }

    private List<Problem> check(int... ports) {

        return check(own, ports);
    }

    private List<Problem> check(PeerProbe view, int... ports) {
        List<ListenerStatus> listeners = Arrays.stream(ports)
                .mapToObj(port ->
                        new ListenerStatus(ListenPort.tcp(port), AddressText.parse("0.0.0.0:" + port), "http", true))
                .toList();
        return new PortCheck(view, "1.0").run(listeners, cluster.getLocalPort(), new Http3Check(new TreeMap<>()));
    }

    private PeerProbe join(String name, String version, Clock clock, Duration limit) {
        network.leave(name);
        PeerProbe probe = new PeerProbe(network.join(name, new Peers()), version, clock, limit);
        probe.open(new FeatureContext());
        return probe;
    }
}
