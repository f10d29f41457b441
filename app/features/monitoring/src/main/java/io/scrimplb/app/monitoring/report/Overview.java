package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.monitoring.report.ApplicationCertificates.Coverage;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.ProxySpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the data for the console's overview page. It selects one page of applications from the local status and
 * queries the load balancers only for that page, so its cost barely depends on the total number of applications.
 * Thread-safe.
 */
public final class Overview {
    /** Maximum number of applications per page. */
    public static final int MAX_ROWS = 100;

    private static final int MAX_PROBLEMS = 20;
    private static final int PROBLEMS_OF_ROW = 3;
    private static final int URLS_OF_ROW = 5;
    private static final int URLS_OF_ONE = 100;
    private static final String PROBLEMS = "problems";

    private record Titles(Map<String, String> titles) {}

    private final FleetView fleet;
    private final Supplier<ProxySpec> spec;
    private final Supplier<SharedConfig> shared;
    private final Supplier<String> https;

    /** @param https supplies the source of HTTPS certificates: "acme", "files" or "off" */
    public Overview(FleetView fleet, Supplier<ProxySpec> spec, Supplier<SharedConfig> shared, Supplier<String> https) {
        this.fleet = fleet;
        this.spec = spec;
        this.shared = shared;
        this.https = https;
    }

    /**
     * Returns one page of applications, sorted by severity (errors, then warnings) and then by domain.
     *
     * @param filter a substring of a name, domain, machine or address; empty to match everything
     * @param limit from 0 to {@link #MAX_ROWS}
     */
    public ObjectNode page(HistorySpan span, String filter, int offset, int limit) {
        List<ProblemEntry> problems = fleet.problems();
        Map<String, List<ProblemEntry>> byApplication = byApplication(problems);
        Status status = fleet.recentStatus();
        String wanted = filter.strip().toLowerCase(Locale.ROOT);
        List<ApplicationStatus> matched = new ArrayList<>(status.applications());
        matched.removeIf(application -> !wanted.isEmpty() && !matches(application, wanted));
        ApplicationCertificates certificates = certificates(status);
        Map<String, Integer> ranks = new HashMap<>();
        for (ApplicationStatus application : matched) {
            ranks.put(application.name(), rank(byApplication.get(application.name()), certificates.of(application)));
        }
        matched.sort(
                Comparator.comparingInt((ApplicationStatus application) -> ranks.getOrDefault(application.name(), 0))
                        .thenComparing(ApplicationStatus::title)
                        .thenComparing(ApplicationStatus::name));
        List<ApplicationStatus> page =
                matched.stream().skip(offset).limit(limit).toList();
        List<String> names = page.stream().map(ApplicationStatus::name).toList();

        ObjectNode answer = fleet.read(FleetPart.OVERVIEW, Json.text(new OverviewQuery(span, false, names)))
                .deepCopy();
        JsonNode entries = answer.remove(FleetPart.OVERVIEW.label());
        status.members().stream().filter(MemberStatus::self).forEach(self -> answer.put("self", self.host()));

        answer.put("secured", status.secured()).put("https", https.get());
        answer.setAll((ObjectNode) entries.get(0));
        answer.withObject("/totals")
                .put("applications", status.applications().size())
                .put(
                        "machines",
                        status.members().stream()
                                .map(MemberStatus::host)
                                .distinct()
                                .count());
        answer.put("problem-count", problems.size());
        answer.set(PROBLEMS, Entries.write(problems.stream().limit(MAX_PROBLEMS)));
        answer.put(
                "titles-version", Integer.toHexString(status.titles().toString().hashCode()));
        answer.put("matched", matched.size());
        ArrayNode rows = answer.putArray("applications");
        var access =
                new ApplicationAccess(status.listeners(), certificates, spec.get(), shared.get(), Set.copyOf(names));
        for (ApplicationStatus application : page) {
            row(entries, application.name(), byApplication).ifPresent(row -> {
                row.setAll(Json.tree(access.describe(application, URLS_OF_ROW)));
                rows.add(row);
            });
        }
        return answer;
    }

    /**
     * Returns an application's row with all its domains and endpoints, or empty if no load balancer knows the
     * application.
     */
    public Optional<ObjectNode> application(String name, HistorySpan span) {
        ObjectNode answer = fleet.read(FleetPart.OVERVIEW, Json.text(new OverviewQuery(span, true, List.of(name))))
                .deepCopy();
        JsonNode entries = answer.remove(FleetPart.OVERVIEW.label());
        return row(entries, name, byApplication(fleet.problems())).map(row -> {
            Status status = fleet.recentStatus();
            var access = new ApplicationAccess(
                    status.listeners(), certificates(status), spec.get(), shared.get(), Set.of(name));
            status.applications().stream()
                    .filter(application -> application.name().equals(name))
                    .forEach(application -> row.setAll(Json.tree(access.describe(application, URLS_OF_ONE))));
            answer.setAll(row);
            return answer;
        });
    }

    /** Returns the title of every application. A page has only their version, because there may be thousands. */
    public ObjectNode titles() {
        return Json.tree(new Titles(fleet.recentStatus().titles()));
    }

    private static Map<String, List<ProblemEntry>> byApplication(List<ProblemEntry> problems) {
        return problems.stream()
                .filter(problem -> problem.subject().isApplication())
                .collect(Collectors.groupingBy(problem -> problem.subject().name()));
    }

    private static Optional<ObjectNode> row(JsonNode entries, String name, Map<String, List<ProblemEntry>> problems) {
        for (JsonNode entry : entries) {
            if (entry instanceof ObjectNode row && name.equals(row.path("name").textValue())) {
                row.set(
                        PROBLEMS,
                        Entries.write(
                                problems.getOrDefault(name, List.of()).stream().limit(PROBLEMS_OF_ROW)));
                return Optional.of(row);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns 0 if an application has errors, 1 if it has only lesser problems, and 2 if it has none. The list must be
     * sorted with errors first.
     */
    private static int rank(@Nullable List<ProblemEntry> problems, Optional<Coverage> certificate) {
        if (problems != null) {
            return problems.get(0).isError() ? 0 : 1;
        }
        return certificate.filter(Coverage::needsAttention).isPresent() ? 1 : 2;
    }

    private ApplicationCertificates certificates(Status status) {
        return new ApplicationCertificates(status, https.get().equals("acme"));
    }

    private static boolean matches(ApplicationStatus application, String filter) {
        Predicate<String> found = text -> text.toLowerCase(Locale.ROOT).contains(filter);
        return found.test(application.name())
                || found.test(application.title())
                || application.routes().stream().map(Route::toString).anyMatch(found)
                || application.endpoints().stream()
                        .anyMatch(endpoint -> found.test(endpoint.label())
                                || found.test(endpoint.machine())
                                || (!endpoint.isInTunnel() && found.test(endpoint.address())));
    }
}
