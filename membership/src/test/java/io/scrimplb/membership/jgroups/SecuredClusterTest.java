package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.InMemoryHandshake;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.testing.Part;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clusters with a secret. */
class SecuredClusterTest extends ClusterTest {
    private static final Claims BLOGS = new Claims(List.of("*.example.com"), List.of(new PortRange(443, 443)));

    private final ClusterSecret secret = ClusterSecret.generate();

    @Test
    void membersWithTheSameSecretFormACluster() throws Exception {
        Node lb = loadBalancer("lb", secret, null);

        long started = System.nanoTime();
        Node backend = start(spec(Role.BACKEND, "web-1"), TestCredentials.of(secret));
        awaitMembers(2, lb, backend);
        System.out.println("join with a secret: " + (System.nanoTime() - started) / 1_000_000 + " ms");

        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, backend, announcement(1, "blog"));
        assertThat(lb.membership().stats().refusedConnections()).isZero();
    }

    @Test
    void noteOfAnySizeReachesItsReceiver() throws Exception {
        Node lb = loadBalancer("lb-1", secret, null);
        Node other = start(spec(Role.LOAD_BALANCER, "lb-2"), TestCredentials.of(secret));
        Node backend = start(spec(Role.BACKEND, "web-1"), TestCredentials.of(secret));
        awaitMembers(3, lb, other, backend);
        String large = "x".repeat(64 * 1024);

        lb.membership().send(backend.id(), "acme", "a secret");
        lb.membership().send(other.id(), "acme", large);
        lb.membership().send(other.id(), "acme", "last");

        await().untilAsserted(() ->
                assertThat(other.told().notes).containsExactly("lb-1: acme: " + large, "lb-1: acme: last"));
        assertThat(backend.told().notes).isEmpty();
        assertThat(lb.told().notes).isEmpty();
    }

    @Test
    void idOfAMemberIsDerivedFromItsKey() throws Exception {
        Credentials credentials = TestCredentials.of(secret);
        Node lb = start(spec(Role.LOAD_BALANCER, "lb"), credentials);

        UUID key = credentials.memberId();
        assertThat(UUID.fromString(lb.id()).getLeastSignificantBits()).isEqualTo(key.getLeastSignificantBits());
        assertThat(UUID.fromString(lb.id()).getMostSignificantBits() << 1).isEqualTo(key.getMostSignificantBits() << 1);
    }

    @Test
    @Tag(Part.SLOW)
    void backendWithATokenJoinsWithItsClaimsAndStaysAfterTheTokenExpired() throws Exception {
        Node lb = loadBalancer("lb", secret, null);
        JoinToken token =
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER));
        Credentials credentials = Credentials.of(token);
        Node backend = start(spec(Role.BACKEND, "web-1"), credentials);
        Node trusted = start(spec(Role.BACKEND, "web-2"), TestCredentials.of(secret));
        awaitMembers(3, lb, backend, trusted);

        RemoteMember seen = lb.membership().network().peer(UUID.fromString(backend.id()));
        assertThat(seen).isNotNull();
        assertThat(seen.grant().claims()).isEqualTo(BLOGS);
        assertThat(seen.restricted()).isTrue();
        // Now it uses the certificate that the load balancer signed, which does not expire.
        assertThat(shown(credentials).joinsUntil()).isEmpty();
        assertThat(shown(credentials).claims()).isEqualTo(BLOGS);

        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, backend, announcement(1, "blog"));
        crash(lb);
        awaitMembers(1, backend, trusted);
        seeds.clear();
        Node fresh = loadBalancer("lb", secret, null);
        awaitMembers(3, fresh, backend, trusted);
        awaitAnnounced(fresh, backend, announcement(1, "blog"));
        assertThat(fresh.membership().view().members().get(0).id()).isEqualTo(fresh.id());
    }

    @Test
    void aRevokedBackendSaysSo() throws Exception {
        Credentials own = TestCredentials.of(secret);
        Node lb = start(spec(Role.LOAD_BALANCER, "lb"), own);
        seeds.publish(lb.membership());
        Node older = start(spec(Role.BACKEND, "web-1"), TestCredentials.of(secret));
        awaitMembers(2, lb, older);
        JoinToken token =
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER));
        Node revoked = start(spec(Role.BACKEND, "web-2"), Credentials.of(token));
        awaitMembers(3, lb, older, revoked);

        mayBeLost(revoked);
        own.setRevocationCheck(token.credential().id()::equals);

        awaitMembers(2, lb, older);
        await().untilAsserted(() -> assertThat(revoked.told().troubles).anyMatch(line -> line.contains("was revoked")));
    }

    @Test
    @Tag(Part.SLOW)
    void backendsWithTokensRejoinARestartedLoadBalancer() throws Exception {
        Node lb = loadBalancer("lb", secret, null);
        JoinToken token =
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER));
        Node one = start(spec(Role.BACKEND, "web-1"), Credentials.of(token));
        Node two = start(spec(Role.BACKEND, "web-2"), Credentials.of(token));
        awaitMembers(3, lb, one, two);
        one.membership().announce(announcement(1, "blog"));
        awaitAnnounced(lb, one, announcement(1, "blog"));
        crash(lb);
        awaitMembers(1, one, two);
        seeds.clear();

        long started = System.nanoTime();
        Node fresh = loadBalancer("lb", secret, null);

        awaitMembers(3, fresh, one, two);
        awaitAnnounced(fresh, one, announcement(1, "blog"));
        System.out.println(
                "two with tokens, and their load balancer again: " + (System.nanoTime() - started) / 1_000_000 + " ms");
        assertThat(fresh.membership().view().members().get(0).id()).isEqualTo(fresh.id());
    }

    @Test
    void signedCertificateIsAcceptedAfterTheTokenExpired() throws Exception {
        Node lb = loadBalancer("lb", secret, null);
        Credentials joined = Credentials.of(
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER)));
        Node backend = start(spec(Role.BACKEND, "web-1"), joined);
        awaitMembers(2, lb, backend);
        Credentials late = Credentials.of(
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().minusSeconds(3_600)));

        Node stranger = start(spec(Role.BACKEND, "web-2"), late);

        await().untilAsserted(() -> assertThat(stranger.told().troubles)
                .singleElement()
                .asString()
                .contains("the join-token of this member has expired (since "));
        assertThat(lb.members()).isEqualTo(2);
        assertThat(shown(joined).joinsUntil()).isEmpty();
    }

    @Test
    @Tag(Part.SLOW)
    void secretCanBeChangedOneMemberAfterTheOther() throws Exception {
        ClusterSecret next = ClusterSecret.generate();
        Node lb = loadBalancer("lb-old", secret, null);
        Node old = start(spec(Role.BACKEND, "old"), TestCredentials.of(secret));
        Credentials token = Credentials.of(
                JoinToken.create(secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER)));
        Node limited = start(spec(Role.BACKEND, "limited"), token);
        awaitMembers(3, lb, old, limited);

        Node both = loadBalancer("lb-both", next, secret);
        awaitMembers(4, lb, both, old, limited);
        lb.membership().close();
        awaitMembers(3, both, old, limited);
        Node fresh = start(spec(Role.BACKEND, "fresh"), TestCredentials.of(next));

        // The first and the last member have no common secret, but both trust the load balancer.
        await().until(() -> both.members() == 4);
        fresh.membership().announce(announcement(1, "blog"));
        awaitAnnounced(both, fresh, announcement(1, "blog"));
        old.membership().announce(announcement(2, "shop"));
        awaitAnnounced(both, old, announcement(2, "shop"));
    }

    @Test
    @Tag(Part.SLOW)
    void twoLoadBalancersStartedTogetherWithoutSeedsFormOneCluster() throws Exception {
        startSeparatelyAndMerge();
    }

    @Test
    @Tag(Part.TIMING)
    void twoLoadBalancersMergeSoonAfterTheirSeedsArePublished() throws Exception {
        assertThat(startSeparatelyAndMerge()).isLessThan(Duration.ofSeconds(6));
    }

    /** Returns how long the merge took. */
    private Duration startSeparatelyAndMerge() throws Exception {
        Node one = start(spec(Role.LOAD_BALANCER, "lb-1"), TestCredentials.of(secret));
        Node two = start(spec(Role.LOAD_BALANCER, "lb-2"), TestCredentials.of(secret));
        assertThat(one.members()).isEqualTo(1);
        assertThat(two.members()).isEqualTo(1);

        seeds.publish(one.membership());
        seeds.publish(two.membership());
        long published = System.nanoTime();
        awaitMembers(2, one, two);

        Duration took = Duration.ofNanos(System.nanoTime() - published);
        System.out.println("two load balancers, published to one view: " + took.toMillis() + " ms");
        return took;
    }

    private Node loadBalancer(String name, ClusterSecret current, @Nullable ClusterSecret previous) throws Exception {
        Node node = start(spec(Role.LOAD_BALANCER, name), TestCredentials.of(current, previous));
        seeds.publish(node.membership());
        return node;
    }

    /** What it proves to a load balancer now. */
    private Grant shown(Credentials member) throws TrustException {
        Credentials holder = TestCredentials.of(secret);
        return holder.proofOf(InMemoryHandshake.between(member, holder).server().getSession())
                .grant();
    }
}
