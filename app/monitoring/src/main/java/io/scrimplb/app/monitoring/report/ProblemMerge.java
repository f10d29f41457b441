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
     * The format in which load balancers exchange problems.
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
     * Merges the problem lists of all load balancers, sorted by severity and then oldest first. Duplicates are
     * combined. To keep the result deterministic, the text comes from the load balancer whose name sorts first.
     *
     * @param responses each load balancer's list of {@link Identified} entries, keyed by its name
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
