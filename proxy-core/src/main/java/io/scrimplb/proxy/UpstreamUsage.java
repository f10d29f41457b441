package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.List;

/**
 * The proxy's traffic to one application on one cluster member.
 *
 * @param upstream the full name of the application's upstream
 * @param waiting the number of queued requests and sessions, or 0 if this member has no endpoint in service
 * @param activity a counter that grows whenever a request starts or ends; compare two readings to detect traffic
 * @param drained whether all of the member's endpoints are drained or disabled
 */
public record UpstreamUsage(String upstream, int waiting, long activity, List<OfEndpoint> endpoints, boolean drained) {
    public UpstreamUsage {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * An endpoint's role in serving its application. An endpoint remains {@code SERVING} while the application is
     * paused or asleep.
     */
    public enum Role {
        SERVING,
        /** The endpoint gets no new clients because its weight is 0. */
        STANDBY,
        /** The endpoint is unused because requests go to a different version of the application. */
        WAITING,
        /** The endpoint was removed from the spec and is finishing its requests. */
        WITHDRAWN
    }

    /**
     * The usage of a single endpoint.
     *
     * @param works whether the endpoint has accepted a connection and has no known failure
     * @param requests the number of requests in flight, excluding streams
     * @param streams the number of WebSockets and other long-lived sessions or responses
     */
    public record OfEndpoint(String name, Role role, boolean works, int requests, int streams) {}

    /**
     * Measures the current usage of one member's endpoints in an upstream.
     *
     * @param present the member's endpoints in the current spec
     * @param withdrawn the member's endpoints that were removed from the spec but may still have requests in flight
     * @param keepAwake whether {@link MemberReports#keepAwake} is in effect
     */
    static UpstreamUsage of(
            Upstream upstream, List<Endpoint> present, List<Endpoint> withdrawn, boolean keepAwake, long nowNanos) {
        List<OfEndpoint> all = new ArrayList<>();
        long activity = 0;
        for (Endpoint endpoint : present) {
            boolean waits = upstream.balancer().keepsWaiting(endpoint, nowNanos);
            all.add(of(endpoint, endpoint.weight() == 0 ? Role.STANDBY : waits ? Role.WAITING : Role.SERVING));
            activity += endpoint.state().counters().begun()
                    + endpoint.state().counters().ended();
        }
        // Removing an endpoint takes effect with a delay. Until the proxy marks the endpoint as retired, it still
        // receives requests, so report it as serving.
        withdrawn.forEach(
                endpoint -> all.add(of(endpoint, endpoint.state().retired() ? Role.WITHDRAWN : Role.SERVING)));
        boolean inService =
                present.stream().anyMatch(endpoint -> !endpoint.state().health().outOfService());
        int waiting = Math.max(upstream.queue().size(), keepAwake ? 1 : 0);
        return new UpstreamUsage(
                upstream.name(), inService ? waiting : 0, activity, all, !inService && !present.isEmpty());
    }

    private static OfEndpoint of(Endpoint endpoint, Role role) {
        EndpointState state = endpoint.state();
        EndpointHealth health = state.health();
        boolean works = health.ejection().wasConnected()
                && !health.ejection().isEjected()
                && !health.has(EndpointFact.UNHEALTHY)
                && !health.has(EndpointFact.UNCHECKED);
        // Read inFlight before streams. Otherwise, a stream ending between the two reads could make us undercount the
        // requests.
        int inFlight = state.inFlight();
        int streams = Math.min(inFlight, state.streams());
        return new OfEndpoint(endpoint.name(), role, works, inFlight - streams, streams);
    }
}
