package io.scrimplb.app.fleet.tree;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.core.cluster.ClusterProblems;
import io.scrimplb.app.core.cluster.RefusalReports;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the problems that prevent the parents from serving this load balancer's applications. Thread-safe. */
final class ParentProblems {

    private static final Logger log = LoggerFactory.getLogger(ParentProblems.class);

    /**
     * Maximum number of problems of the kind "application could not be announced to the parents". The limit keeps a
     * backend from flooding the status output.
     */
    private static final int MAX_LEFT_OUT = 20;

    private final RefusalReports refusals = new RefusalReports();
    private final Problems leftOut = new Problems();
    private final Problems fromCluster = new Problems();
    private Optional<Problem> missing = Optional.of(noParent());

    private static Problem noParent() {
        return FleetProblem.PARENT_NOT_FOUND.of().withSince(Instant.now());
    }

    synchronized void viewChanged(ClusterView view) {
        refusals.viewChanged(view);
        boolean found = !view.loadBalancers().isEmpty();
        missing = found ? Optional.empty() : missing.or(() -> Optional.of(noParent()));
    }

    /**
     * Records which parts of our announcement a parent load balancer has rejected. Replaces that parent's previous
     * report.
     */
    void reported(Member parent, List<String> lines) {
        refusals.reported(parent, lines);
    }

    /**
     * Records why some applications could not be announced to the parent load balancers. Replaces the previous list,
     * and logs the problems that are new.
     */
    synchronized void leftOut(List<Problem> problems) {
        leftOut.set(problems.stream().distinct().limit(MAX_LEFT_OUT).toList())
                .begun()
                .forEach(problem -> log.warn("{}", problem.sentence()));
    }

    synchronized void problemFound(ClusterProblem problem) {
        fromCluster.report(ClusterProblems.toProblem(problem).withSubject(new Subject("cluster", "of the parents")));
    }

    /** Records why no parent can be found. */
    synchronized void notFound(ClusterProblem problem) {
        missing = missing.map(known -> known.withCauses(List.of(ClusterProblems.toProblem(problem))));
    }

    synchronized List<Problem> list() {
        List<Problem> all = new ArrayList<>(leftOut.get());
        missing.ifPresent(all::add);
        all.addAll(fromCluster.recent(Instant.now()));
        refusals.problems()
                .forEach(refused -> all.add(FleetProblem.PARENT_REFUSES
                        .of(arg("parent", refused.subject().name()))
                        .withCause(refused)
                        .withSince(refused.since())));
        return all;
    }
}
