package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of an application.
 *
 * @param title what its users call it; see {@link #titleOf}. No two applications have the same title
 * @param protocol the announced protocol, or null if there is no usable announcement
 * @param routes the routes, such as {@code :443 blog.example.com/} or {@code :5432 tcp}; must not be modified
 * @param endpoints empty if all members have left
 * @param forgottenAt when the application will lose its routes; null as long as it has endpoints
 * @param waiting the number of queued requests, as reported by the proxy
 * @param rollout the rollout state of the application's versions
 */
public record ApplicationStatus(
        String name,
        String title,
        @Nullable String protocol,
        List<Route> routes,
        List<EndpointStatus> endpoints,
        @Nullable Instant forgottenAt,
        int waiting,
        RolloutStatus rollout) {
    public ApplicationStatus {
        endpoints = List.copyOf(endpoints);
    }

    /** Creates a status with no queued requests and no rollout. */
    public ApplicationStatus(
            String name,
            @Nullable String protocol,
            List<Route> routes,
            List<EndpointStatus> endpoints,
            @Nullable Instant forgottenAt) {
        this(name, titleOf(name, routes), protocol, routes, endpoints, forgottenAt, 0, RolloutStatus.NONE);
    }

    private static String titleOf(String name, List<Route> routes) {
        return titleOf(
                name,
                routes.stream().map(Route::host).filter(host -> !host.isEmpty()).toList(),
                routes.stream().map(Route::path).toList());
    }

    /**
     * Returns the first domain that an application was given, with its first path unless it has the whole domain. An
     * application without a domain is called by its name.
     */
    static String titleOf(String name, List<String> domains, List<String> paths) {
        String path = paths.isEmpty() || paths.contains("/") ? "" : paths.get(0).replaceFirst("/$", "");
        return domains.isEmpty() || domains.get(0).equals("*") ? name : domains.get(0) + path;
    }

    /** Returns a copy with another title. */
    ApplicationStatus withTitle(String other) {
        return new ApplicationStatus(name, other, protocol, routes, endpoints, forgottenAt, waiting, rollout);
    }

    /**
     * Returns a copy with the live data that only the proxy knows: the health and load of each endpoint, and the number
     * of queued requests.
     */
    public ApplicationStatus with(UpstreamCondition condition) {
        Map<String, UpstreamCondition.OfEndpoint> known = new HashMap<>();
        condition.endpoints().forEach(endpoint -> known.put(endpoint.member() + ' ' + endpoint.backend(), endpoint));
        List<EndpointStatus> judged = endpoints.stream()
                .map(endpoint -> {
                    UpstreamCondition.OfEndpoint there = known.get(endpoint.member() + ' ' + endpoint.address());
                    return there == null ? endpoint : endpoint.with(there);
                })
                .toList();
        return new ApplicationStatus(
                name, title, protocol, routes, judged, forgottenAt, condition.waiting(), withStandIns(judged));
    }

    /** Returns a copy with the given endpoints. */
    public ApplicationStatus with(List<EndpointStatus> others) {
        return new ApplicationStatus(name, title, protocol, routes, others, forgottenAt, waiting, rollout);
    }

    private RolloutStatus withStandIns(List<EndpointStatus> judged) {
        RolloutPlan plan = rollout.plan();
        // Check whether all active endpoints are down, in which case a standby version takes over. WAITING does not
        // mean down: a healthy endpoint can keep that mark briefly after its version becomes active.
        boolean stopped = plan.versions().size() > 1
                && judged.stream()
                        .filter(endpoint -> !plan.split().waits(version(endpoint)))
                        .allMatch(endpoint -> !endpoint.serves()
                                && !Set.of(EndpointFact.WAITING, EndpointFact.UNCHECKED)
                                        .containsAll(endpoint.facts().keySet()));
        if (!stopped) {
            return rollout;
        }
        Set<String> serving = judged.stream()
                .filter(EndpointStatus::serves)
                .map(ApplicationStatus::version)
                .collect(Collectors.toSet());
        return new RolloutStatus(plan.withStandIns(serving), rollout.progress(), rollout.remembered());
    }

    /**
     * Returns the version whose promotion would end an outage: the first standby version with a working endpoint.
     * Returns empty while an active version has such an endpoint.
     */
    public Optional<RolloutPlan.Entry> lastResort() {
        List<RolloutPlan.Entry> versions = rollout.plan().versions();
        if (versions.stream()
                .anyMatch(entry -> !entry.role().waits() && endpointsOf(entry).anyMatch(EndpointStatus::works))) {
            return Optional.empty();
        }
        // The endpoints of a standby version are not listed if its routes or its protection differ.
        return versions.stream()
                .filter(RolloutPlan.Entry::isHeldBack)
                .filter(entry -> endpointsOf(entry).anyMatch(EndpointStatus::works)
                        || endpointsOf(entry).findAny().isEmpty())
                .findFirst();
    }

    private Stream<EndpointStatus> endpointsOf(RolloutPlan.Entry entry) {
        return endpoints.stream()
                .filter(endpoint -> version(endpoint).equals(entry.version().text()));
    }

    private static String version(EndpointStatus endpoint) {
        return Objects.requireNonNullElse(endpoint.version(), "");
    }

    /** Returns whether the endpoints are UDP ports, which cannot be checked by connecting. */
    public boolean isUdp() {
        return ApplicationProtocol.UDP.label().equals(protocol);
    }
}
