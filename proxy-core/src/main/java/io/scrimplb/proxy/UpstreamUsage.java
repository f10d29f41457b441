package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.List;

/**
 * What the proxy does with the endpoints that one member has in one upstream.
 *
 * @param upstream its full name
 * @param waiting requests and sessions that wait for an endpoint; 0 if none of these could take them, because all are out of service
 * @param activity changes whenever an attempt at these endpoints begins or ends
 */
public record UpstreamUsage(String upstream, int waiting, long activity, List<OfEndpoint> endpoints) {
    public UpstreamUsage {
        endpoints = List.copyOf(endpoints);
    }

    /** Whether an endpoint gets new requests when it is not held. */
    public enum Role {
        SERVING,
        /** Its weight is 0. */
        STANDBY,
        /** Another version serves. */
        WAITING,
        /** It has left the spec, and finishes its requests. */
        WITHDRAWN
    }

    /**
     * One endpoint.
     *
     * @param works whether it has accepted a connection, and no failure is known
     * @param requests in flight, without the streams
     * @param streams WebSockets and other sessions or responses that last
     */
    public record OfEndpoint(String name, Role role, boolean works, int requests, int streams) {}

    /** @param withdrawn endpoints of the member that earlier specs had in this upstream */
    static UpstreamUsage of(Upstream upstream, List<Endpoint> present, List<Endpoint> withdrawn) {
        List<OfEndpoint> all = new ArrayList<>();
        long activity = 0;
        for (Endpoint endpoint : present) {
            boolean waits = upstream.balancer().keepsWaiting(endpoint, System.nanoTime());
            all.add(of(endpoint, endpoint.weight() == 0 ? Role.STANDBY : waits ? Role.WAITING : Role.SERVING));
            activity += endpoint.state().counters().begun()
                    + endpoint.state().counters().ended();
        }
        // Event loops use the spec before until it is retired.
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
        // In this order, a stream that ends meanwhile hides no request.
        int inFlight = state.inFlight();
        int streams = Math.min(inFlight, state.streams());
        return new OfEndpoint(endpoint.name(), role, works, inFlight - streams, streams);
    }
}
