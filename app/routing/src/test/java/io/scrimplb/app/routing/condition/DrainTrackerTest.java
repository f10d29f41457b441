package io.scrimplb.app.routing.condition;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a backend asks while it drains, and what it makes of the answers. */
class DrainTrackerTest {
    private static final Member BACKEND = member("backend", Role.BACKEND);
    private static final Member FIRST = member("lb1", Role.LOAD_BALANCER);
    private static final Member SECOND = member("lb2", Role.LOAD_BALANCER);

    private final List<BackendCondition> told = new ArrayList<>();
    private final DrainTracker tracker = new DrainTracker();
    private final ConditionReports reports = new ConditionReports(condition -> {
        told.add(condition);
        tracker.setRequest(condition.drain());
    });

    DrainTrackerTest() {
        reports.setAnnounced(List.of("blog", "shop"));
        see(FIRST, SECOND);
    }

    @Test
    void itShowsWhoHasNotAnsweredAndWhatIsInFlight() {
        reports.drain(Optional.of("blog"));

        answer(FIRST, Map.of());
        assertThat(tracker.status().unanswered()).containsExactly("lb2");
        answer(SECOND, Map.of("blog", 1));
        assertThat(tracker.status().unanswered()).isEmpty();
        assertThat(tracker.status().inFlight()).isEqualTo(Map.of("blog", 1));
    }

    @Test
    void aLoadBalancerThatDropsOutCountsUntilTheOthersSayThatItHasStopped() {
        reports.drain(Optional.of("blog"));
        answer(FIRST, Map.of());

        see(FIRST);
        assertThat(tracker.status().unreachable()).containsExactly("lb2");
        tracker.progressed(FIRST, new DrainProgress(request().number(), Map.of(), Set.of(), List.of("lb2"), Map.of()));
        assertThat(tracker.status().unreachable()).containsExactly("lb2");
        assertThat(tracker.usage("blog").unreachable()).containsExactly("lb2");

        answer(FIRST, Map.of());
        assertThat(tracker.status().unreachable()).isEmpty();
    }

    @Test
    void anAnswerToAnEarlierRequestDoesNotCount() {
        see(FIRST);
        reports.drain(Optional.of("blog"));
        DrainRequest earlier = request();
        reports.undrain(Optional.of("blog"));
        reports.drain(Optional.of("blog"));

        tracker.progressed(FIRST, new DrainProgress(earlier.number(), Map.of(), Set.of(), List.of(), Map.of()));

        assertThat(tracker.status().unanswered()).containsExactly("lb1");
        assertThat(request().number()).isGreaterThan(earlier.number());
    }

    @Test
    void eachRequestWaitsForNewAnswers() {
        reports.drain(Optional.of("blog"));
        answer(FIRST, Map.of());
        answer(SECOND, Map.of());

        reports.drain(Optional.of("shop"));

        assertThat(tracker.status().unanswered()).containsExactly("lb1", "lb2");
    }

    @Test
    void otherNewsKeepTheNumberOfTheRequest() {
        reports.drain(Optional.of("blog"));
        DrainRequest before = request();

        reports.setReady("shop", false);

        assertThat(request()).isEqualTo(before);
        assertThat(told.get(told.size() - 1).notReady()).containsExactly("shop");
    }

    @Test
    void anApplicationThatIsAnnouncedLaterDrainsWithAllOthers() {
        reports.drain(Optional.empty());
        reports.setAnnounced(List.of("blog", "wiki"));
        assertThat(request().applications()).containsExactlyInAnyOrder("blog", "wiki");

        reports.undrain(Optional.of("blog"));
        assertThat(request().applications()).containsExactly("wiki");
    }

    @Test
    void aDrainOutlastsChangesToOtherApplications() {
        reports.drain(Optional.of("blog"));

        reports.setAnnounced(List.of("blog", "wiki"));

        assertThat(reports.draining()).containsExactly("blog");
    }

    @Test
    void aDrainThatWasUndoneDoesNotReturnWithARestart(@TempDir Path state) {
        ManualWorker disk = new ManualWorker();
        try (SavedStates files = new SavedStates(new StateDirectory(state), name -> disk)) {
            reports.restoreDrains(files);
            reports.drain(Optional.of("blog"));
            reports.drain(Optional.of("shop"));
            reports.undrain(Optional.of("blog"));
            disk.runDue();
        }

        ConditionReports restarted = new ConditionReports(condition -> {});
        try (SavedStates files = new SavedStates(new StateDirectory(state), name -> new ManualWorker())) {
            restarted.restoreDrains(files);
        }

        assertThat(restarted.draining()).containsExactly("shop");
    }

    @Test
    void anApplicationThatIsAnnouncedAgainIsNotJudgedByItsFormerChecks() {
        reports.setReady("shop", false);

        reports.setAnnounced(List.of("blog"));
        reports.setAnnounced(List.of("blog", "shop"));

        assertThat(notReady()).isEmpty();
    }

    @Test
    void aCheckThatFailsWhileADeployHoldsRequestsCountsNeitherThenNorAfterwards() {
        reports.hold(Map.of("blog", HoldMode.PAUSE), Set.of());

        reports.setReady("blog", false);
        assertThat(notReady()).isEmpty();

        reports.hold(Map.of(), Set.of());
        assertThat(notReady()).isEmpty();
    }

    @Test
    void aBackendThatHasAskedForSomethingElseStillSaysThatItLeaves() {
        reports.drain(Optional.of("blog"));

        reports.leave();

        assertThat(request().leaving()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, 1, true", "true, 2, false", "false, 1, false"})
    void aReplacedProcessGivesUpOnlyStreamsThatHaveNowhereElseToGo(boolean needed, int inFlight, boolean givesUp) {
        var withOneStream = new DrainStatus(
                Set.of(),
                Map.of("blog", inFlight),
                needed ? Set.of("blog") : Set.of(),
                List.of("lb1"),
                List.of(),
                List.of(),
                Map.of("blog", 1));

        assertThat(withOneStream.hasOnlyStreamsThatCannotMove()).isEqualTo(givesUp);
    }

    @Test
    void leavingBackendWaitsUntilEveryLoadBalancerHasAnswered() {
        reports.leave();

        answer(FIRST, Map.of());

        assertThatLeavingWaits();
    }

    @Test
    void leavingBackendWaitsAtFirstAlsoForAnApplicationThatRunsNowhereElse() {
        see(FIRST);
        reports.leave();

        answer(FIRST, Map.of("blog", 1), Set.of("blog"));

        assertThatLeavingWaits();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag(Part.TIMING)
    void leavingBackendWaitsBeyondFiveSecondsIfTheApplicationRunsElsewhereOrIsTunnelled(boolean tunnelled)
            throws InterruptedException {
        Duration limit = Duration.ofSeconds(6);
        see(FIRST);
        reports.leave();
        answer(FIRST, Map.of("blog", 1), tunnelled ? Set.of("blog") : Set.of());
        long start = System.nanoTime();

        tracker.awaitLeave(limit, () -> tunnelled);

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(limit);
    }

    @Test
    void leavingBackendWaitsForRequestsInFlight() throws Exception {
        see(FIRST);
        reports.leave();
        answer(FIRST, Map.of("blog", 1));
        CompletableFuture<DrainStatus> left = CompletableFuture.supplyAsync(() -> awaitLeave(NEVER));
        assertThat(left).isNotDone();

        answer(FIRST, Map.of());

        assertThat(left.get().inFlight()).isEmpty();
    }

    @Test
    void leavingBackendGoesWhenTheTimeIsUp() {
        see(FIRST);
        reports.leave();
        answer(FIRST, Map.of("blog", 1));

        assertThat(awaitLeave(Duration.ofMillis(50)).inFlight()).isEqualTo(Map.of("blog", 1));
    }

    @Test
    void leavingBackendWithoutALoadBalancerGoesAtOnce() {
        see();
        reports.leave();

        assertThat(awaitLeave(NEVER).loadBalancers()).isEmpty();
    }

    /** An interrupted thread notices its interruption only if it begins to wait. */
    private void assertThatLeavingWaits() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> tracker.awaitLeave(NEVER, () -> false)).isInstanceOf(InterruptedException.class);
        } finally {
            Thread.interrupted();
        }
    }

    private Set<String> notReady() {
        return told.get(told.size() - 1).notReady();
    }

    private DrainStatus awaitLeave(Duration limit) {
        try {
            return tracker.awaitLeave(limit, () -> false);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private DrainRequest request() {
        return told.get(told.size() - 1).drain().orElseThrow();
    }

    private void answer(Member loadBalancer, Map<String, Integer> inFlight) {
        answer(loadBalancer, inFlight, Set.of());
    }

    private void answer(Member loadBalancer, Map<String, Integer> inFlight, Set<String> needed) {
        tracker.progressed(loadBalancer, new DrainProgress(request().number(), inFlight, needed, List.of(), Map.of()));
    }

    private void see(Member... loadBalancers) {
        List<Member> members = new ArrayList<>(List.of(loadBalancers));
        members.add(BACKEND);
        tracker.viewChanged(new ClusterView(BACKEND, members, Set.of()));
    }

    private static Member member(String name, Role role) {
        return new Member(name, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
