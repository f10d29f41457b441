package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes how the proxy is using one member's endpoints in one upstream.
 *
 * @param upstream the full name of the upstream
 * @param waiting the number of queued requests and sessions, or 0 if all of the member's endpoints are out of service
 * @param activity a value that changes whenever an attempt on these endpoints starts or ends
 */
public record UpstreamUsage(String upstream, int waiting, long activity, List<OfEndpoint> endpoints) {
    public UpstreamUsage {
        endpoints = List.copyOf(endpoints);
    }

    /** Indicates whether an endpoint receives new requests, assuming that its application is not paused or asleep. */
    public enum Role {
        SERVING,
        /** The endpoint has weight 0. */
        STANDBY,
        /** The endpoint is unused because another version is serving. */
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

    /** @param withdrawn the member's endpoints that have been removed from this upstream */
    static UpstreamUsage of(Upstream upstream, List<Endpoint> present, List<Endpoint> withdrawn) {
        List<OfEndpoint> all = new ArrayList<>();
        long activity = 0;
        for (Endpoint endpoint : present) {
            boolean waits = upstream.balancer().keepsWaiting(endpoint, System.nanoTime());
            all.add(of(endpoint, endpoint.weight() == 0 ? Role.STANDBY : waits ? Role.WAITING : Role.SERVING));
            activity += endpoint.state().counters().begun()
                    + endpoint.state().counters().ended();
        }
        // Report a removed endpoint as serving until its retired flag is set. Until then, an event loop that still uses
        // the previous spec may send requests to it.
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
