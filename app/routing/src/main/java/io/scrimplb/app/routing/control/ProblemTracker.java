package io.scrimplb.app.routing.control;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.cluster.ClusterProblems;
import io.scrimplb.app.platform.process.LogLimiter;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.ClusterProblem;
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
        this.limiter = new LogLimiter(log, "problem changes");
    }

    LogLimiter limiter() {
        return limiter;
    }

    /** Adds a cluster problem, which the membership layer has already logged. */
    void addFromCluster(ClusterProblem problem, Instant now) {
        fromCluster.report(ClusterProblems.toProblem(problem).withSince(now));
    }

    /** Records that no cluster was found at a seed address. The membership layer has already logged the problem. */
    void addNotFound(ClusterProblem problem, Instant now) {
        notFound.report(ClusterProblems.toProblem(problem).withSince(now));
    }

    /**
     * Clears all problems of the kind "no cluster found at this seed address". Called when another load balancer
     * appears in our cluster, which shows that we are no longer isolated.
     */
    void clearNotFound() {
        notFound.set(List.of());
    }

    /** Records which parts of the latest spec the proxy could not apply. Replaces the previous list. */
    void setFromProxy(List<SpecProblem> problems, Instant now) {
        fromProxy = problems.stream()
                .map(problem -> toProblem(problem).withSince(now))
                .toList();
    }

    private static Problem toProblem(SpecProblem problem) {
        String name = problem.name();
        boolean affectsClients =
                problem.kind() == SpecProblem.Kind.LISTENER || problem.kind() == SpecProblem.Kind.CERTIFICATE;
        return switch (problem.reason()) {
            case PORT_IN_USE -> RoutingProblem.PORT_IN_USE.about(name, arg("error", problem.message()));
            case PORT_NOT_PERMITTED -> RoutingProblem.PORT_NOT_PERMITTED.about(name, arg("error", problem.message()));
            case PORT_NOT_BOUND -> RoutingProblem.PORT_NOT_BOUND.about(name, arg("error", problem.message()));
            case HTTP3_UNAVAILABLE -> RoutingProblem.HTTP3_UNAVAILABLE.about(name, arg("error", problem.message()));
            case INVALID ->
                RoutingProblem.PROXY_SETTING_REJECTED
                        .of(arg("object", problem.object()), arg("error", problem.message()))
                        .withSubject(new Subject(problem.kind().label(), name))
                        .withSeverity(affectsClients ? Problem.Severity.ERROR : Problem.Severity.WARNING);
        };
    }

    /** Returns all current problems, and logs the problems that have appeared or cleared. */
    List<Problem> settle(List<Problem> fromRegistry, Instant now) {
        Problems.Change change = lasting.set(
                Stream.concat(fromRegistry.stream(), fromProxy.stream()).toList());
        for (Problem problem : change.begun()) {
            if (limiter.take(now)) {
                log.warn("{}: {}", problem.subject(), problem.details());
            }
        }
        for (Problem problem : change.ended()) {
            if (limiter.take(now)) {
                log.info("resolved: {}: {}", problem.subject(), problem.message());
            }
        }
        List<Problem> all = new ArrayList<>(lasting.get());
        all.addAll(fromCluster.recent(now));
        all.addAll(notFound.recent(now));
        return all;
    }
}
