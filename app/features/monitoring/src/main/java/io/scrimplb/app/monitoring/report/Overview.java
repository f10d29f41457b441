package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.monitoring.report.ApplicationCertificates.Coverage;
import io.scrimplb.app.platform.certificates.CertificateNames;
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
import java.util.stream.Stream;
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

    /**
     * Which names are served over HTTPS.
     *
     * @param source of the certificates: "acme", "files" or "off"
     * @param local whether local names are. Without other certificates, they wait until the root has been fetched
     */
    public record Https(String source, boolean local) {}

    private final FleetView fleet;
    private final Supplier<ProxySpec> spec;
    private final Supplier<SharedConfig> shared;
    private final Supplier<Https> https;

    public Overview(FleetView fleet, Supplier<ProxySpec> spec, Supplier<SharedConfig> shared, Supplier<Https> https) {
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

        Https served = https.get();
        answer.put("secured", status.secured()).put("https", served.source()).put("local-https", served.local());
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

    /**
     * Returns the certificates of all load balancers, each with the {@code applications} that this one serves with it.
     *
     * @param filter a substring of a name or of an application, or a host below a wildcard; empty to match everything
     */
    public ObjectNode certificates(String filter) {
        Status status = fleet.recentStatus();
        Map<ApplicationCertificates.Id, List<ApplicationStatus>> users =
                certificates(status).users(status.applications());
        String wanted = filter.strip().toLowerCase(Locale.ROOT);
        ObjectNode answer = fleet.read(FleetPart.CERTIFICATES, "").deepCopy();
        JsonNode all = answer.path(FleetPart.CERTIFICATES.label());
        ArrayNode matched = answer.putArray(FleetPart.CERTIFICATES.label());
        for (JsonNode entry : all) {
            var id = new ApplicationCertificates.Id(
                    entry.path("source").asText(), entry.path("name").asText());
            List<ApplicationStatus> served = users.getOrDefault(id, List.of());
            Set<String> names = Stream.concat(
                            Stream.of(id.name()),
                            entry.path("hosts").valueStream().map(JsonNode::asText))
                    .map(name -> name.toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
            if (names.stream().anyMatch(name -> name.contains(wanted))
                    || CertificateNames.covers(names, wanted)
                    || served.stream()
                            .anyMatch(application -> application.title().contains(wanted))) {
                ArrayNode applications = ((ObjectNode) entry).putArray("applications");
                served.forEach(application -> applications.add(application.name()));
                matched.add(entry);
            }
        }
        return answer;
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
        return new ApplicationCertificates(status, https.get().source().equals("acme"));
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
