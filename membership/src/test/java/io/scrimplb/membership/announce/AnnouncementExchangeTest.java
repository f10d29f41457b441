package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.announce.AnnouncementExchange.Sender;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What a load balancer accepts from whom, depending on the certificate of the sender's connection. */
class AnnouncementExchangeTest {
    private static final Member LB = member("00000000-0000-0000-0000-000000000001", "lb", Role.LOAD_BALANCER);
    private static final Member OTHER = member("00000000-0000-0000-0000-000000000002", "other", Role.LOAD_BALANCER);
    private static final Member WEB = member("00000000-0000-0000-0000-000000000003", "web", Role.BACKEND);
    private static final Member WEB2 = member("00000000-0000-0000-0000-000000000004", "web2", Role.BACKEND);
    private static final Claims LIMITS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));
    private static final Grant TOKEN = new Grant(Optional.of(Role.BACKEND), LIMITS, Optional.of(Instant.EPOCH));

    private final WireCodec codec = new WireCodec();
    private final List<String> told = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private final List<String> troubles = new ArrayList<>();
    private final List<byte[]> sent = new ArrayList<>();

    @Test
    void announcementComesWithTheClaimsOfTheSendersCertificate() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        exchange.received(from(WEB, TOKEN), offer(1), 0);

        assertThat(told).containsExactly("web 1 " + LIMITS);
    }

    /** A load balancer would take an empty announcement for the end of the applications of the previous process. */
    @Test
    void backendSaysNothingAboutItsApplicationsUntilItKnowsThem() {
        AnnouncementExchange exchange = in(WEB, WEB);

        exchange.viewChanged(new ClusterView(WEB, List.of(LB, WEB), Set.of()), false, 10);
        exchange.received(from(LB, Grant.FULL), codec.encode(new WireMessage.Query(WireMessage.NOTHING_KNOWN)), 20);
        assertThat(sent).isEmpty();

        exchange.announce(announcement(1));
        assertThat(sent).containsExactly(offer(1));
    }

    @Test
    void memberWithTheSecretHasNoLimits() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        exchange.received(from(WEB, Grant.FULL), offer(1), 0);

        assertThat(told).containsExactly("web 1 " + Claims.UNLIMITED);
    }

    @Test
    void memberWithABackendsTokenCannotPretendToBeALoadBalancer() {
        AnnouncementExchange exchange = in(LB, LB, OTHER, WEB);

        exchange.received(from(OTHER, TOKEN), knowledge(WEB, 7, Claims.UNLIMITED), 0);
        exchange.received(from(OTHER, TOKEN), codec.encode(new WireMessage.Query(1)), 0);
        exchange.received(from(OTHER, TOKEN), new byte[] {1}, 0);

        assertThat(told).isEmpty();
        assertThat(exchange.hostileMessages()).isEqualTo(3);
        assertThat(troubles)
                .singleElement()
                .asString()
                .contains("load balancer other at 10.0.0.1:9999")
                .endsWith("its join token is for a backend, but the sender is a load balancer");
    }

    @Test
    void messagesOfTheWrongRoleAreCountedAndLoggedOnce() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        exchange.received(from(WEB, TOKEN), knowledge(WEB, 7, Claims.UNLIMITED), 0);
        exchange.received(from(WEB, TOKEN), codec.encode(new WireMessage.Query(1)), 0);

        assertThat(told).isEmpty();
        assertThat(sent).isEmpty();
        assertThat(exchange.hostileMessages()).isEqualTo(2);
        assertThat(troubles).singleElement().asString().contains("backend web");
    }

    @Test
    void noteIsSentOnlyToItsReceiver() {
        AnnouncementExchange exchange = in(LB, LB, OTHER, WEB);

        exchange.send(WEB.id(), "acme", "for load balancers");
        exchange.send(LB.id(), "acme", "to itself");
        exchange.send("nobody", "acme", "to nobody");
        assertThat(sent).isEmpty();

        exchange.send(OTHER.id(), "acme", "hello");
        assertThat(sent).containsExactly(codec.encode(new WireMessage.PeerMessage("acme", "hello")));
    }

    @Test
    void noteIsAcceptedOnlyFromALoadBalancer() {
        byte[] note = codec.encode(new WireMessage.PeerMessage("acme", "hello"));
        AnnouncementExchange exchange = in(LB, LB, OTHER, WEB);

        exchange.received(from(OTHER, Grant.FULL), note, 0);
        exchange.received(from(OTHER, TOKEN), note, 0);
        exchange.received(from(WEB, Grant.FULL), note, 0);
        in(WEB, LB, OTHER, WEB).received(from(OTHER, Grant.FULL), note, 0);

        assertThat(told).containsExactly("other: acme hello");
        assertThat(exchange.hostileMessages()).isEqualTo(2);
    }

    @Test
    void newLoadBalancerGetsTheClaimsWithTheAnnouncement() {
        AnnouncementExchange first = in(LB, LB, WEB);
        first.received(from(WEB, TOKEN), offer(3), 0);
        first.viewChanged(new ClusterView(LB, List.of(LB, WEB, OTHER), Set.of()), false, 10);
        byte[] knowledge = sent.get(0);
        told.clear();

        AnnouncementExchange second = in(OTHER, LB, WEB, OTHER);
        second.received(from(LB, Grant.FULL), knowledge, 20);

        assertThat(told).containsExactly("web 3 " + LIMITS);
    }

    @Test
    void ownConnectionTakesPrecedenceOverReportsOfOthers() {
        AnnouncementExchange exchange = in(LB, LB, OTHER, WEB);

        exchange.received(from(OTHER, Grant.FULL), knowledge(WEB, 3, Claims.UNLIMITED), 0);
        exchange.received(from(WEB, TOKEN), codec.encode(new WireMessage.Unchanged(3)), 10);
        exchange.received(from(OTHER, Grant.FULL), knowledge(WEB, 4, Claims.UNLIMITED), 20);

        assertThat(told).containsExactly("web 3 " + Claims.UNLIMITED, "web 3 " + LIMITS);
    }

    @Test
    void addressIsTakenFromTheConnectionNotFromTheMessage() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        exchange.received(from(WEB, TOKEN, "::ffff:10.9.9.9"), offer(1), 0);

        assertThat(WEB.address().getHostString()).isEqualTo("10.0.0.1");
        assertThat(addresses).containsExactly("10.9.9.9");
    }

    @Test
    void eventIsRepeatedWhenTheMemberReconnectsFromAnotherAddress() {
        AnnouncementExchange exchange = in(LB, LB, WEB);
        exchange.received(from(WEB, TOKEN, "10.0.0.7"), offer(1), 0);

        exchange.connected(from(WEB, TOKEN, "10.0.0.7"), 5);
        exchange.connected(from(WEB, TOKEN, "10.0.0.9"), 5);
        exchange.received(from(WEB, TOKEN, "10.0.0.9"), codec.encode(new WireMessage.Unchanged(1)), 10);

        assertThat(addresses).containsExactly("10.0.0.7", "10.0.0.9");
    }

    @Test
    void addressReportedByAnotherLoadBalancerIsUsedUntilTheBackendConnects() {
        AnnouncementExchange first = in(LB, LB, WEB);
        first.received(from(WEB, TOKEN, "10.0.0.7"), offer(3), 0);
        first.viewChanged(new ClusterView(LB, List.of(LB, WEB, OTHER), Set.of()), false, 10);
        byte[] knowledge = sent.get(0);
        addresses.clear();

        AnnouncementExchange second = in(OTHER, LB, WEB, OTHER);
        second.received(from(LB, Grant.FULL), knowledge, 20);
        second.connected(from(WEB, TOKEN, "10.0.0.9"), 5);
        second.received(from(LB, Grant.FULL), knowledge(WEB, 4, LIMITS), 30);

        assertThat(addresses).containsExactly("10.0.0.7", "10.0.0.9", "10.0.0.9");
    }

    @Test
    void problemsAreReportedToTheBackendAndRepeatedWhenItAnnounces() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        exchange.report(WEB.id(), List.of("no"), 0);
        exchange.report(LB.id(), List.of("not for itself"), 0);
        exchange.runDue(0);
        assertThat(reports()).containsExactly(List.of("no"));

        exchange.report(WEB.id(), List.of("no"), 5_000);
        exchange.runDue(5_000);
        assertThat(reports()).as("nothing new").hasSize(1);

        exchange.received(from(WEB, TOKEN), offer(1), 5_000);
        assertThat(exchange.nextDue()).hasValue(6_000);
        exchange.runDue(6_000);
        assertThat(reports()).as("it may have been lost").containsExactly(List.of("no"), List.of("no"));

        exchange.report(WEB.id(), List.of(), 9_000);
        exchange.runDue(9_000);
        assertThat(reports()).endsWith(List.of());
    }

    @Test
    void backendGetsAtMostOneReportPerSecond() {
        AnnouncementExchange exchange = in(LB, LB, WEB);

        for (int now = 0; now < 10_000; now++) {
            exchange.report(WEB.id(), List.of("problem " + now), now);
            exchange.runDue(now);
        }

        assertThat(reports()).hasSize(10);
    }

    @Test
    void reportIsAcceptedOnlyFromALoadBalancer() {
        byte[] report = codec.encode(new WireMessage.Report(List.of("no")));
        AnnouncementExchange backend = in(WEB, LB, WEB, WEB2);

        backend.received(from(LB, Grant.FULL), report, 0);
        backend.received(from(LB, TOKEN), report, 0);
        backend.received(from(WEB2, Grant.FULL), report, 0);
        assertThat(told).containsExactly("lb: [no]");
        assertThat(backend.hostileMessages()).isEqualTo(2);

        AnnouncementExchange loadBalancer = in(LB, LB, OTHER, WEB);
        loadBalancer.received(from(OTHER, Grant.FULL), report, 0);
        loadBalancer.received(from(WEB, Grant.FULL), report, 0);
        assertThat(told).containsExactly("lb: [no]", "other: [no]");
        assertThat(loadBalancer.hostileMessages()).isEqualTo(1);
    }

    private List<List<String>> reports() {
        return sent.stream()
                .map(bytes -> codec.decode(bytes, 0, bytes.length))
                .map(decoded -> ((DecodedMessage.Understood) decoded).message())
                .filter(WireMessage.Report.class::isInstance)
                .map(message -> ((WireMessage.Report) message).problems())
                .toList();
    }

    private AnnouncementExchange in(Member self, Member... members) {
        MembershipEvents events = new MembershipEvents() {
            @Override
            public void viewChanged(ClusterView view) {}

            @Override
            public void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {
                told.add(member.name() + " " + announcement.revision() + " " + facts.claims());
                addresses.add(facts.address().map(InetAddress::getHostAddress).orElse("unknown"));
            }

            @Override
            public void received(Member from, String topic, String content) {
                told.add(from.name() + ": " + topic + " " + content);
            }

            @Override
            public void reported(Member loadBalancer, List<String> problems) {
                told.add(loadBalancer.name() + ": " + problems);
            }

            @Override
            public void problemFound(ClusterProblem problem) {
                troubles.add(problem.toString());
            }
        };
        AnnouncementExchange exchange =
                new AnnouncementExchange(self, events, (to, message) -> sent.add(message), new Random(7));
        exchange.viewChanged(new ClusterView(self, List.of(members), Set.of()), false, 0);
        sent.clear();
        return exchange;
    }

    private byte[] offer(long revision) {
        return codec.encode(new WireMessage.Announce(announcement(revision)));
    }

    private byte[] knowledge(Member about, long revision, Claims claims) {
        return codec.encode(new WireMessage.RelayedAnnouncement(
                about.id(), announcement(revision), new MemberFacts(claims, Optional.of(address("10.0.0.8")))));
    }

    private static Sender from(Member member, Grant grant) {
        return from(member, grant, "10.0.0.7");
    }

    private static Sender from(Member member, Grant grant, String address) {
        return new Sender(member.id(), grant, Optional.of(address(address)), CredentialRef.NONE);
    }

    private static InetAddress address(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }

    private static MemberDocument announcement(long revision) {
        return new MemberDocument(revision, "blog");
    }

    private static Member member(String id, String name, Role role) {
        return new Member(id, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
