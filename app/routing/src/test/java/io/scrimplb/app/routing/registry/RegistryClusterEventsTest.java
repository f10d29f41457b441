package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.reachedAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.ProxySpec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How the registry reacts to cluster events. */
class RegistryClusterEventsTest {
    private static final Duration MISSING_AFTER = Duration.ofSeconds(5);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

    private final TestCluster cluster = new TestCluster();

    @BeforeEach
    void twoBackendsOfferBlog() {
        cluster.joinBackends("web1", "web2");
        cluster.announce("web1", http("blog"));
        cluster.announce("web2", http("blog"));
    }

    private List<String> events(Registry.ViewOutcome outcome) {
        return outcome.members().stream()
                .map(change -> change.role() + " " + change.event().label())
                .toList();
    }

    private MemberStatus.Condition condition(String name) {
        return cluster.registry.status().members().stream()
                .filter(member -> member.id().equals(cluster.member(name).id()))
                .findFirst()
                .orElseThrow()
                .condition();
    }

    @Test
    void anAbsentLoadBalancerKeepsItsRole() {
        cluster.joinLoadBalancer("lb2");
        cluster.announce("lb2", http("wiki"));
        cluster.leave("lb2");

        assertThat(cluster.registry.status().members())
                .filteredOn(member -> member.condition() == MemberStatus.Condition.AWAY)
                .singleElement()
                .satisfies(member -> {
                    assertThat(member.role()).isEqualTo(Role.LOAD_BALANCER);
                    assertThat(member.isJoinedLoadBalancer()).isFalse();
                });
    }

    @Test
    void aLoadBalancerThatJoinsOrLeavesChangesNoRoute() {
        long revision = cluster.registry.spec().revision();
        assertThat(events(cluster.joinLoadBalancer("lb2"))).containsExactly("LOAD_BALANCER join");
        assertThat(condition("lb2")).isEqualTo(MemberStatus.Condition.PRESENT);
        assertThat(events(cluster.leave("lb2"))).containsExactly("LOAD_BALANCER leave");
        assertThat(cluster.registry.spec().revision()).isEqualTo(revision);
    }

    @Test
    void aChangeIsNotLostIfDerivingTheRoutesFails() {
        AtomicBoolean failing = new AtomicBoolean();
        InstantSource clock = () -> {
            if (failing.getAndSet(false)) {
                throw new IllegalStateException("a fault");
            }
            return cluster.clock.instant();
        };
        Registry registry = new Registry(
                "lb", TestCluster.policy(List.of()), clock.withZone(ZoneOffset.UTC), TestCluster.NO_CERTIFICATES);
        registry.applyView(cluster.currentView());
        assertThat(registry.spec().routes()).isEmpty();
        cluster.announceTo(registry, "web1", Claims.UNLIMITED, http("blog"));

        failing.set(true);
        assertThatThrownBy(registry::spec).hasMessage("a fault");

        assertThat(TestCluster.endpoints(registry, "blog")).containsExactly("web1");
    }

    @Test
    void aSuspectedMemberIsFlaggedAndComesBack() {
        assertThat(events(cluster.see("web2"))).containsExactly("BACKEND suspect");
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2?");
        assertThat(condition("web2")).isEqualTo(MemberStatus.Condition.SUSPECTED);
        assertThat(events(cluster.see())).containsExactly("BACKEND unsuspect");
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
    }

    @Test
    void aMemberThatLeftGetsNoRequests() {
        cluster.leave("web2");
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
    }

    @Test
    void aMemberThatWasNeverConfirmedLeavesNoTrace() {
        cluster.joinBackends("silent");
        assertThat(condition("silent")).isEqualTo(MemberStatus.Condition.ASKED);
        cluster.leave("silent");
        assertThat(cluster.registry.status().members()).hasSize(3);
    }

    @Test
    void theLastEndpointsOfAnApplicationStayInUseWhenTheirBackendsVanish() {
        long revision = cluster.registry.spec().revision();
        assertThat(events(cluster.leaveAll())).containsExactly("BACKEND leave", "BACKEND leave");
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
        assertThat(cluster.registry.spec().revision()).isEqualTo(revision);
        assertThat(condition("web1")).isEqualTo(MemberStatus.Condition.AWAY);
    }

    @Test
    void endpointsOfBackendsThatVanishedEarlierAreUsedAgainWhenTheLastOneVanishes() {
        cluster.leave("web1");
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        cluster.pass(Duration.ofMinutes(1));
        cluster.leave("web2");
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
    }

    @Test
    void anEndpointOfAnAwayBackendIsUsedOnlyWhileItAcceptsConnections() {
        cluster.leaveAll();
        List<InetSocketAddress> asked = cluster.registry.takeEndpointsToCheck();
        assertThat(asked).containsExactlyInAnyOrder(cluster.endpoint("web1"), cluster.endpoint("web2"));
        assertThat(cluster.registry.takeEndpointsToCheck())
                .as("until the next look")
                .isEmpty();

        assertThat(cluster.registry.checked(cluster.endpoint("web1"), false)).isTrue();
        assertThat(cluster.registry.checked(cluster.endpoint("web2"), true)).isFalse();
        assertThat(cluster.endpoints("blog")).containsExactly("web2");

        cluster.pass(CHECK_INTERVAL.minusMillis(1));
        assertThat(cluster.registry.takeEndpointsToCheck()).isEmpty();
        cluster.pass(Duration.ofMillis(1));
        assertThat(cluster.registry.takeEndpointsToCheck()).hasSize(2);
        assertThat(cluster.registry.checked(cluster.endpoint("web1"), true)).isTrue();
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
    }

    @Test
    void theFormerAddressOfABackendIsCheckedOnceSinceRequestsMayWaitThere() {
        InetSocketAddress before = cluster.endpoint("web1");
        cluster.announceAt("web1", "10.0.7.7", http("blog"));
        assertThat(cluster.registry.takeEndpointsToCheck()).containsExactly(before);

        ProxySpec spec = cluster.registry.spec();
        cluster.registry.checked(before, false);
        assertThat(cluster.registry.spec()).isEqualTo(spec);
        cluster.announceAt("web1", "10.0.7.7", http("blog"), http("news"));
        cluster.pass(CHECK_INTERVAL);
        assertThat(cluster.registry.takeEndpointsToCheck()).isEmpty();
    }

    @Test
    void anAwayBackendIsForgottenWhenItsEndpointsStayUnreachable() {
        cluster.leaveAll();
        cluster.registry.takeEndpointsToCheck();
        cluster.registry.checked(cluster.endpoint("web1"), false);
        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.registry.status().members())
                .extracting(MemberStatus::id)
                .containsExactlyInAnyOrder(
                        cluster.currentView().self().id(),
                        cluster.member("web2").id());
    }

    @Test
    void aBackendThatSaidGoodbyeIsUsedOnlyWhileThereIsNoOther() {
        cluster.goodbye("web1", http("blog"));
        assertThat(cluster.endpoints("blog")).containsExactly("web1?", "web2");
        cluster.leave("web1");
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
    }

    @Test
    void anApplicationIsServedWhileItsOnlyBackendRestarts() {
        cluster.leave("web2");
        cluster.goodbye("web1", http("blog"));
        cluster.leave("web1");
        cluster.pass(Duration.ofSeconds(5));
        assertThat(cluster.endpoints("blog")).contains("web1");
        assertThat(cluster.problems()).noneMatch(problem -> problem.contains("web1"));

        cluster.nextRun("web1", http("blog"));
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
    }

    @Test
    void aBackendThatSaidGoodbyeAndDoesNotReturnIsForgotten() {
        cluster.announce("web2");
        cluster.goodbye("web1", http("blog"));
        cluster.leave("web1", "web2");
        cluster.pass(Duration.ofMinutes(1).minusMillis(1));
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
        cluster.pass(Duration.ofMillis(1));
        assertThat(cluster.endpoints("blog")).isEmpty();
        assertThat(cluster.registry.status().members()).hasSize(1);
    }

    @Test
    void applicationsThatTheNextRunOfABackendNoLongerOffersAreRemoved() {
        cluster.backend("web3", http("shop", "shop.test"));
        cluster.leave("web3");
        assertThat(cluster.endpoints("shop")).containsExactly("web3");
        cluster.nextRun("web3", http("other", "other.test"));
        assertThat(cluster.applications()).doesNotContain("shop");
    }

    @Test
    void anAdditionalBackendOnAHostKeepsTheApplicationsOfTheOneThatRestarts() {
        cluster.backend("web3", reachedAt(3001, "shop"));
        cluster.goodbye("web3", reachedAt(3001, "shop"));
        cluster.leave("web3");
        cluster.nextRun("web3", reachedAt(3002, "other"));
        assertThat(cluster.endpoints("shop")).containsExactly("web3");
        assertThat(cluster.endpoints("other")).containsExactly("web3");
    }

    @Test
    void aWithdrawnApplicationIsDroppedAtOnce() {
        cluster.announce("web1");
        cluster.announce("web2");
        assertThat(cluster.applications()).doesNotContain("blog");
        cluster.leaveAll();
        assertThat(cluster.applications()).doesNotContain("blog");
        assertThat(cluster.registry.status().members()).hasSize(1);
    }

    @Test
    void aWithdrawalThatArrivesAfterTheViewCounts() {
        cluster.leaveAll();
        assertThat(cluster.announce("web1")).isTrue();
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
    }

    @Test
    void aMissingBackendIsAProblemUntilItReturns() {
        cluster.leaveAll();
        cluster.pass(MISSING_AFTER.minusSeconds(1));
        assertThat(cluster.problems()).isEmpty();
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.problems())
                .hasSize(2)
                .allMatch(problem -> problem.contains(
                        "The applications on its machine keep receiving requests as long as they respond"));
        cluster.joinBackends("web1", "web2");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aContainerThatWasGivenUpStaysSoUntilItsBackendHasAnnouncedItAgain() {
        Application shop = Definitions.container("shop", "shop.test/", Definitions.OPEN, 0);
        Announcement announcement = new Announcement(2, null, List.of(shop));
        cluster.announce("web1", Claims.UNLIMITED, announcement);
        cluster.leave("web1");
        cluster.registry.checked(cluster.endpoint("web1"), false);
        assertThat(cluster.endpoints("shop")).isEmpty();

        cluster.joinBackends("web1");
        assertThat(cluster.endpoints("shop")).isEmpty();
        cluster.leave("web1");
        assertThat(cluster.endpoints("shop")).isEmpty();

        cluster.joinBackends("web1");
        assertThat(cluster.announce("web1", Claims.UNLIMITED, announcement)).isTrue();
        assertThat(cluster.endpoints("shop")).hasSize(1);
    }

    @Test
    void aHostOnAContainerNetworkIsNotUsedUntilItsBackendHasAnnouncedItAgain() {
        NamedEndpoint host = NamedEndpoint.of("shop:3000", null)
                .at("10.0.0.77", NetworkTypes.network("10.0.0.0/24").orElseThrow());
        Application shop =
                Definitions.file("shop", "shop.test/", Definitions.OPEN, 0).at(3000, host);
        Announcement announcement = new Announcement(2, null, List.of(shop));
        cluster.announce("web1", Claims.UNLIMITED, announcement);
        assertThat(cluster.endpoints("shop")).hasSize(1);
        cluster.leave("web1");
        assertThat(cluster.endpoints("shop")).isEmpty();

        cluster.joinBackends("web1");
        assertThat(cluster.endpoints("shop")).isEmpty();

        cluster.announce("web1", Claims.UNLIMITED, announcement);
        assertThat(cluster.endpoints("shop")).hasSize(1);
    }

    @Test
    void aContainerThatStillAnswersIsUsedAndCheckedUntilItsBackendHasAnnouncedItAgain() {
        cluster.announce("web1", Definitions.container("shop", "shop.test/", Definitions.OPEN, 0));
        cluster.leave("web1");
        cluster.joinBackends("web1");

        assertThat(cluster.endpoints("shop")).hasSize(1);
        assertThat(cluster.registry.timeUntilDeadline()).isPresent();
        assertThat(cluster.registry.takeEndpointsToCheck()).containsExactly(cluster.endpoint("web1"));
    }

    @Test
    void membersThatReturnTakeOverFromThoseStillAway() {
        cluster.leaveAll();
        cluster.pass(Duration.ofSeconds(30));
        assertThat(events(cluster.joinBackends("web1"))).containsExactly("BACKEND join");
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
        cluster.joinBackends("web2");
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
    }

    @Test
    void aRestartedLoadBalancerServesSavedBackendsAtOnce() {
        Registry next = cluster.restarted();
        next.restore(cluster.registry.backendsToSave());
        assertThat(TestCluster.endpoints(next, "blog")).containsExactly("web1", "web2");

        next.applyView(cluster.currentView());
        assertThat(next.settled()).as("the same runs of the same processes").isTrue();
        assertThat(TestCluster.endpoints(next, "blog")).containsExactly("web1", "web2");
        assertThat(next.status().problems()).isEmpty();
    }

    @Test
    void anAbsentLoadBalancerIsRestoredAsALoadBalancer() {
        cluster.joinLoadBalancer("lb2");
        cluster.announce("lb2", http("shop", "shop.test"));
        cluster.leave("lb2");

        Registry next = cluster.restarted();
        next.restore(cluster.registry.backendsToSave());
        next.applyView(cluster.currentView());

        assertThat(TestCluster.endpoints(next, "shop")).containsExactly("lb2");
        assertThat(next.status().members())
                .filteredOn(member -> member.condition() == MemberStatus.Condition.AWAY)
                .extracting(MemberStatus::role)
                .containsExactly(Role.LOAD_BALANCER);
    }

    @Test
    void aSavedBackendKeepsItsDateUntilTheClusterConfirmsIt() {
        assertThat(cluster.registry.backendsToSave())
                .extracting(SavedBackend::lastSeen)
                .containsOnlyNulls();
        cluster.leaveAll();
        Instant left = cluster.clock.instant();
        cluster.clock.advance(Duration.ofMinutes(5));
        Registry next = cluster.restarted();
        next.restore(cluster.registry.backendsToSave());
        assertThat(next.backendsToSave())
                .hasSize(2)
                .extracting(SavedBackend::lastSeen)
                .containsOnly(left);
        cluster.joinBackends("web1", "web2");
        next.applyView(cluster.currentView());
        assertThat(next.backendsToSave()).extracting(SavedBackend::lastSeen).containsOnlyNulls();
    }

    @Test
    void aRestartedLoadBalancerServesABackendThatRestartsAtTheSameTime() {
        cluster.backend("web3", http("shop", "shop.test"));
        cluster.goodbye("web3", http("shop", "shop.test"));
        cluster.leave("web3");
        Registry next = cluster.restarted();
        next.restore(cluster.registry.backendsToSave());
        next.applyView(cluster.currentView());
        assertThat(TestCluster.endpoints(next, "shop")).containsExactly("web3");

        cluster.clock.advance(RegistryPolicy.Retention.defaults().restart());
        next.expire();
        assertThat(TestCluster.endpoints(next, "shop")).isEmpty();
    }

    @Test
    void theTableIsSettledOnceEveryOtherMemberHasAnnounced() {
        assertThat(cluster.registry.settled()).isTrue();
        cluster.joinBackends("web3");
        cluster.joinLoadBalancer("lb2");
        assertThat(cluster.registry.settled()).isFalse();
        cluster.announce("web3");
        assertThat(cluster.registry.settled()).isFalse();
        cluster.announce("lb2");
        assertThat(cluster.registry.settled()).isTrue();
    }

    @Test
    void nothingIsSettledBeforeTheFirstView() {
        Registry fresh = new Registry("lb", TestCluster.policy(List.of()), cluster.clock, TestCluster.NO_CERTIFICATES);
        assertThat(fresh.settled()).isFalse();
        assertThat(fresh.applyView(cluster.currentView()).changed()).isTrue();
    }

    @Test
    void anAnnouncementOfAStrangerIsIgnored() {
        cluster.leave("web2");
        assertThat(cluster.announce("web2", http("ghost"))).isFalse();
    }

    @Test
    void aMembersHandleIsReadableUniqueAndSafe() {
        cluster.joinBackends("we\nb \"x\"");
        assertThat(cluster.registry.status().members())
                .filteredOn(member -> member.role() == Role.BACKEND)
                .extracting(MemberStatus::handle)
                .allMatch(handle -> handle.matches("[A-Za-z0-9._-]+-[0-9a-f]{8}"))
                .doesNotHaveDuplicates();
    }

    @Test
    void aProblemKeepsItsFirstDate() {
        cluster.backend("web3", TestCluster.httpAt(22, "ssh"));
        Problem first = cluster.registry.status().problems().get(0);
        cluster.pass(Duration.ofMinutes(1));
        cluster.joinBackends("web4");
        assertThat(cluster.registry.status().problems()).containsExactly(first);
    }
}
