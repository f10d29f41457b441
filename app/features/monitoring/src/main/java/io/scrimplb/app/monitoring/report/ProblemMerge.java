package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.status.ProblemEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Merges the problems that several load balancers report. Stateless. */
final class ProblemMerge {

    private ProblemMerge() {}

    /**
     * Merges the problem lists of all load balancers, sorted by severity and then oldest first. Duplicates are
     * combined. To keep the result deterministic, the text comes from the load balancer whose name sorts first.
     *
     * @param responses each load balancer's status, keyed by its name
     * @param further problems that the caller has just detected
     */
    static Stream<ProblemEntry> merge(Map<String, BalancerStatus> responses, List<Problem> further) {
        Map<String, ProblemEntry> merged = new TreeMap<>();
        new TreeMap<>(responses).forEach((loadBalancer, status) -> {
            for (ProblemReport.Entry reported : status.problems().entries()) {
                ProblemEntry shown = merged.getOrDefault(reported.identity(), reported.problem());
                List<String> reporters = new ArrayList<>(shown.loadBalancers());
                reporters.add(loadBalancer);
                Instant since = reported.problem().since();
                merged.put(
                        reported.identity(),
                        shown.withReporters(reporters, since.isBefore(shown.since()) ? since : shown.since()));
            }
        });
        for (Problem problem : further) {
            ProblemReport.Entry found = ProblemReport.Entry.of(problem.withSince(Instant.now()), Map.of());
            merged.putIfAbsent(found.identity(), found.problem());
        }
        return merged.values().stream()
                .sorted(Comparator.comparing(ProblemEntry::severity).thenComparing(ProblemEntry::since));
    }

    /**
     * Reports each load balancer that serves plain HTTP where another one uses HTTPS.
     *
     * @param listeners the listeners of each load balancer, keyed by its name
     */
    static List<Problem> missingHttps(Map<String, List<ListenerStatus.Entry>> listeners) {
        List<Problem> problems = new ArrayList<>();
        listeners.forEach((name, own) -> listeners.entrySet().stream()
                .filter(other -> lacksHttps(own, other.getValue()))
                .findFirst()
                .ifPresent(other -> problems.add(
                        MonitoringProblem.BALANCER_WITHOUT_HTTPS.about(name, arg("other", other.getKey())))));
        return problems;
    }

    private static boolean lacksHttps(List<ListenerStatus.Entry> own, List<ListenerStatus.Entry> other) {
        List<String> plain = openPorts(own, "http");
        List<String> encrypted = openPorts(other, "https");
        if (plain.isEmpty() || encrypted.isEmpty()) {
            return false;
        }
        // An HTTPS listener alone proves little, because local names get one without any settings.
        return own.stream().noneMatch(listener -> listener.protocol().equals("https"))
                || !Collections.disjoint(plain, encrypted)
                || !Collections.disjoint(plain, openPorts(other, "redirect"));
    }

    private static List<String> openPorts(List<ListenerStatus.Entry> listeners, String protocol) {
        return listeners.stream()
                .filter(listener -> listener.bound() && listener.protocol().equals(protocol))
                .map(ListenerStatus.Entry::name)
                .toList();
    }
}
