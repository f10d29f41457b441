package io.scrimplb.app.routing.condition;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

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
        tracker.progressed(
                loadBalancer, new DrainProgress(request().number(), inFlight, Set.of(), List.of(), Map.of()));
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
