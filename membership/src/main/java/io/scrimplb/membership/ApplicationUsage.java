package io.scrimplb.membership;

import java.util.List;
import java.util.Map;

/**
 * Describes how one load balancer is using a backend's endpoints of one application.
 *
 * @param waiting the number of requests and TCP sessions waiting for an endpoint
 * @param activity a value that changes whenever a request or session begins or ends at these endpoints
 * @param versions the state of each version; reported only in the modes {@link HoldMode#CANARY} and {@link
 *     HoldMode#SWITCH}
 */
public record ApplicationUsage(
        int waiting, long activity, List<OfEndpoint> endpoints, Map<String, VersionState> versions) {
    /** A load balancer reports versions and probes endpoints for at most this many applications per backend. */
    public static final int MAX_DEPLOYS = 32;

    public ApplicationUsage {
        waiting = Math.max(0, waiting);
        endpoints = List.copyOf(endpoints);
        versions = Map.copyOf(versions);
    }

    /**
     * Whether an endpoint gets new requests, assuming that its backend has not paused the application or put it to
     * sleep.
     */
    public enum EndpointRole {
        SERVING,
        /** The endpoint has weight 0. */
        STANDBY,
        /** The endpoint is waiting because a different version is serving. */
        WAITING,
        /** The endpoint is no longer announced and is finishing its requests. */
        WITHDRAWN
    }

    /** The rollout state of a version at the load balancer. */
    public enum VersionState {
        CURRENT,
        /** The version was current until recently, and would become current again if it returned. */
        RECENT,
        /** Another version was promoted, or an operator has put this version on hold. */
        REPLACED,
        ROLLED_BACK
    }

    /**
     * The usage of one endpoint.
     *
     * @param name the {@link Application#endpointName}
     * @param works whether the load balancer has connected to the endpoint and knows of no failure
     * @param requests the number of in-flight requests, excluding streams
     * @param streams the number of WebSockets and other long-lived connections or responses
     */
    public record OfEndpoint(String name, EndpointRole role, boolean works, int requests, int streams) {
        public OfEndpoint {
            requests = Math.max(0, requests);
            streams = Math.max(0, streams);
        }
    }
}
