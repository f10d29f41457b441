package io.scrimplb.app.roles.backend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BackendStatusTest {
    private static final Claims LIMITS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));
    private static final Member SELF = member("self", Role.BACKEND);

    @Test
    void theStatusShowsWhatTheBackendAndTheLoadBalancersMayOffer() {
        BackendStatus status = new BackendStatus(() -> Announcement.NONE, true, LIMITS);

        Status shown = status.adminStatus(
                seeing(SELF, member("lb", Role.LOAD_BALANCER), member("other", Role.BACKEND)), List.of());

        assertThat(shown.secured()).isTrue();
        assertThat(shown.members())
                .extracting(MemberStatus::handle, MemberStatus::claims)
                .containsExactly(tuple("self", LIMITS), tuple("lb", Claims.UNLIMITED), tuple("other", null));
    }

    @Test
    void problemsOfTheClusterAreShown() {
        BackendStatus status = new BackendStatus(() -> Announcement.NONE, true, Claims.UNLIMITED);

        status.problemFound(ClusterProblem.Kind.JOIN_REFUSED.of(
                "the seed 203.0.113.7:9999 belongs to a cluster with another secret"));

        assertThat(status.adminStatus(seeing(SELF), List.of()).problems())
                .extracting(Problem::object, Problem::message)
                .containsExactly(
                        tuple("cluster", "The seed 203.0.113.7:9999 belongs to a cluster with another secret."));
    }

    @Test
    void theReasonWhyNoLoadBalancerIsFoundIsAProblemUntilOneIs() {
        BackendStatus status = new BackendStatus(() -> Announcement.NONE, true, Claims.UNLIMITED);
        status.notFound(
                ClusterProblem.Kind.JOIN_REFUSED.of("the cluster 'scrimp' was not found at the seed 203.0.113.7:9999"));
        status.problemFound(ClusterProblem.Kind.JOIN_REFUSED.of("application blog is left out"));

        status.viewChanged(new ClusterView(SELF, List.of(SELF, member("other", Role.BACKEND)), Set.of()));
        assertThat(problems(status)).hasSize(2);

        status.viewChanged(new ClusterView(SELF, List.of(SELF, member("lb", Role.LOAD_BALANCER)), Set.of()));
        assertThat(problems(status)).containsExactly("cluster: Application blog is left out.");
    }

    @Test
    void refusalsAreProblemsUntilTheLoadBalancerWithdrawsThemOrLeaves() {
        BackendStatus status = new BackendStatus(() -> Announcement.NONE, true, Claims.UNLIMITED);
        Member first = member("lb1", Role.LOAD_BALANCER);
        Member second = member("lb2", Role.LOAD_BALANCER);

        status.reported(first, List.of("application blog: no", "application shop: no"));
        status.reported(second, List.of("application blog: no"));
        status.reported(first, List.of("application blog: no"));
        assertThat(problems(status))
                .containsExactlyInAnyOrder(
                        "load balancer lb2: application blog: no", "load balancer lb1: application blog: no");

        status.reported(first, List.of());
        assertThat(problems(status)).containsExactly("load balancer lb2: application blog: no");
        status.viewChanged(new ClusterView(SELF, List.of(SELF, first), Set.of()));
        assertThat(problems(status)).isEmpty();
    }

    private static List<String> problems(BackendStatus status) {
        return status.adminStatus(seeing(SELF), List.of()).problems().stream()
                .map(problem -> problem.object() + ": " + problem.message())
                .toList();
    }

    private static Member member(String id, Role role) {
        return new Member(id, id, role, new InetSocketAddress("10.0.0.1", 9999));
    }

    private static ClusterView seeing(Member... members) {
        return new ClusterView(SELF, List.of(members), Set.of());
    }
}
