package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ResourceUse;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One application in the response of {@code /api/v1/applications}. {@link ApplicationMerge} combines the entries from
 * all load balancers.
 *
 * @param protocol the protocol, or null if the application has no usable definition
 * @param waiting the number of queued requests
 * @param forgottenAt when the routes will expire; set only if there are no endpoints
 * @param errors the load balancers' own error responses per second, keyed by a cause such as {@code connect-failed}
 * @param endpointCount the total number of endpoints, in case the list is truncated
 * @param requestsByLoadBalancer each load balancer's requests per second; filled in by the merge
 */
public record ApplicationEntry(
        String name,
        @JsonInclude(Include.ALWAYS) @Nullable String protocol,
        List<String> domains,
        int waiting,
        @Nullable Instant forgottenAt,
        @JsonUnwrapped TrafficFigures figures,
        Map<String, Double> errors,
        List<Endpoint> endpoints,
        @JsonInclude(Include.NON_DEFAULT) List<Version> versions,
        Optional<Integer> endpointCount,
        Map<String, Double> requestsByLoadBalancer) {
    /**
     * An endpoint of the application. Most fields are documented in {@link EndpointStatus}.
     *
     * @param load only with the policy {@code drf}: the highest estimate of any load balancer
     * @param loadBalancers the names of the load balancers that see the endpoint in the state given by {@code
     *     condition}; empty if they all agree on the state
     */
    public record Endpoint(
            String address,
            String member,
            String label,
            @JsonInclude(Include.NON_DEFAULT) String machine,
            @JsonInclude(Include.NON_DEFAULT) String name,
            int weight,
            @JsonInclude(Include.ALWAYS) @Nullable String version,
            @JsonUnwrapped Condition condition,
            @JsonUnwrapped TrafficFigures figures,
            Optional<ResourceUse> load,
            @JsonInclude(Include.NON_DEFAULT) List<String> loadBalancers) {
        public String displayName() {
            return name.isEmpty() ? label : name;
        }
    }

    /**
     * The state of an endpoint. If several adverse states apply, only the most important one is given.
     *
     * @param state {@code fit} for a healthy endpoint in service, otherwise the label of an {@link EndpointFact}
     * @param since when the state began; null if the state is {@code fit}
     * @param why a brief explanation; null if the state needs none
     */
    public record Condition(
            String state, @Nullable Instant since, @Nullable String why) {
        public static final Condition FIT = new Condition("fit", null, null);

        /**
         * The endpoint states in display priority order. Only the first applicable state is shown. For example, an
         * endpoint that is both disabled and unhealthy is shown as disabled.
         */
        private static final List<String> STATES = List.of(
                "disabled",
                "draining",
                "leaving",
                "unhealthy",
                "ejected",
                "suspected",
                "unchecked",
                "waiting",
                "held",
                "sleeping",
                FIT.state);

        /**
         * Orders conditions from most to least important. Unrecognized states, which a newer load balancer may report,
         * sort first so that they are not hidden.
         */
        static final Comparator<Condition> WORST_FIRST =
                Comparator.comparingInt(condition -> STATES.indexOf(condition.state));

        /** @param reason why the endpoint is ejected or unhealthy, if that is known */
        static Condition of(EndpointStatus endpoint, @Nullable String reason) {
            return endpoint.facts().entrySet().stream()
                    .map(fact -> {
                        boolean failing =
                                fact.getKey() == EndpointFact.EJECTED || fact.getKey() == EndpointFact.UNHEALTHY;
                        return new Condition(fact.getKey().label(), fact.getValue(), failing ? reason : null);
                    })
                    .min(WORST_FIRST)
                    .orElse(FIT);
        }

        public boolean isFit() {
            return state.equals(FIT.state);
        }

        /** Returns whether the endpoint is asleep or is restarting during a deploy. */
        public boolean isHeld() {
            return state.equals(EndpointFact.HELD.label()) || state.equals(EndpointFact.SLEEPING.label());
        }

        /**
         * Returns whether the endpoint can serve clients. This includes an endpoint that is asleep or is restarting
         * during a deploy, because requests wait for it instead of failing.
         */
        public boolean serves() {
            return isFit() || isHeld();
        }

        /**
         * Returns whether the endpoint cannot serve clients. An endpoint that is unused only because its version is on
         * standby does not count.
         */
        public boolean isTroubled() {
            return !serves() && !state.equals(EndpointFact.WAITING.label());
        }

        public String text() {
            return why == null || why.isEmpty() ? state : state + " (" + why + ")";
        }
    }

    /**
     * A version of the application. For the meaning of the fields, see {@link RolloutPlan.Entry}. Only a canary has
     * {@code percent} and {@code progress}.
     */
    public record Version(
            String version,
            int endpoints,
            RolloutPlan.Role state,
            String why,
            boolean current,
            boolean held,
            Optional<Integer> percent,
            Optional<String> progress) {
        static Version of(RolloutPlan.Entry entry, RolloutStatus rollout) {
            boolean canary = entry.role() == RolloutPlan.Role.CANARY;
            return new Version(
                    entry.version().text(),
                    entry.endpoints(),
                    entry.role(),
                    entry.why(),
                    entry.version().equals(rollout.plan().current()),
                    entry.held(),
                    canary ? Optional.of(entry.percent()) : Optional.empty(),
                    canary ? rollout.progress() : Optional.empty());
        }
    }

    /** Returns the number of endpoints from which clients get responses. */
    public long servingEndpoints() {
        return endpoints.stream()
                .filter(endpoint -> endpoint.condition.serves())
                .count();
    }

    /**
     * Returns a copy that lists at most {@code limit} endpoints and records the total number in {@code endpointCount}.
     * Healthy endpoints are omitted first.
     */
    ApplicationEntry withEndpointLimit(int limit) {
        List<Endpoint> shown = endpoints.size() <= limit
                ? endpoints
                : endpoints.stream()
                        .sorted(Comparator.comparing(endpoint -> endpoint.condition.isFit()))
                        .limit(limit)
                        .toList();
        Optional<Integer> count = Optional.of(Math.max(endpointCount.orElse(0), endpoints.size()));
        return new ApplicationEntry(
                name,
                protocol,
                domains,
                waiting,
                forgottenAt,
                figures,
                errors,
                shown,
                versions,
                count,
                requestsByLoadBalancer);
    }
}
