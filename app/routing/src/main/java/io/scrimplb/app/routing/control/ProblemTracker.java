package io.scrimplb.app.routing.control;

import io.scrimplb.app.core.process.LogLimiter;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.proxy.spec.SpecProblem;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Collects all problems in one list. Logs each problem once when it appears and once when it is gone. Not thread-safe.
 */
final class ProblemTracker {

    private final Logger log;
    private final LogLimiter limiter;
    private final Problems fromCluster = new Problems();
    private final Problems notFound = new Problems();
    private List<Problem> fromProxy = List.of();
    private final Problems lasting = new Problems();

    ProblemTracker(Logger log) {
        this.log = log;
        this.limiter = new LogLimiter(log, "changes of problems");
    }

    LogLimiter limiter() {
        return limiter;
    }

    /** Adds a problem of the cluster. The membership has logged it. */
    void fromCluster(String message, Instant now) {
        fromCluster.report(new Problem("cluster", message, now));
    }

    /** The same for a seed at which the cluster is not found. */
    void notFound(String message, Instant now) {
        notFound.report(new Problem("cluster", message, now));
    }

    /** Another load balancer has joined, which ends the problems with seeds. */
    void found() {
        notFound.set(List.of());
    }

    /** Replaces the problems of the proxy: what it left out of its last spec. */
    void fromProxy(List<SpecProblem> problems, Instant now) {
        fromProxy = problems.stream()
                .map(problem ->
                        new Problem(new Subject(problem.kind().label(), problem.name()), problem.message(), now))
                .toList();
    }

    /** Returns all present problems, and logs which are new or gone. */
    List<Problem> settle(List<Problem> fromRegistry, Instant now) {

        Problems.Change change = lasting.set(
                Stream.concat(fromRegistry.stream(), fromProxy.stream()).toList());
        for (Problem problem : change.begun()) {
            if (limiter.take(now)) {
                log.warn("{}: {}", problem.subject(), problem.message());
            }
        }
        for (Problem problem : change.ended()) {
            if (limiter.take(now)) {
                log.info("no longer: {}: {}", problem.subject(), problem.message());
            }
        }
        List<Problem> all = new ArrayList<>(lasting.get());
        all.addAll(fromCluster.recent(now));
        all.addAll(notFound.recent(now));
        return all;
    }
}
