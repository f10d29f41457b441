package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An application as the status shows it.
 *
 * @param protocol as in announcements, null if nothing usable was announced
 * @param routes such as {@code :443 blog.example.com/} or {@code :5432 tcp}; must not change
 * @param endpoints empty if all members left
 * @param forgottenAt when an application without endpoints loses its routes, null while it has endpoints
 * @param waiting requests that wait for an endpoint; not known to the registry
 * @param rollout what its versions do
 * @param tenant whose quotas it uses, as in {@link io.scrimplb.membership.Claims#tenant}
 */
public record ApplicationStatus(
        String name,
        @Nullable String protocol,
        List<Route> routes,
        List<EndpointStatus> endpoints,
        @Nullable Instant forgottenAt,
        int waiting,
        RolloutStatus rollout,
        String tenant) {
    public ApplicationStatus {
        endpoints = List.copyOf(endpoints);
    }

    /** Of the operator, without waiting requests and versions. */
    public ApplicationStatus(
            String name,
            @Nullable String protocol,
            List<Route> routes,
            List<EndpointStatus> endpoints,
            @Nullable Instant forgottenAt) {
        this(name, protocol, routes, endpoints, forgottenAt, 0, RolloutStatus.NONE, "");
    }

    /** The same status with what the proxy knows. */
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
                name, protocol, routes, judged, forgottenAt, condition.waiting(), withStandIns(judged), tenant);
    }

    /** The same with other endpoints. */
    public ApplicationStatus with(List<EndpointStatus> others) {
        return new ApplicationStatus(name, protocol, routes, others, forgottenAt, waiting, rollout, tenant);
    }

    private RolloutStatus withStandIns(List<EndpointStatus> judged) {
        RolloutPlan plan = rollout.plan();
        // Right after a promotion, the proxy knows it and this plan does not. The replaced endpoints then only wait.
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

    private static String version(EndpointStatus endpoint) {
        return Objects.requireNonNullElse(endpoint.version(), "");
    }

    /** Whether its endpoints are UDP ports, which no connection can check. */
    public boolean isUdp() {
        return ApplicationProtocol.UDP.label().equals(protocol);
    }
}
