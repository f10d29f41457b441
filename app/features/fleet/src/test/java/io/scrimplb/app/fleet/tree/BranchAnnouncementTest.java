package io.scrimplb.app.fleet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a child announces, and what its parent makes of it. */
class BranchAnnouncementTest {

    private static final Application SHOP = SimulatedLevel.application("shop", null, null);

    private final SimulatedLevel top = new SimulatedLevel("top");
    private final SimulatedLevel middle = new SimulatedLevel("middle");
    private final SimulatedLevel leaf = new SimulatedLevel("leaf");

    @Test
    void weightsAndEndpointsAreSumsThroughAllLevels() {
        IntStream.range(0, 30).forEach(i -> leaf.cluster.backend("host" + i, SHOP));
        IntStream.range(0, 10).forEach(i -> middle.cluster.backend("host" + i, SHOP));
        top.cluster.backend("direct", SHOP);
        leaf.announceTo(middle);
        middle.announceTo(top);

        assertThat(top.upstream("shop").endpoints())
                .extracting(EndpointSpec::weight)
                .containsExactly(25, 1000);
        assertThat(top.upstream("shop").endpoints().get(1).child()).contains(new ChildSpec(40, 2, true));
        assertThat(top.cluster.problems()).isEmpty();
    }

    @Test
    void onlyFitEndpointsCountAndAnApplicationIsReadyWhileThereIsOne() {
        leaf.cluster.backend("a", SHOP).backend("b", SHOP);

        mark(0, BranchAnnouncement.Fitness.STOPPED);
        assertThat(top.upstream("shop").endpoints().get(0).child()).contains(new ChildSpec(1, 1, true));
        mark(1, BranchAnnouncement.Fitness.DOUBTED);
        assertThat(top.upstream("shop").endpoints().get(0))
                .as("a doubt must not open a gate")
                .matches(endpoint ->
                        endpoint.suspected() && endpoint.child().orElseThrow().ready());
        mark(1, BranchAnnouncement.Fitness.STOPPED);
        assertThat(top.upstream("shop").endpoints().get(0).child()).contains(new ChildSpec(2, 1, false));
        mark(0, BranchAnnouncement.Fitness.OUT_OF_SERVICE);
        mark(1, BranchAnnouncement.Fitness.OUT_OF_SERVICE);
        assertThat(top.upstream("shop").endpoints()).isEmpty();
    }

    private void mark(int index, BranchAnnouncement.Fitness fitness) {
        EndpointSpec endpoint = leaf.upstream("shop").endpoints().get(index);
        leaf.unfit.put(
                new BranchAnnouncement.EndpointName("shop", endpoint.member(), Endpoint.label(endpoint.address())),
                fitness);
        leaf.announceTo(top);
    }

    @Test
    void aVersionWaitsAtTheTopAlthoughItIsAloneAtItsChild() {
        middle.cluster.backend("old", SimulatedLevel.application("shop", "1.0.0", null));
        middle.announceTo(top);
        top.cluster.registry.spec();
        leaf.cluster.backend("new", SimulatedLevel.application("shop", "2.0.0", null));
        leaf.announceTo(top);

        assertThat(top.upstream("shop").split().waits("2.0.0")).isTrue();
        assertThat(top.upstream("shop").split().waits("1.0.0")).isFalse();
    }

    @Test
    void aReplacedVersionComesBackAtTheTopWhenItIsPromotedButNotAfterADrain() throws Exception {
        Runnable announce = () -> {
            leaf.announceTo(middle);
            middle.announceTo(top);
            top.cluster.registry.spec();
        };
        leaf.cluster.backend("a", SimulatedLevel.application("shop", "41", null));
        leaf.cluster.backend("b", SimulatedLevel.application("shop", "42", null));
        announce.run();
        Rollouts rollouts = top.cluster.registry.rollouts();
        rollouts.decide("shop", RolloutAction.PROMOTE, "42", "alice", false, top.cluster.clock.instant());

        EndpointSpec old = leaf.upstream("shop").endpoints().get(0);
        leaf.unfit.put(
                new BranchAnnouncement.EndpointName("shop", old.member(), Endpoint.label(old.address())),
                BranchAnnouncement.Fitness.OUT_OF_SERVICE);
        announce.run();
        leaf.unfit.clear();
        announce.run();
        assertThat(rollouts.status("shop").plan().versions())
                .extracting(RolloutPlan.Entry::role)
                .containsExactly(RolloutPlan.Role.SERVING, RolloutPlan.Role.REPLACED);

        leaf.cluster.announce("b", SimulatedLevel.application("shop", "41", null));
        announce.run();
        assertThat(top.cluster.problems()).singleElement().asString().contains("deploy shop --promote --version 41");

        rollouts.decide("shop", RolloutAction.PROMOTE, "41", "alice", false, top.cluster.clock.instant());
        top.cluster.registry.rolloutsChanged();
        announce.run();
        assertThat(top.upstream("shop").split().waits("41")).isFalse();
    }

    @Test
    void filtersStayAtTheChildAndDoNotUnprotectTheParentsOwnEndpoints() {
        Application guarded = SimulatedLevel.application(
                "shop", null, "{\"filters\":[{\"allow\":[\"10.0.0.0/8\"]}],\"rate-limit\":{\"requests\":5}}");
        leaf.cluster.backend("host", guarded);
        leaf.announceTo(top);
        assertThat(top.upstream("shop").filters())
                .hasOnlyElementsOfType(RateLimitSpec.class)
                .hasSize(1);

        top.cluster.backend("direct", guarded);
        assertThat(top.upstream("shop").filters()).hasAtLeastOneElementOfType(AllowSpec.class);
        assertThat(top.cluster.problems()).isEmpty();
    }

    @Test
    void aChildGetsNoRequestsWhileTheParentRemovesTheirPassword() {
        Application guarded = SimulatedLevel.application(
                "shop", null, "{\"filters\":[{\"auth\":{\"users\":{\"anna\":\"$2b$10$" + "a".repeat(53) + "\"}}}]}");
        leaf.cluster.backend("host", guarded);
        leaf.announceTo(top);

        top.cluster.backend("direct", guarded);
        assertThat(top.upstream("shop").endpoints())
                .singleElement()
                .matches(endpoint -> endpoint.child().isEmpty());
        assertThat(top.cluster.problems()).anyMatch(problem -> problem.contains("another level"));

        top.cluster.announce("direct");
        assertThat(top.upstream("shop").endpoints())
                .singleElement()
                .matches(endpoint -> endpoint.child().isPresent());
        assertThat(top.upstream("shop").filters()).noneMatch(AuthSpec::isAuth);
    }

    @Test
    void aChildIsLeftOutIfBothLevelsWouldAddHeaders() {
        Application adding = SimulatedLevel.application(
                "shop", null, "{\"filters\":[{\"headers\":{\"response\":{\"add\":{\"X-A\":\"1\"}}}}]}");
        leaf.cluster.backend("host", adding);
        leaf.announceTo(top);

        top.cluster.backend("direct", adding);

        assertThat(top.upstream("shop").endpoints()).hasSize(1);
        assertThat(top.cluster.problems()).singleElement().asString().contains("would run twice");
    }

    @Test
    void aChildSaysThatItCannotAskTheClientsOfItsParentsForCertificates() {
        String authority = TestCertificateAuthority.pem(
                TestCertificateAuthority.root("staff").certificate());
        leaf.cluster.backend(
                "host",
                SimulatedLevel.application(
                        "shop",
                        null,
                        "{\"filters\":[{\"auth\":{\"client-ca\":\"" + authority.replace("\n", "\\n") + "\"}}]}"));

        assertThat(leaf.announcement().problems())
                .singleElement()
                .asString()
                .contains("shop requires client certificates (client-ca)", "that clients connect to directly");
    }

    @Test
    void aLoopIsRefusedAndTheRestIsServed() {
        leaf.cluster.backend("host", SHOP);
        for (int round = 0; round < 3; round++) {
            boolean changed = leaf.announceTo(middle) | middle.announceTo(top) | top.announceTo(leaf);
            assertThat(changed).isEqualTo(round == 0);
        }

        assertThat(leaf.cluster.endpoints("shop")).containsExactly("host");
        assertThat(top.cluster.endpoints("shop")).containsExactly("middle");
        assertThat(leaf.cluster.problems())
                .singleElement()
                .asString()
                .matches(
                        ".* would travel between load balancers in a loop \\(leaf-.* > middle-.* > top-.* > here\\).*");
    }

    @Test
    void aLoopDoesNotKeepAnApplicationAliveThatHasGone() {
        leaf.cluster.backend("host", SHOP);
        leaf.announceTo(top);
        top.announceTo(leaf);
        leaf.cluster.announce("host");
        leaf.announceTo(top);
        top.announceTo(leaf);

        assertThat(top.cluster.routes()).isEmpty();
        assertThat(leaf.cluster.routes()).isEmpty();
    }

    @Test
    void aMemberWithATokenGetsNoRequestsForOtherHostsByChoosingTheirName() {
        Claims token = new Claims(List.of("evil.test"), List.of(PortRange.of(TestCluster.DEFAULT_PORT)));
        leaf.cluster.limited("guest", token, TestCluster.http("shop", "evil.test", "shop.example.com"));

        assertThat(leaf.announcement().applications()).isEmpty();
        assertThat(leaf.spec().routes()).extracting(RouteSpec::host).containsOnly("evil.test");
    }

    @Test
    void routesThatAreNotServedAreNotAnnounced() {
        leaf.cluster.backend(
                "a",
                TestCluster.application("shop", ApplicationProtocol.HTTP, null, List.of("/a"), "a.test", "c.test"));
        leaf.cluster.backend(
                "b", TestCluster.application("shop", ApplicationProtocol.HTTP, null, List.of("/b"), "b.test"));
        leaf.announceTo(top);

        assertThat(top.cluster.routes()).containsExactly("8080 a.test /a shop", "8080 c.test /a shop");
        assertThat(leaf.cluster.problems()).singleElement().asString().contains("none of its routes");
    }

    @Test
    void aChildAnnouncesOnlySoManyVersions() {
        IntStream.range(0, 12)
                .forEach(i -> leaf.cluster.backend("host" + i, SimulatedLevel.application("shop", "1.0." + i, null)));
        assertThat(leaf.announcement().applications()).hasSize(Branch.MAX_VERSIONS);
        assertThat(leaf.announcement().problems()).singleElement().asString().contains("more than 8 versions");
    }

    @Test
    void aBranchOutOfRangeIsRefusedOnTheWire() {

        for (Branch bad : List.of(
                new Branch(List.of(), 1, 1, Branch.State.FIT, false, ""),
                new Branch(Collections.nCopies(Branch.MAX_LEVELS + 1, "x"), 1, 1, Branch.State.FIT, false, ""),
                new Branch(List.of("two\nlines"), 1, 1, Branch.State.FIT, false, ""),
                new Branch(List.of("x"), 0, 1, Branch.State.FIT, false, ""),
                new Branch(List.of("x"), Branch.MAX_ENDPOINTS + 1, 1, Branch.State.FIT, false, ""),
                new Branch(List.of("x"), 1, Integer.MAX_VALUE, Branch.State.FIT, false, ""))) {
            assertThat(AnnouncementCodec.decode(
                                    AnnouncementCodec.encode(new Announcement(1, null, List.of(claimed(0, bad)))),
                                    Claims.UNLIMITED)
                            .refusals())
                    .as("%s", bad)
                    .hasSize(1);
        }
    }

    private static Application claimed(int patch, Branch branch) {
        return Application.named("shop")
                .withDomains(List.of("shop.test"))
                .withPort(3000 + patch)
                .withVersion("1.0." + patch)
                .withWeight(1)
                .withBranch(branch);
    }

    @Test
    void aParentKeepsTheProtectedPathOfAVanishedChildClosed() {
        top.cluster.backend("direct", TestCluster.http("site", "shop.example.com"));
        leaf.cluster.backend(
                "host",
                SimulatedLevel.application("shop", null, "{\"filters\":[{\"allow\":\"10.0.0.0/8\"}]}")
                        .withPaths(List.of("/admin")));
        leaf.announceTo(top);
        assertThat(top.cluster.routes()).contains("8080 shop.example.com /admin shop");

        top.cluster.leave("leaf");
        top.cluster.pass(Duration.ofDays(2));
        top.cluster.pass(Duration.ofDays(2));

        assertThat(top.cluster.routes()).contains("8080 shop.example.com /admin scrimp:closed");
    }
}
