package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.List;

/**
 * The traffic that the proxy is sending to one application on one cluster member.
 *
 * @param upstream the full name of the application's upstream
 * @param waiting the number of queued requests and sessions, or 0 if all of the member's endpoints are out of service
 * @param activity a counter that grows whenever a request to these endpoints starts or ends; compare two readings to
 *     tell whether there was traffic in between
 */
public record UpstreamUsage(String upstream, int waiting, long activity, List<OfEndpoint> endpoints) {
    public UpstreamUsage {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * Tells whether an endpoint should receive new requests. The role stays the same while the application is paused or
     * asleep.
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
     */
    static UpstreamUsage of(Upstream upstream, List<Endpoint> present, List<Endpoint> withdrawn) {
        List<OfEndpoint> all = new ArrayList<>();
        long activity = 0;
        for (Endpoint endpoint : present) {
            boolean waits = upstream.balancer().keepsWaiting(endpoint, System.nanoTime());
            all.add(of(endpoint, endpoint.weight() == 0 ? Role.STANDBY : waits ? Role.WAITING : Role.SERVING));
            activity += endpoint.state().counters().begun()
                    + endpoint.state().counters().ended();
        }
        // A removed endpoint keeps serving requests until the new spec takes effect and marks it as retired.
        withdrawn.forEach(
                endpoint -> all.add(of(endpoint, endpoint.state().retired() ? Role.WITHDRAWN : Role.SERVING)));
        boolean inService =
                present.stream().anyMatch(endpoint -> !endpoint.state().health().outOfService());
        return new UpstreamUsage(upstream.name(), inService ? upstream.queue().size() : 0, activity, all);
    }

    private static OfEndpoint of(Endpoint endpoint, Role role) {
        EndpointState state = endpoint.state();
        EndpointHealth health = state.health();
        boolean works = health.ejection().wasConnected()
                && !health.ejection().isEjected()
                && !health.has(EndpointFact.UNHEALTHY)
                && !health.has(EndpointFact.UNCHECKED);
        // Read inFlight before streams. In the opposite order, a stream that ends between the two reads would make the
        // request count too low.
        int inFlight = state.inFlight();
        int streams = Math.min(inFlight, state.streams());
        return new OfEndpoint(endpoint.name(), role, works, inFlight - streams, streams);
    }
}
