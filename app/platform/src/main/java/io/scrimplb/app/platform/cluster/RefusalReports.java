package io.scrimplb.app.platform.cluster;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the parts of this backend's announcement that load balancers have rejected. Each new rejection is logged once,
 * and another message is logged when all have been resolved. Thread-safe.
 */
public final class RefusalReports {
    private static final Logger log = LoggerFactory.getLogger(RefusalReports.class);

    /** The reports by load balancer id, with the most recent report last. */
    private final Map<String, Problems> reports = new LinkedHashMap<>(4, 1, true);

    /**
     * Records the problems that a load balancer found in this member's announcement. Replaces the previous report from
     * the same load balancer.
     */
    public synchronized void reported(Member loadBalancer, List<String> problems) {
        Set<String> logged = problems().stream().map(Problem::message).collect(Collectors.toCollection(HashSet::new));
        problems.stream()
                .filter(logged::add)
                .forEach(line -> log.warn("load balancer {}: {}", loadBalancer.name(), line));

        Problems.Change change = reports.computeIfAbsent(loadBalancer.id(), id -> new Problems())
                .set(problems.stream()
                        .map(line ->
                                PlatformProblem.ANNOUNCEMENT_REFUSED.about(loadBalancer.name(), arg("report", line)))
                        .toList());
        if (!change.ended().isEmpty() && problems().isEmpty()) {
            log.info(
                    "load balancer {} no longer reports any problems with this machine's applications",
                    loadBalancer.name());
        }
    }

    /** Forgets load balancers that left. */
    public synchronized void viewChanged(ClusterView view) {
        reports.keySet().removeIf(id -> view.member(id).isEmpty());
    }

    public synchronized List<Problem> problems() {
        return reports.values().stream()
                .flatMap(report -> report.get().stream())
                .toList();
    }
}
