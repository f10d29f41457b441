package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several load balancers exchange certificates. The test sets the clock, and messages can get lost. */
class CertificateSharingTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final SampleAuthority authority = new SampleAuthority();
    private final Map<Host, LoadBalancer> loadBalancers = new HashMap<>();
    private final SimulatedFleet fleet =
            new SimulatedFleet(1, 4, process -> loadBalancers.put(process.host, new LoadBalancer(process)));
    private final List<String> texts = new ArrayList<>();
    private String authorityName = "authority";

    @BeforeEach
    void connect() {
        fleet.network.delayViews((id, view) -> view.run());
        fleet.network.tap(message -> {
            texts.add(message.text());
            assertThat(texts).as("messages that end at some time").hasSizeLessThan(20_000);
        });
    }

    private final class LoadBalancer {
        final SimulatedFleet.Process process;
        final AcmeState state;
        final CertificateSharing sharing;
        boolean changed;

        LoadBalancer(SimulatedFleet.Process process) {
            this.process = process;
            Worker worker = process.worker();
            state = new AcmeState(process.state.below("acme"), process.clock);
            state.load();
            sharing = new CertificateSharing(
                    state, authorityName, process.peers, process.roster, worker, Set::of, () -> changed = true);
            process.peers.watch(worker, sharing::updateView);
            sharing.open(request ->
                    CompletableFuture.completedFuture(new PreflightCheck.Result(PreflightCheck.Outcome.OURS, "")));
            worker.repeat(Duration.ofMillis(250), sharing::tick);
        }

        void show() {
            state.challenges().setServed(state.challenges().specs());
        }

        void issue(IssuedCertificate certificate) {
            if (state.add(certificate)) {
                sharing.send(certificate);
            }
        }

        void fail(String host, String reason) {
            state.ledger().failed(host, OrderFailure.authority(reason), state.now(), 0);
            sharing.sendLedgerOf(host);
        }
    }

    private LoadBalancer start() {
        Host host = fleet.hosts.get(loadBalancers.size());
        host.start();
        return loadBalancers.get(host);
    }

    private void pass(Duration time) {
        fleet.run(time.toMillis());
    }

    private Instant now() {
        return fleet.hosts.get(0).process().clock.instant();
    }

    private IssuedCertificate certificate(String host, int days) {
        return authority.issue(host, START.minus(Duration.ofDays(1)), START.plus(Duration.ofDays(days)));
    }

    @Test
    @Tag(Part.SLOW)
    void aNewLoadBalancerGetsAllCertificatesTheAccountAndTheLedger() throws Exception {
        LoadBalancer old = start();
        for (int i = 0; i < 20; i++) {
            old.state.add(certificate("h" + i + ".example.com", 60));
        }
        old.state.add(new AcmeAccount(URI.create("https://authority.example/1").toURL(), P256.generate(), START));
        old.state.ledger().ordered("h2.example.com", "https://authority.example/order/1", now());
        old.state.ledger().failed("h1.example.com", OrderFailure.authority("no"), now(), 0);
        pass(Duration.ofSeconds(1));

        LoadBalancer fresh = start();
        fleet.run(0);
        assertThat(fresh.state.members().awaited(now())).isNotEmpty();
        pass(Duration.ofSeconds(1));

        assertThat(fresh.state.members().awaited(now())).isEmpty();
        assertThat(fresh.state.certificates().all())
                .hasSize(20)
                .containsAll(old.state.certificates().all());
        assertThat(fresh.state.account().orElseThrow().shortName())
                .isEqualTo(old.state.account().orElseThrow().shortName());
        assertThat(fresh.state.ledger().contents()).isEqualTo(old.state.ledger().contents());
        assertThat(fresh.state
                        .certificates()
                        .certificate("h7.example.com")
                        .orElseThrow()
                        .key())
                .isEqualTo(old.state
                        .certificates()
                        .certificate("h7.example.com")
                        .orElseThrow()
                        .key());
    }

    @Test
    void aLostAccountNeverComesBack() throws Exception {
        LoadBalancer a = start();
        LoadBalancer b = start();
        AcmeAccount dead =
                new AcmeAccount(URI.create("https://authority.example/1").toURL(), P256.generate(), START);
        a.state.add(dead);
        pass(Duration.ofSeconds(1));
        assertThat(b.state.account()).isPresent();

        a.state.loseAccount(dead);
        a.sharing.sendLostAccounts();
        AcmeAccount created = new AcmeAccount(
                URI.create("https://authority.example/2").toURL(), P256.generate(), START.plusSeconds(60));
        a.state.add(created);
        a.sharing.send(created);
        LoadBalancer late = start();
        late.state.add(dead);
        pass(Duration.ofMinutes(2));

        for (LoadBalancer loadBalancer : loadBalancers.values()) {
            assertThat(loadBalancer.state.account().map(AcmeAccount::shortName))
                    .as(loadBalancer.process.id)
                    .contains(created.shortName());
        }
    }

    @Test
    void ignoredCertificatesAreNotRequestedAgain() {
        LoadBalancer a = start();
        LoadBalancer b = start();

        for (int i = 0; i < 20; i++) {
            a.state.add(certificate("h" + i + ".localhost", 60));
        }

        pass(Duration.ofMinutes(5));

        assertThat(b.state.certificates().all()).isEmpty();
        assertThat(texts.stream().filter(text -> text.contains("h7.localhost"))).hasSize(1);
    }

    @Test
    void aLoadBalancerWhoseMessagesAreLostForAWhileIsStillFetchedFrom() {
        start().issue(certificate("shop.example.com", 60));
        LoadBalancer fresh = start();
        fleet.loss = 1;
        pass(Duration.ofSeconds(12));
        fleet.loss = 0;
        pass(Duration.ofSeconds(2));

        assertThat(fresh.state.certificates().all()).hasSize(1);
    }

    @Test
    void aRecordFromAFastClockDoesNotUndoALaterFailure() {
        fleet.hosts.get(0).skew = 600_000;
        LoadBalancer fast = start();
        LoadBalancer slow = start();
        pass(Duration.ofSeconds(1));
        fast.fail("shop.example.com", "first");
        pass(Duration.ofSeconds(1));
        slow.fail("shop.example.com", "second");
        pass(Duration.ofMinutes(2));

        HostRecord record = slow.state.ledger().host("shop.example.com");
        assertThat(record).isEqualTo(fast.state.ledger().host("shop.example.com"));
        assertThat(record.reason()).isEqualTo("second");
        assertThat(record.failures()).hasSize(2);
    }

    @Test
    void messagesContainNoReadableKey() throws Exception {
        LoadBalancer old = start();
        IssuedCertificate certificate = certificate("shop.example.com", 60);
        old.state.add(certificate);
        LoadBalancer fresh = start();
        pass(Duration.ofSeconds(2));

        String key = Base64.getEncoder().encodeToString(certificate.key().getEncoded());
        assertThat(fresh.state.certificates().all()).hasSize(1);
        assertThat(texts).isNotEmpty().noneMatch(text -> text.contains(key) || text.contains("PRIVATE"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag(Part.SLOW)
    void allAgreeAfterAPartitionEvenIfMessagesAreLost(long seed) {
        fleet.random.setSeed(seed);
        fleet.loss = 0.4;
        fleet.partition(fleet.hosts.subList(0, 2));
        List<LoadBalancer> all = List.of(start(), start(), start(), start());
        pass(Duration.ofSeconds(5));
        // Both sides order certificates for the same hosts.
        for (int i = 0; i < 5; i++) {
            all.get(0).issue(certificate("h" + i + ".example.com", 60 + fleet.random.nextInt(3)));
            all.get(2).issue(certificate("h" + i + ".example.com", 60 + fleet.random.nextInt(3)));
        }
        pass(Duration.ofSeconds(5));

        fleet.repairNetwork();
        pass(Duration.ofMinutes(4));

        for (LoadBalancer loadBalancer : all) {
            assertThat(loadBalancer.state.certificates().all())
                    .hasSize(5)
                    .containsExactlyElementsOf(all.get(0).state.certificates().all());
            assertThat(loadBalancer.state.members().awaited(now())).isEmpty();
        }
    }

    @Test
    @Tag(Part.SLOW)
    void certificatesAndTheLedgerConvergeAfterFaults() {
        List<IssuedCertificate> issued = IntStream.range(0, 30)
                .mapToObj(i -> certificate("h" + i % 3 + ".example.com", 60 + i))
                .toList();
        TableSimulation.of((process, context) -> {
                    LoadBalancer balancer = new LoadBalancer(process);
                    CertificateStore store = balancer.state.certificates();
                    return new TableSimulation.Replica(
                            number -> {
                                balancer.issue(issued.get(number));
                                balancer.fail(issued.get(number).host(), "failure " + number);
                                return CompletableFuture.completedFuture(
                                        process.roster.replication(Set.of(), Map.of()));
                            },
                            number -> store.certificate(issued.get(number).host())
                                            .map(issued::indexOf)
                                            .orElse(-1)
                                    >= number,
                            () -> List.of(
                                    List.copyOf(store.all()),
                                    balancer.state.ledger().contents().hosts()));
                })
                .withoutReadiness()
                .run();
    }

    @Test
    void aChallengeIsReadyWhenAllLoadBalancersAnswerIt() {
        LoadBalancer a = start();
        LoadBalancer b = start();
        LoadBalancer c = start();
        pass(Duration.ofSeconds(1));
        SharedChallenge challenge = new SharedChallenge.Http("shop.example.com", "token", "token.thumbprint");

        CompletableFuture<Void> shown = shown(a, challenge);
        a.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        b.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        assertThat(a.state.challenges().missing(challenge, Long.MAX_VALUE)).contains(b.process.id, c.process.id);
        c.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isCompleted();
        assertThat(c.state.challenges().isShown(challenge)).isTrue();
    }

    @Test
    void aLoadBalancerThatLeftIsNotWaitedForAndItsChallengesStayWhileTheAuthorityMayLook() {
        LoadBalancer a = start();
        LoadBalancer b = start();
        pass(Duration.ofSeconds(1));
        SharedChallenge challenge = new SharedChallenge.Http("shop.example.com", "token", "token.thumbprint");
        CompletableFuture<Void> shown = shown(a, challenge);
        a.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        assertThat(b.state.challenges().specs()).hasSize(1);

        fleet.partition(List.of(a.process.host));
        pass(Duration.ofSeconds(1));

        assertThat(shown).isCompleted();
        assertThat(b.state.challenges().specs()).containsExactly(challenge.spec(now()));

        SharedChallenge next = new SharedChallenge.Http("shop.example.com", "next", "next.thumbprint");
        b.state.challenges().add(next);
        assertThat(b.state.challenges().specs()).containsExactly(next.spec(now()));
        b.state.challenges().remove(next);

        pass(DomainValidation.LONGEST);
        assertThat(b.state.challenges().specs()).isEmpty();
    }

    @Test
    void onlyALoadBalancerWithTheSameAuthorityChecksAChallenge() {
        LoadBalancer a = start();
        LoadBalancer b = start();
        authorityName = "another-authority";
        LoadBalancer other = start();
        var request = new CertificateSharing.CheckRequest(80, new SharedChallenge.Http("shop.example.com", "t", "t.x"));

        var checked = a.sharing.requestCheck(b.process.id, request);
        var refused = a.sharing.requestCheck(other.process.id, request);
        pass(CertificateSharing.CHECK_TIMEOUT);

        assertThat(checked)
                .isCompletedWithValue(Optional.of(new PreflightCheck.Result(PreflightCheck.Outcome.OURS, "")));
        assertThat(refused).isCompletedWithValue(Optional.empty());
    }

    @Test
    void nothingIsSharedBetweenDifferentAuthorities() {
        LoadBalancer a = start();
        a.state.add(certificate("shop.example.com", 60));
        authorityName = "another-authority";
        LoadBalancer other = start();
        pass(Duration.ofSeconds(20));

        assertThat(other.state.certificates().all()).isEmpty();
        assertThat(a.state.members().nonParticipants(now())).containsExactly(other.process.id);
    }

    @Test
    void invalidMessagesAreIgnored() {
        LoadBalancer a = start();
        LoadBalancer b = start();
        pass(Duration.ofSeconds(1));
        for (String text : List.of(
                "acme ",
                "acme []",
                "acme {",
                "acme null",
                "acme {'kind':'certificate','host':'../../etc/passwd','version':1,'text':'AAAA'}",
                "acme {'kind':'certificate','host':'shop.example.com','version':1,'text':'AAAA'}",
                "acme {'kind':'account','host':'','version':1,'text':'AAAA'}",
                "acme {'kind':'ledger','host':'','version':1,'text':'{\\'names\\':{\\'a\\':7},\\'orders\\':\\'x\\'}'}",
                "acme {'kind':'of tomorrow'}",
                "acme-hello 99 0 0 1 {}",
                "acme-challenges 99 0 0 1 {'revision':1,'challenges':[{'type':'http','host':'x','token':'../..','content':''}]}",
                "acme-check 99 0 0 1 {'port':80,'challenge':{'host':'10.0.0.1','token':'a'}}")) {
            a.changed = false;
            String[] topicAndText = text.replace('\'', '"').split(" ", 2);
            fleet.network.send(
                    new SimulatedNetwork.Message(b.process.id, a.process.id, topicAndText[0], topicAndText[1]));
            fleet.run(100);
            assertThat(a.changed).as(text).isFalse();
        }
        assertThat(a.state.certificates().all()).isEmpty();
        assertThat(a.state.challenges().specs()).isEmpty();
    }

    @Test
    void theLeaderIsNotAskedToOrderForAHostThatItsWildcardMayHide() {
        start();
        pass(Duration.ofSeconds(1));
        start().state.setWanted(new WantedCertificates(new TreeSet<>(Set.of("secret.example.com")), new TreeMap<>()));

        pass(Duration.ofMinutes(1));

        assertThat(texts).isNotEmpty().noneMatch(text -> text.contains("secret.example.com"));
    }

    @Test
    void onlyIpAddressesAreReadAndDnsIsNeverAsked() throws Exception {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        List.of("abc.de", "fe.ed.be", "1.2.3.4.5.6.7.8", "fade", "10.0.0.7", "2001:db8::1", "fe80::1%lo", "ab%c:d")
                .forEach(list::add);

        String hello = "{\"authority\":\"ca\",\"key\":\"k\",\"addresses\":" + list + "}";
        assertThat(CertificateSharing.HELLO.requests().decoder().decode(hello).addresses())
                .extracting(InetAddress::getHostAddress)
                .contains("10.0.0.7", "2001:db8:0:0:0:0:0:1")
                .allMatch(address -> address.contains(":") || address.matches("[0-9.]+"));
    }

    private static CompletableFuture<Void> shown(LoadBalancer loadBalancer, SharedChallenge challenge) {
        long revision = loadBalancer.state.challenges().add(challenge);
        loadBalancer.sharing.sendChallenges();
        CompletableFuture<Void> shown = new CompletableFuture<>();
        loadBalancer.state.challenges().await(challenge, revision, shown);
        return shown;
    }
}
