package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.ClusterProblem;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Reports a problem if this load balancer cannot find its cluster. Thread-safe. */
final class IsolationProblem {
    /**
     * How long this load balancer may fail to find its cluster before a problem is reported. Load balancers that start
     * together need a few seconds to find each other.
     */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private final Supplier<Optional<ClusterProblem>> why;
    private final Clock clock;
    private Optional<Instant> since = Optional.empty();

    /** @param why supplies the result of {@link Readiness#whyIsolated} */
    IsolationProblem(Supplier<Optional<ClusterProblem>> why, Clock clock) {
        this.why = why;
        this.clock = clock;
    }

    /**
     * Returns a problem if this load balancer has been unable to find its cluster for {@link #GRACE_PERIOD}. The period
     * starts with the first call that notices the isolation.
     */
    synchronized Optional<Problem> check() {
        Optional<ClusterProblem> reason = why.get();
        if (reason.isEmpty()) {
            since = Optional.empty();
            return Optional.empty();
        }
        Instant now = clock.instant();
        Instant began = since.orElse(now);
        since = Optional.of(began);
        if (now.isBefore(began.plus(GRACE_PERIOD))) {
            return Optional.empty();
        }
        return Optional.of(RoutingProblem.BALANCER_ISOLATED
                .of()
                .withCause(ClusterProblems.toProblem(reason.get()))
                .withSince(began));
    }
}
