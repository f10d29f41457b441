package io.scrimplb.app.acme.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LocalCaTest {
    private record Node(LocalCa ca, CertificateRegistry registry) {}

    private final Map<Host, Node> nodes = new HashMap<>();
    private final SimulatedFleet fleet = new SimulatedFleet(1, 3, this::open);
    private final Host first = fleet.hosts.get(0);
    private final Host second = fleet.hosts.get(1);
    private boolean trusted = true;
    private Set<String> distrusted = Set.of();

    private void open(SimulatedFleet.Process process) {
        var registry = new CertificateRegistry(process.clock);
        var ca = new LocalCa(
                process.peers,
                process.roster,
                process.files,
                peer -> trusted && !distrusted.contains(peer.name()),
                registry,
                process.worker(),
                process.clock);
        if (Files.exists(process.files.path(LocalCa.FILE))) {
            ca.restore(hosts -> hosts);
        }
        ca.open();
        ca.setHosts(Set.of("nas.lan"));
        nodes.put(process.host, new Node(ca, registry));
    }

    private void settle() {
        fleet.run(70_000);
    }

    private void start(Host... hosts) {
        for (Host host : hosts) {
            host.start();
            settle();
        }
    }

    private List<CertificateSpec> certificates(Host host) {
        return nodes.get(host).registry().material().local();
    }

    private X509Certificate leaf(Host host) {
        return certificates(host).get(0).chain().get(0);
    }

    private String issuer(Host host) {
        return leaf(host).getIssuerX500Principal().getName();
    }

    private int publish(Host host, boolean replace) {
        CompletableFuture<Reply> reply = nodes.get(host).ca().publish(replace);
        settle();
        assertThat(reply).isDone();
        return reply.join().status();
    }

    private void assertProblem(Host host, LocalCaProblem code) {
        assertThat(nodes.get(host).ca().problems()).singleElement().matches(problem -> problem.is(code));
    }

    @Test
    void aNewLoadBalancerWithASlowClockAdoptsTheRootWhoseKeyTravelsEncrypted() {
        List<String> messages = new ArrayList<>();
        fleet.network.tap(message -> messages.add(message.text()));
        start(first);
        publish(first, false);
        String root = issuer(first);
        second.skew = -Duration.ofDays(30).toMillis();
        start(second);

        assertThat(List.of(issuer(first), issuer(second))).containsOnly(root);
        assertThat(messages).anyMatch(text -> text.contains("CERTIFICATE")).noneMatch(text -> text.contains("PRIVATE"));
    }

    @Test
    void anUntrustedPeerGetsNothingAndAPublishedRootLaterBeatsAnOlderRoot() {
        trusted = false;
        start(first, second);
        publish(second, false);
        String published = issuer(second);
        assertThat(issuer(first)).isNotEqualTo(published);

        trusted = true;
        settle();
        assertThat(List.of(issuer(first), issuer(second))).containsOnly(published);
        assertThat(nodes.get(first).ca().problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRevokedPeerThatStillTrustsUsNeitherGetsOurRootNorImposesItsOwn(boolean revokedOnePublishes) {
        distrusted = Set.of(second.name);
        start(first, second, fleet.hosts.get(2));

        publish(revokedOnePublishes ? second : first, false);

        assertThat(issuer(first)).isNotEqualTo(issuer(second));
    }

    @Test
    void twoPublishedRootsAreReportedUntilTheOperatorFetchesTheWinner() {
        trusted = false;
        start(first, second);
        publish(first, false);
        publish(second, false);
        String oldest = issuer(first);
        trusted = true;
        settle();
        assertProblem(second, LocalCaProblem.LOCAL_CA_CONFLICT);
        nodes.get(second).ca().setHosts(Set.of("nas.lan", "wiki.lan"));
        assertThat(nodes.get(second).ca().isIssuing())
                .as("a warning does not hide missing certificates")
                .isTrue();

        publish(first, false);
        assertThat(issuer(second)).isEqualTo(oldest);
        assertThat(nodes.get(second).ca().problems()).isEmpty();
    }

    @Test
    void aReplacedRootDoesNotReturnWithAnAbsentLoadBalancer() {
        start(first, second);
        publish(first, false);
        String old = issuer(first);
        second.kill();
        publish(first, true);
        start(second);

        assertThat(issuer(second)).isEqualTo(issuer(first)).isNotEqualTo(old);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "END PRIVATE"})
    @Tag(Part.SLOW)
    void aDamagedRootIsReplacedOnlyOnRequest(String lostText) throws Exception {
        start(first);
        Path file = first.process().files.path(LocalCa.FILE);
        first.kill();
        String damaged = Files.readString(file).replace(lostText, "");
        Files.writeString(file, damaged);
        start(first);

        assertProblem(first, LocalCaProblem.LOCAL_CA_UNREADABLE);
        assertThat(publish(first, false)).isEqualTo(409);
        assertThat(Files.readString(file)).isEqualTo(damaged);
        assertThat(publish(first, true)).isEqualTo(200);
        assertThat(certificates(first)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {61, 4_000, -30})
    void certificatesAreRenewedFromTheSameRoot(int days) throws Exception {
        start(first);
        X509Certificate old = leaf(first);
        first.skew += Duration.ofDays(days).toMillis();
        settle();

        X509Certificate renewed = leaf(first);
        assertThat(renewed).isNotEqualTo(old);
        assertThat(renewed.getIssuerX500Principal()).isEqualTo(old.getIssuerX500Principal());
        assertThat(nodes.get(first).registry().status())
                .allMatch(status -> status.problem().isEmpty());
        // Apple's systems require this purpose and a limited lifetime.
        assertThat(Duration.between(
                        renewed.getNotBefore().toInstant(),
                        first.process().clock.instant()))
                .as("for clients with a slow clock")
                .isBetween(Duration.ofHours(24), Duration.ofHours(25));
        assertThat(renewed.getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.1");
        assertThat(Duration.between(
                        renewed.getNotBefore().toInstant(),
                        renewed.getNotAfter().toInstant()))
                .hasDays(90);
    }

    @Test
    @Tag(Part.SLOW)
    void hostsBeyondTheLimitDoNotDisplaceACertificate() {
        start(first);
        CertificateSpec existing = certificates(first).get(0);
        Set<String> hosts = new HashSet<>(Set.of("nas.lan"));
        IntStream.range(0, LocalCa.MAX_HOSTS).forEach(number -> hosts.add("a" + number + ".lan"));
        nodes.get(first).ca().setHosts(hosts);
        settle();

        assertThat(certificates(first)).hasSize(LocalCa.MAX_HOSTS).contains(existing);
        assertProblem(first, LocalCaProblem.LOCAL_CA_TOO_MANY_HOSTS);
    }

    @Test
    void onlyAWildcardThatClientsRejectIssuesCertificatesOnDemand() {
        start(first);
        LocalCa ca = nodes.get(first).ca();
        ca.setHosts(Set.of("*.home.arpa", "*.lan", "*.apps.lan", "a.lan"));
        settle();

        assertThat(certificates(first))
                .filteredOn(certificate -> certificate.issuer().isPresent())
                .extracting(CertificateSpec::name)
                .containsExactly("local:*.home.arpa", "local:*.lan");
        assertThat(ca.problems()).isEmpty();
    }

    @Test
    void onlyAnOperatorsRequestTurnsOnLocalHttpsEverywhere() {
        start(first, second);
        assertThat(certificates(first)).hasSize(1);
        assertThat(nodes.values()).noneMatch(node -> node.registry().material().localRootPublished());

        publish(first, false);
        first.kill();
        start(first);
        assertThat(nodes.values()).allMatch(node -> node.registry().material().localRootPublished());
    }

    @Test
    @Tag(Part.SCENARIOS)
    void rootsSurviveFaults() {
        List<Root> roots = IntStream.range(0, 30)
                .mapToObj(number -> Root.create(Instant.EPOCH))
                .toList();
        TableSimulation.of((process, context) -> {
                    Worker worker = process.worker();
                    var table = new RootTable(
                            process.peers, process.roster, process.files.file(LocalCa.FILE, ""), worker, peer -> true);
                    table.load();
                    table.shared().open(() -> {});
                    return new TableSimulation.Replica(
                            number -> table.shared().put(List.of(roots.get(number))),
                            number -> table.usable().contains(roots.get(number)),
                            table::usable);
                })
                .withoutReadiness()
                .run();
    }
}
