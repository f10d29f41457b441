package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.cluster.ClusterProblems;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.ClusterProblem;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Lists a load balancer that has missed its cluster among the problems. Thread-safe. */
final class IsolationProblem {
    /** Load balancers that start together are alone for some seconds. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private final Supplier<Optional<ClusterProblem>> why;
    private final Clock clock;
    private Optional<Instant> since = Optional.empty();

    /** @param why as {@link Readiness#whyIsolated} */
    IsolationProblem(Supplier<Optional<ClusterProblem>> why, Clock clock) {
        this.why = why;
        this.clock = clock;
    }

    /** The problem, {@link #GRACE_PERIOD} after the first call that found a reason for it. */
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
