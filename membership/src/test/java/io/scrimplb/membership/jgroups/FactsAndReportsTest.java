package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.TestCredentials;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What load balancers learn about a backend from its connection, and what they tell each other. */
class FactsAndReportsTest extends ClusterTest {
    private static final Claims LIMITS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));

    private final ClusterSecret secret = ClusterSecret.generate();

    private Credentials token() {
        return Credentials.of(
                JoinToken.create(secret, Role.BACKEND, LIMITS, Instant.now().plus(NEVER)));
    }

    private Node loadBalancer(String name, boolean secured) throws Exception {
        Node node = start(spec(Role.LOAD_BALANCER, name), secured ? TestCredentials.of(secret) : null);
        seeds.publish(node.membership());
        return node;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void addressIsTakenFromTheConnectionNotFromTheMessage(boolean secured) throws Exception {
        Node lb = loadBalancer("lb", secured);
        InetAddress lie = InetAddress.getByName("10.255.255.1");
        InetAddress loopback = InetAddress.getLoopbackAddress();

        Node liar = start(
                new MembershipSpec("test", Role.BACKEND, "liar", loopback, 0, 0, lie, 0), secured ? token() : null);
        liar.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, liar, announcement(1, "blog"));

        assertThat(lb.membership()
                        .view()
                        .member(liar.id())
                        .orElseThrow()
                        .address()
                        .getAddress())
                .isEqualTo(lie);
        MemberFacts facts = lb.told().facts.get(liar.id());
        // A relay on this host could have brought a token's holder from anywhere.
        assertThat(facts.address()).isEqualTo(secured ? Optional.empty() : Optional.of(loopback));
        assertThat(facts.claims()).isEqualTo(secured ? LIMITS : Claims.UNLIMITED);
        assertThat(CredentialRef.isId(facts.credential().id())).isEqualTo(secured);
    }

    @Test
    void reportsReachOnlyTheirBackend() throws Exception {
        Node lb = loadBalancer("lb", true);
        Node web = start(spec(Role.BACKEND, "web"), token());
        Node other = start(spec(Role.BACKEND, "other"), token());
        awaitMembers(3, lb, web, other);
        announceAfterAllAnswers(lb, web, announcement(1, "blog"));

        lb.membership().report(web.id(), List.of("application blog: its domain is another's"));
        // A report is repeated about once a minute.
        await().untilAsserted(() -> assertThat(web.told().reports.stream().distinct())
                .containsExactly("lb: [application blog: its domain is another's]"));
        lb.membership().report(web.id(), List.of());

        await().untilAsserted(() ->
                assertThat(web.told().reports.stream().distinct()).hasSize(2).endsWith("lb: []"));
        assertThat(other.told().reports).isEmpty();
    }

    @Test
    void loadBalancersHearHowABackendIsDoingAndAnswerIt() throws Exception {
        Node first = loadBalancer("first", true);
        Node second = loadBalancer("second", true);
        Node web = start(spec(Role.BACKEND, "web"), token());
        awaitMembers(3, first, second, web);
        BackendCondition draining = new BackendCondition(
                Optional.of(new DrainRequest(7, false, Set.of("blog"), Map.of())),
                Set.of("shop"),
                Optional.of(new HostLoad(0.5, 2, 1_000, 4_000, Optional.empty())));

        web.membership().announce(announcement(1, "blog", "shop"));
        web.membership().reportCondition(draining);
        for (Node lb : List.of(first, second)) {
            await().untilAsserted(() -> assertThat(lb.told().conditions).containsEntry(web.id(), draining));
            DrainProgress progress = new DrainProgress(7, Map.of("blog", 3), Set.of(), List.of(), Map.of());
            lb.membership().reportProgress(web.id(), progress);
            await().untilAsserted(() -> assertThat(web.told().progress).containsEntry(lb.id(), progress));
        }
    }
}
