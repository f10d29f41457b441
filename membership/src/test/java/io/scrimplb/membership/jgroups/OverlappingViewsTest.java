package io.scrimplb.membership.jgroups;

import static io.scrimplb.testing.Patience.NEVER;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.ProtocolVersions;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.jgroups.Address;
import org.jgroups.MergeView;
import org.jgroups.View;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.util.MutableDigest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A merge that runs while members join, or that some answer too late, leaves members with views that overlap. The
 * network is whole then and everybody answers, so nobody is removed. These tests install such views directly.
 */
@Tag(Part.TIMING)
class OverlappingViewsTest extends ClusterTest {
    private static final Claims BLOGS = new Claims(List.of("*.example.com"), List.of(new PortRange(443, 443)));
    private static final int ROUNDS = Integer.getInteger("scrimp.views.rounds", 2);
    private static final long SEED = Long.getLong("scrimp.views.seed", 1);
    /** Between the ids of installed views, so that no merge in between takes one of them. */
    private static final int GAP = 10;

    private final ClusterSecret secret = ClusterSecret.generate();

    private enum Proof {
        SECRET,
        JOIN_TOKEN
    }

    @ParameterizedTest
    @EnumSource
    void backendThatWasLeftOutFindsACoordinatorThatIsNoSeed(Proof proof) throws Exception {
        Node seed = seed();
        Node backend = backend("web-1", proof);
        awaitOneView(seed, backend);
        Node coordinator = unknownLoadBalancer();

        install(viewOf(number(seed) + 1, coordinator, seed), coordinator, seed);

        awaitOneView(seed, coordinator, backend);
        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(coordinator, backend, announcement(1, "blog"));
    }

    @Test
    void backendWithAJoinTokenThatWasLeftOutComesBackToItsCoordinator() throws Exception {
        Node seed = seed();
        Node backend = backend("web-1", Proof.JOIN_TOKEN);
        backend.membership().announce(announcement(1, "blog"));
        awaitAnnounced(seed, backend, announcement(1, "blog"));

        install(viewOf(number(seed) + 1, seed), seed);

        awaitOneView(seed, backend);
        awaitAnnounced(seed, backend, announcement(1, "blog"));
    }

    @ParameterizedTest
    @CsvSource({"SECRET, true", "JOIN_TOKEN, true", "JOIN_TOKEN, false"})
    void backendThatStillFollowsALoadBalancerThatIsGoneComesBack(Proof proof, boolean atTheSameAddress)
            throws Exception {
        Node seed = seed();
        Node other = backend("web-1", proof);
        Node left = backend("web-2", proof);
        awaitOneView(seed, other, left);
        InetSocketAddress at = seed.membership().view().self().address();
        Address gone = MemberAddress.create(
                UUID.randomUUID(),
                Role.LOAD_BALANCER,
                "gone",
                atTheSameAddress ? at : new InetSocketAddress(at.getAddress(), RefusingAddress.portForLater()));
        long before = number(seed);

        install(viewOf(before + GAP, seed, other), seed, other);
        views(left).installView(View.create(gone, before + 2 * GAP, gone, address(other), address(left)));

        awaitOneView(seed, other, left);
        left.membership().announce(announcement(1, "blog"));
        awaitAnnounced(seed, left, announcement(1, "blog"));
    }

    @Test
    void differentViewsWithOneIdMerge() throws Exception {
        Node coordinator = seed();
        Node backend = backend("web-1", Proof.SECRET);
        awaitOneView(coordinator, backend);
        Node other = unknownLoadBalancer();

        // The coordinator used the id for a join, and the leader of the merge for the merged view.
        install(viewOf(number(coordinator), coordinator, other), other);

        awaitOneView(coordinator, other, backend);
    }

    @Test
    void loadBalancersThatFollowEachOtherDoNotWaitForABackend() throws Exception {
        Node seed = seed();
        Node second = start(spec(Role.LOAD_BALANCER, "lb-2"), TestCredentials.of(secret));
        Node backend = backend("web-1", Proof.JOIN_TOKEN);
        awaitOneView(seed, second, backend);
        long before = number(seed);

        install(viewOf(before + GAP, backend), backend);
        install(viewOf(before + 2 * GAP, second, seed), seed);
        install(viewOf(before + 3 * GAP, seed, second), second);

        awaitOneView(seed, second, backend);
    }

    @Test
    void coordinatorThatGetsAMergedViewTwiceGoesOnMerging() throws Exception {
        Node seed = seed();
        Node second = start(spec(Role.LOAD_BALANCER, "lb-2"), TestCredentials.of(secret));
        awaitOneView(seed, second);
        List<Node> sorted = Stream.of(seed, second)
                .sorted(Comparator.comparing(OverlappingViewsTest::address))
                .toList();
        Node leader = sorted.get(0);
        Node other = sorted.get(1);
        Merged merged = viewOf(number(seed) + 1, leader, other);
        install(merged, leader, other);
        views(leader).castViewChangeAndSendJoinRsps(merged.view(), merged.digest(), List.of(), null, null);

        install(viewOf(number(seed) + 1, other, leader), other);

        awaitOneView(seed, second);
    }

    @Test
    void backendWithAJoinTokenWhoseViewIdIsFarAheadComesBack() throws Exception {
        Node seed = seed();
        Node backend = backend("web-1", Proof.JOIN_TOKEN);
        awaitOneView(seed, backend);

        install(viewOf(150_000, backend), backend);

        awaitOneView(seed, backend);
    }

    @Test
    void backendThatMissedTheMergedViewGetsAnother() throws Exception {
        Node seed = seed();
        Node one = backend("web-1", Proof.JOIN_TOKEN);
        Node two = backend("web-2", Proof.JOIN_TOKEN);
        awaitOneView(seed, one, two);
        long before = number(seed);

        install(viewOf(before + GAP, one, two), one, two);
        install(viewOf(before + 2 * GAP, seed, one, two), seed, one);

        awaitOneView(seed, one, two);
    }

    @Test
    void manyThatWereLeftOutNeedNoMergeEach() throws Exception {
        Node seed = seed();
        List<Node> nodes = new ArrayList<>(List.of(seed));
        for (int i = 0; i < 12; i++) {
            nodes.add(backend("web-" + i, Proof.JOIN_TOKEN));
        }
        Node[] all = nodes.toArray(Node[]::new);
        awaitOneView(all);

        withoutAStall(() -> {
            long without = number(seed) + GAP;
            install(viewOf(without, seed), seed);

            awaitOneView(all);
            assertThat(number(seed) - without).isLessThanOrEqualTo(6);
        });
    }

    @Test
    void followersOfALoadBalancerAcceptAMergedViewThatIsFarAhead() throws Exception {
        Node seed = seed();
        Node backend = backend("web-1", Proof.SECRET);
        awaitOneView(seed, backend);
        Node other = unknownLoadBalancer();
        install(viewOf(2_000_000, other), other);

        seeds.publish(other.membership());

        awaitOneView(seed, other, backend);
    }

    /** A machine that stalls for seconds causes views and merges of its own, so one clean attempt is enough. */
    private static void withoutAStall(ThrowingRunnable attempt) {
        await().atMost(LIMIT.multipliedBy(2)).pollInSameThread().untilAsserted(attempt);
    }

    /** {@code -Dscrimp.views.rounds=N} and {@code -Dscrimp.views.seed=N} try more. */
    @Test
    void anyViewsBecomeOne() throws Exception {
        Node[] all = {
            seed(),
            start(spec(Role.LOAD_BALANCER, "lb-2"), TestCredentials.of(secret)),
            start(spec(Role.LOAD_BALANCER, "lb-3"), TestCredentials.of(secret)),
            backend("web-1", Proof.SECRET),
            backend("web-2", Proof.SECRET),
            backend("web-3", Proof.JOIN_TOKEN),
            backend("web-4", Proof.JOIN_TOKEN)
        };
        awaitOneView(all);
        Random random = new Random(SEED);
        for (int round = 0; round < ROUNDS; round++) {
            long before = number(all[0]);
            for (int step = GAP; step <= 3 * GAP; step += GAP) {
                List<Node> members = some(List.of(all), random);
                members.sort(Comparator.comparing(
                        node -> node.membership().view().self().role() != Role.LOAD_BALANCER));
                install(
                        viewOf(before + step, members.toArray(Node[]::new)),
                        some(members, random).toArray(Node[]::new));
            }
            long begun = System.nanoTime();
            awaitOneView(all);
            System.out.println("overlapping views to one: " + (System.nanoTime() - begun) / 1_000_000 + " ms");
        }
    }

    private static List<Node> some(List<Node> nodes, Random random) {
        List<Node> shuffled = new ArrayList<>(nodes);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, 1 + random.nextInt(nodes.size()));
    }

    private Node seed() throws Exception {
        Node node = start(spec(Role.LOAD_BALANCER, "seed"), TestCredentials.of(secret));
        seeds.publish(node.membership());
        return node;
    }

    /** It founds a cluster of its own, since it has no seeds and is none. */
    private Node unknownLoadBalancer() throws Exception {
        return start(
                spec(Role.LOAD_BALANCER, "other"), TestCredentials.of(secret), ProtocolVersions.OWN, new TestSeeds());
    }

    private Node backend(String name, Proof proof) throws Exception {
        return start(
                spec(Role.BACKEND, name),
                proof == Proof.SECRET
                        ? TestCredentials.of(secret)
                        : Credentials.of(JoinToken.create(
                                secret, Role.BACKEND, BLOGS, Instant.now().plus(NEVER))));
    }

    /** A view with what its members have sent so far, as a merge makes it. */
    private record Merged(View view, MutableDigest digest) {}

    private static Merged viewOf(long number, Node... members) {
        List<Address> addresses =
                Stream.of(members).map(OverlappingViewsTest::address).toList();
        MutableDigest digest = new MutableDigest(addresses.toArray(Address[]::new));
        for (Node member : members) {
            long[] sent = views(member).getDigest().get(address(member));
            digest.set(address(member), sent[0], sent[1]);
        }
        return new Merged(new MergeView(addresses.get(0), number, addresses, List.of()), digest);
    }

    private static void install(Merged merged, Node... at) {
        for (Node node : at) {
            views(node).installView(merged.view(), merged.digest());
        }
    }

    private static void awaitOneView(Node... nodes) {
        await().atMost(LIMIT).pollInterval(Duration.ofMillis(20)).untilAsserted(() -> {
            Map<String, List<String>> holders = Stream.of(nodes)
                    .collect(groupingBy(
                            node -> text(views(node).view()), mapping(OverlappingViewsTest::name, toList())));
            assertThat(holders).as("views, and who has them").hasSize(1);
            assertThat(nodes[0].members()).isEqualTo(nodes.length);
        });
    }

    private static String text(@Nullable View view) {
        return view == null
                ? "none"
                : view.getViewId().getId() + " "
                        + view.getMembers().stream()
                                .map(OverlappingViewsTest::name)
                                .toList();
    }

    /** Not from its channel, which has no address before it joins. */
    private static String name(Node node) {
        return node.membership().view().self().name();
    }

    private static String name(Address member) {
        return MemberAddress.decode(member).orElseThrow().name();
    }

    private static long number(Node node) {
        return views(node).getViewId().getId();
    }

    private static Address address(Node node) {
        return node.membership().channel().getAddress();
    }

    private static GMS views(Node node) {
        return node.membership().channel().getProtocolStack().findProtocol(GMS.class);
    }
}
