package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.io.Authority;
import io.scrimplb.proxy.telemetry.ResourceUse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Merges the application reports of several load balancers. Rates are summed, and percentiles are computed over all
 * requests. For each endpoint, the worst reported condition wins. All other values come from the first report.
 * Stateless.
 */
final class ApplicationMerge {
    private record Reported<T>(String loadBalancer, T entry) {}

    private ApplicationMerge() {}

    /**
     * Returns the merged applications, sorted by name.
     *
     * @param responses each load balancer's list of {@link ApplicationEntry} objects. This method empties the lists to
     *     free memory, because they may take megabytes
     */
    static Stream<ApplicationEntry> merge(Map<String, ArrayNode> responses) {
        Map<String, List<Reported<ApplicationEntry>>> byName = new TreeMap<>();
        responses.forEach((loadBalancer, entries) -> {
            for (ApplicationEntry entry : Entries.read(entries, ApplicationEntry.class)) {
                byName.computeIfAbsent(entry.name(), name -> new ArrayList<>(responses.size()))
                        .add(new Reported<>(loadBalancer, entry));
            }
            entries.removeAll();
        });
        return byName.values().stream().map(ApplicationMerge::mergeApplication);
    }

    private static ApplicationEntry mergeApplication(List<Reported<ApplicationEntry>> reports) {
        Map<String, Double> errors = new TreeMap<>();
        Map<String, Double> requests = new TreeMap<>();
        for (Reported<ApplicationEntry> report : reports) {
            report.entry.errors().forEach((cause, rate) -> errors.merge(cause, rate, Double::sum));
            if (report.entry.figures().requestsPerSecond() > 0) {
                requests.put(report.loadBalancer, report.entry.figures().requestsPerSecond());
            }
        }
        errors.replaceAll((cause, rate) -> TrafficStats.rounded(rate));
        ApplicationEntry first = reports.get(0).entry;
        return new ApplicationEntry(
                first.name(),
                first.protocol(),
                first.domains(),
                reports.stream().mapToInt(report -> report.entry.waiting()).sum(),
                first.forgottenAt(),
                TrafficFigures.sum(
                        reports.stream().map(report -> report.entry.figures()).toList()),
                errors,
                mergeEndpoints(reports),
                first.versions(),
                first.endpointCount(),
                requests);
    }

    private static List<Endpoint> mergeEndpoints(List<Reported<ApplicationEntry>> reports) {
        Map<String, List<Reported<Endpoint>>> byIdentity = new LinkedHashMap<>();
        for (Reported<ApplicationEntry> report : reports) {
            // Endpoints are matched across reports by identity(), which is not always unique within a report. Number
            // any duplicates, so that two endpoints from the same report are never merged.
            Map<String, Integer> occurrences = new HashMap<>();
            for (Endpoint endpoint : report.entry.endpoints()) {
                String identity = identity(endpoint);
                byIdentity
                        .computeIfAbsent(
                                identity + ' ' + occurrences.merge(identity, 1, Integer::sum), key -> new ArrayList<>())
                        .add(new Reported<>(report.loadBalancer, endpoint));
            }
        }
        return byIdentity.values().stream().map(ApplicationMerge::mergeEndpoint).toList();
    }

    /**
     * Returns a key that identifies an endpoint on all load balancers. For an endpoint on a member's machine, the key
     * includes the port but not the IP address. That address depends on whether a load balancer connects over loopback,
     * directly or through a tunnel.
     */
    private static String identity(Endpoint endpoint) {
        String address = endpoint.address();
        String place = endpoint.machine().isEmpty()
                ? address
                : Authority.split(address).port().orElse(address);
        return endpoint.member() + ' ' + endpoint.name() + ' ' + place;
    }

    private static Endpoint mergeEndpoint(List<Reported<Endpoint>> reports) {
        Condition worst = reports.stream()
                .map(report -> report.entry.condition())
                .min(Condition.WORST_FIRST)
                .orElseThrow();
        List<String> seenBy = reports.stream()
                .filter(report -> report.entry.condition().state().equals(worst.state()))
                .map(Reported::loadBalancer)
                .toList();
        Endpoint first = reports.get(0).entry;
        return new Endpoint(
                first.address(),
                first.member(),
                first.label(),
                first.machine(),
                first.name(),
                first.weight(),
                first.version(),
                worst,
                TrafficFigures.sum(
                        reports.stream().map(report -> report.entry.figures()).toList()),
                reports.stream()
                        .flatMap(report -> report.entry.load().stream())
                        .max(Comparator.comparingDouble(ResourceUse::dominantShare)),
                seenBy.size() < reports.size() ? seenBy : List.of());
    }
}
