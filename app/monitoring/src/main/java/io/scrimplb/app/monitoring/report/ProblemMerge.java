package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.routing.status.ProblemEntry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Merges the problems that several load balancers report. Stateless. */
final class ProblemMerge {
    /**
     * A problem as load balancers send it to each other.
     *
     * @param identity a hash of {@link Problem#identity}
     */
    record Identified(String identity, @JsonUnwrapped ProblemEntry problem) {
        static Identified of(Problem problem) {
            UUID hash = UUID.nameUUIDFromBytes(problem.identity().getBytes(StandardCharsets.UTF_8));
            return new Identified(Long.toHexString(hash.getMostSignificantBits()), ProblemEntry.of(problem));
        }
    }

    private ProblemMerge() {}

    /**
     * Returns the problems of all load balancers without duplicates, errors first and then oldest first. If several
     * load balancers report a problem, the text from the alphabetically first one is used, so that the result is the
     * same on every load balancer.
     *
     * @param responses lists of {@link Identified}, keyed by load balancer name
     * @param unanswered the host names of the load balancers that have not sent their lists
     */
    static Stream<ProblemEntry> merge(Map<String, ArrayNode> responses, List<String> unanswered) {
        Map<String, ProblemEntry> merged = new TreeMap<>();
        new TreeMap<>(responses).forEach((loadBalancer, entries) -> {
            for (Identified reported : Entries.read(entries, Identified.class)) {
                ProblemEntry shown = merged.getOrDefault(reported.identity, reported.problem);
                List<String> reporters = new ArrayList<>(shown.loadBalancers());
                reporters.add(loadBalancer);
                Instant since = reported.problem.since();
                merged.put(
                        reported.identity,
                        shown.withReporters(reporters, since.isBefore(shown.since()) ? since : shown.since()));
            }
        });
        for (String name : unanswered) {
            Identified silent = Identified.of(
                    MonitoringProblem.BALANCER_STATUS_MISSING.about(name).withSince(Instant.now()));
            merged.putIfAbsent(silent.identity, silent.problem);
        }
        return merged.values().stream()
                .sorted(Comparator.comparing(ProblemEntry::severity).thenComparing(ProblemEntry::since));
    }
}
