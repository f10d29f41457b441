package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several load balancers exchange certificates. The test sets the clock, and messages can get lost. */
class CertificateSharingTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    @TempDir
    Path directory;

    private final SampleAuthority authority = new SampleAuthority();
    private final SimulatedNetwork network = new SimulatedNetwork().holding();
    private final List<LoadBalancer> loadBalancers = new ArrayList<>();
    private final List<String> texts = new ArrayList<>();
    private SplittableRandom random = new SplittableRandom(1);
    private int lossPercent;
    private Instant now = START;

    @BeforeEach
    void connect() {
        network.lose(message -> random.nextInt(100) < lossPercent);
        network.tap(message -> {
            texts.add(message.text());
            assertThat(texts).as("messages that end at some time").hasSizeLessThan(20_000);
        });
    }

    private final class LoadBalancer {
        final String id;
        final AcmeState state;
        final CertificateSharing sharing;
        final Peers peers = new Peers();
        boolean changed;

        LoadBalancer(String id, String authorityName) {
            this.id = id;
            this.state = new AcmeState(new StateDirectory(directory.resolve(id)), clock());
            Topic<SharingMessage> topic = peers.topic(AcmeService.TOPIC, SharingCodec.of(authorityName));
            this.sharing = new CertificateSharing(
                    state,
                    topic,
                    Set::of,
                    (probe, answer) -> answer.accept(new PreflightCheck.Result(PreflightCheck.Outcome.OURS, "")));
            peers.watch(Runnable::run, sharing::view);
            topic.subscribe(Runnable::run, (from, message) -> changed |= sharing.received(from.id(), message));
        }

        void show() {
            List<ChallengeSpec> specs = state.challenges().specs();
            state.challenges().shown(specs);
        }
    }

    private Clock clock() {
        InstantSource source = () -> now;
        return source.withZone(ZoneOffset.UTC);
    }

    private LoadBalancer loadBalancer(String id) {
        LoadBalancer loadBalancer = new LoadBalancer(id, "authority");
        loadBalancers.add(loadBalancer);
        return loadBalancer;
    }

    /** These load balancers see each other, and no others. */
    private void view(LoadBalancer... members) {
        network.partition(Stream.of(members).map(member -> member.id).toArray(String[]::new));
        Stream.of(members)
                .filter(member -> member.peers.view().isEmpty())
                .forEach(member -> network.join(member.id, member.peers));
    }

    /** Lets this time pass in steps of a tick, and delivers all messages. */
    private void pass(Duration time) {
        for (Instant end = now.plus(time); now.isBefore(end); now = now.plusMillis(250)) {
            loadBalancers.forEach(loadBalancer -> loadBalancer.sharing.tick());
            network.deliver();
        }
    }

    private IssuedCertificate certificate(String host, int days) {
        return authority.issue(host, START.minus(Duration.ofDays(1)), START.plus(Duration.ofDays(days)));
    }

    @Test
    void aNewLoadBalancerGetsAllCertificatesTheAccountAndTheLedger() throws Exception {
        LoadBalancer old = loadBalancer("old");
        for (int i = 0; i < 20; i++) {
            old.state.add(certificate("h" + i + ".example.com", 60));
        }
        old.state.add(new AcmeAccount(URI.create("https://authority.example/1").toURL(), JdkCrypto.generate(), START));
        old.state.ledger().failed("h1.example.com", OrderFailure.authority("no"), now, 0);
        view(old);
        pass(Duration.ofSeconds(1));

        LoadBalancer fresh = loadBalancer("fresh");
        view(old, fresh);
        assertThat(fresh.state.members().awaited(now)).isNotEmpty();
        pass(Duration.ofSeconds(1));

        assertThat(fresh.state.members().awaited(now)).isEmpty();
        assertThat(fresh.state.certificates().all())
                .hasSize(20)
                .containsAll(old.state.certificates().all());
        assertThat(fresh.state.account().orElseThrow().shortName())
                .isEqualTo(old.state.account().orElseThrow().shortName());
        assertThat(fresh.state.ledger().contents().hosts())
                .isEqualTo(old.state.ledger().contents().hosts());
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
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        AcmeAccount dead =
                new AcmeAccount(URI.create("https://authority.example/1").toURL(), JdkCrypto.generate(), START);
        a.state.add(dead);
        view(a, b);
        pass(Duration.ofSeconds(1));
        assertThat(b.state.account()).isPresent();

        a.state.loseAccount(dead);
        a.sharing.sendLostAccounts();
        AcmeAccount created = new AcmeAccount(
                URI.create("https://authority.example/2").toURL(), JdkCrypto.generate(), START.plusSeconds(60));
        a.state.add(created);
        a.sharing.send(created);
        LoadBalancer late = loadBalancer("late");
        late.state.add(dead);
        view(a, b, late);
        pass(Duration.ofMinutes(2));

        for (LoadBalancer loadBalancer : loadBalancers) {
            assertThat(loadBalancer.state.account().map(AcmeAccount::shortName))
                    .as(loadBalancer.id)
                    .contains(created.shortName());
        }
    }

    @Test
    @Tag(Part.SCENARIOS)
    void ignoredCertificatesAreNotRequestedWithoutPause() {
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        // More certificates than fit into one answer, for hosts that the other one ignores.
        for (int i = 0; i < 20; i++) {
            a.state.add(certificate("h" + i + ".localhost", 60));
        }
        view(a, b);

        pass(Duration.ofMinutes(5));

        assertThat(b.state.certificates().all()).isEmpty();
        assertThat(texts.stream().filter(text -> text.contains("\"hello\""))).hasSizeLessThan(60);
    }

    @Test
    void theLongestGreetingFitsIntoAMessage() throws Exception {
        Set<String> have = new LinkedHashSet<>();
        for (int i = 0; i < SharingMessage.Hello.MAX_HAVE; i++) {
            have.add(String.format("%011d", i));
        }
        Set<InetAddress> addresses = new HashSet<>();
        for (int i = 0; i < SharingMessage.Hello.MAX_ADDRESSES; i++) {
            addresses.add(InetAddress.getByName("2001:db8:ffff:ffff:ffff:ffff:ffff:ff" + (10 + i)));
        }
        SharingMessage hello = new SharingMessage.Hello(true, new SealedBox().publicKey(), have, addresses);
        Codec<SharingMessage> codec = SharingCodec.of(
                "an-authority-with-a-long-name.certificates.a-division-of.a-large-organisation.example.com-0a1b2c3d");

        String text = codec.encoder().apply(hello);

        assertThat(text.length()).isLessThanOrEqualTo(WireLimits.MESSAGE_CHARS);
        assertThat(codec.decoder().decode(text)).isEqualTo(hello);
    }

    @Test
    void messagesContainNoReadableKey() throws Exception {
        LoadBalancer old = loadBalancer("old");
        IssuedCertificate certificate = certificate("shop.example.com", 60);
        old.state.add(certificate);
        LoadBalancer fresh = loadBalancer("fresh");
        view(old, fresh);
        pass(Duration.ofSeconds(2));

        String key = Base64.getEncoder().encodeToString(certificate.key().getEncoded());
        assertThat(fresh.state.certificates().all()).hasSize(1);
        assertThat(texts).isNotEmpty().noneMatch(text -> text.contains(key) || text.contains("PRIVATE"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void allAgreeAfterAPartitionEvenIfMessagesAreLost(long seed) {
        random = new SplittableRandom(seed);
        lossPercent = 40;
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        LoadBalancer c = loadBalancer("c");
        LoadBalancer d = loadBalancer("d");
        view(a, b);
        view(c, d);
        pass(Duration.ofSeconds(5));
        // Both sides order certificates for the same hosts.
        for (int i = 0; i < 5; i++) {
            IssuedCertificate left = certificate("h" + i + ".example.com", 60 + random.nextInt(3));
            IssuedCertificate right = certificate("h" + i + ".example.com", 60 + random.nextInt(3));
            a.state.add(left);
            a.sharing.send(left);
            c.state.add(right);
            c.sharing.send(right);
        }
        pass(Duration.ofSeconds(5));
        view(a, b, c, d);

        pass(Duration.ofMinutes(4));

        for (LoadBalancer loadBalancer : loadBalancers) {
            assertThat(loadBalancer.state.certificates().all())
                    .as("seed %s, %s", seed, loadBalancer.id)
                    .containsExactlyElementsOf(a.state.certificates().all());
            assertThat(loadBalancer.state.members().awaited(now)).isEmpty();
        }
    }

    @Test
    void aChallengeIsReadyWhenAllLoadBalancersAnswerIt() {
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        LoadBalancer c = loadBalancer("c");
        view(a, b, c);
        pass(Duration.ofSeconds(1));
        SharedChallenge challenge = new SharedChallenge.Http("shop.example.com", "token", "token.thumbprint");

        CompletableFuture<Void> shown = shown(a, challenge);
        a.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        b.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        assertThat(a.state.challenges().missing(challenge, Long.MAX_VALUE))
                .contains("b")
                .contains("c");
        c.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isCompleted();
        assertThat(c.state.challenges().isShown(challenge)).isTrue();
    }

    @Test
    void aLoadBalancerThatLeftIsNotWaitedForAndItsChallengesStayWhileTheAuthorityMayLook() {
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        view(a, b);
        pass(Duration.ofSeconds(1));
        SharedChallenge challenge = new SharedChallenge.Http("shop.example.com", "token", "token.thumbprint");
        CompletableFuture<Void> shown = shown(a, challenge);
        a.show();
        pass(Duration.ofSeconds(1));
        assertThat(shown).isNotDone();
        assertThat(b.state.challenges().specs()).hasSize(1);

        view(a);
        view(b);
        pass(Duration.ofSeconds(1));

        assertThat(shown).isCompleted();
        assertThat(b.state.challenges().specs()).containsExactly(challenge.spec(now));

        SharedChallenge next = new SharedChallenge.Http("shop.example.com", "next", "next.thumbprint");
        b.state.challenges().add(next);
        assertThat(b.state.challenges().specs()).containsExactly(next.spec(now));
        b.state.challenges().remove(next);

        pass(DomainValidation.LONGEST);
        assertThat(b.state.challenges().specs()).isEmpty();
    }

    @Test
    void nothingIsSharedBetweenDifferentAuthorities() {
        LoadBalancer a = loadBalancer("a");
        a.state.add(certificate("shop.example.com", 60));
        LoadBalancer other = new LoadBalancer("other", "another-authority");
        loadBalancers.add(other);
        view(a, other);
        pass(Duration.ofSeconds(20));

        assertThat(other.state.certificates().all()).isEmpty();
        assertThat(a.state.members().nonParticipants(now)).containsExactly("other");
    }

    @Test
    void invalidMessagesAreIgnored() {
        LoadBalancer a = loadBalancer("a");
        LoadBalancer b = loadBalancer("b");
        view(a, b);
        pass(Duration.ofSeconds(1));
        String prefix = "{'authority':'authority','message':{'type':";
        for (String text : List.of(
                "",
                "[]",
                "{",
                "null",
                prefix + "'hello'}}",
                prefix + "'certificate','host':'../../etc/passwd','sealed':'AAAA'}}",
                prefix + "'certificate','host':'shop.example.com','sealed':'AAAA'}}",
                prefix + "'account','sealed':'AAAA'}}",
                prefix + "'ledger','part':{'names':{'a':7},'orders':'x'}}}",
                prefix
                        + "'challenges','revision':1,'challenges':[{'type':'http','host':'x','token':'../..','content':''}]}}",
                prefix + "'check-request','id':1,'port':80,'challenge':{'host':'10.0.0.1','token':'a'}}}",
                prefix + "'check-result','id':1,'result':{'outcome':'x','detail':''}}}",
                prefix + "'of tomorrow'}}")) {
            a.changed = false;
            network.send(new SimulatedNetwork.Message("b", "a", AcmeService.TOPIC, text.replace('\'', '"')));
            network.deliver();
            assertThat(a.changed).as(text).isFalse();
        }
        assertThat(a.state.certificates().all()).isEmpty();
        assertThat(a.state.challenges().specs()).isEmpty();
    }

    @Test
    void onlyIpAddressesAreReadAndDnsIsNeverAsked() throws Exception {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        List.of("abc.de", "fe.ed.be", "1.2.3.4.5.6.7.8", "fade", "10.0.0.7", "2001:db8::1", "fe80::1%lo", "ab%c:d")
                .forEach(list::add);

        String hello =
                "{\"authority\":\"ca\",\"message\":{\"type\":\"hello\",\"key\":\"k\",\"short-names\":\"\",\"addresses\":"
                        + list + "}}";

        assertThat(((SharingMessage.Hello) SharingCodec.of("ca").decoder().decode(hello)).addresses())
                .extracting(InetAddress::getHostAddress)
                .contains("10.0.0.7", "2001:db8:0:0:0:0:0:1")
                .allMatch(address -> address.contains(":") || address.matches("[0-9.]+"));
    }

    @Test
    void messagesAreReadAsTheyWereWritten() throws Exception {
        Codec<SharingMessage> codec = SharingCodec.of("authority");
        OrderLedger ledger = new OrderLedger();
        ledger.failed("shop.example.com", OrderFailure.authority("no"), START, 0);
        for (SharingMessage message : List.of(
                new SharingMessage.Hello(
                        true,
                        "key",
                        Set.of(certificate("a.example.com", 1).shortName()),
                        Set.of(InetAddress.getByName("2001:db8::1"))),
                new SharingMessage.EndOfAnswer(true),
                new SharingMessage.Certificate("shop.example.com", "sealed"),
                new SharingMessage.Account("sealed"),
                new SharingMessage.Ledger(new OrderLedger.Part(
                        OrderLedger.AllHosts.NONE.lost("abc"),
                        List.of(START),
                        ledger.contents().hosts())),
                new SharingMessage.Challenges(
                        9,
                        List.of(
                                new SharedChallenge.Http("a.example.com", "t", "t.x"),
                                SharedChallenge.Alpn.of("a.example.com", new byte[SharedChallenge.Alpn.DIGEST_BYTES]))),
                new SharingMessage.ChallengesShown(9),
                new SharingMessage.CheckRequest(3, 80, new SharedChallenge.Http("a.example.com", "t", "t.x")),
                new SharingMessage.CheckResult(
                        3, new PreflightCheck.Result(PreflightCheck.Outcome.NOBODY, "timeout")))) {
            assertThat(codec.decoder().decode(codec.encoder().apply(message))).isEqualTo(message);
        }
    }

    private static CompletableFuture<Void> shown(LoadBalancer loadBalancer, SharedChallenge challenge) {
        long revision = loadBalancer.state.challenges().add(challenge);
        loadBalancer.sharing.sendChallenges();
        CompletableFuture<Void> shown = new CompletableFuture<>();
        loadBalancer.state.challenges().await(challenge, revision, shown);
        return shown;
    }
}
