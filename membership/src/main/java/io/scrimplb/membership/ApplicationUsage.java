package io.scrimplb.membership;

import java.util.List;
import java.util.Map;

/**
 * What one load balancer does with the endpoints that a backend has for one application.
 *
 * @param waiting requests and TCP sessions that wait for an endpoint
 * @param activity changes whenever a request or session begins or ends at these endpoints
 * @param versions only in the modes {@link HoldMode#CANARY} and {@link HoldMode#SWITCH}
 */
public record ApplicationUsage(
        int waiting, long activity, List<OfEndpoint> endpoints, Map<String, VersionState> versions) {
    /** Applications of one backend whose versions a load balancer tells, and whose endpoints it tries. */
    public static final int MAX_DEPLOYS = 32;

    public ApplicationUsage {
        waiting = Math.max(0, waiting);
        endpoints = List.copyOf(endpoints);
        versions = Map.copyOf(versions);
    }

    /** Whether an endpoint gets new requests when it is not held. */
    public enum EndpointRole {
        SERVING,
        /** Its weight is 0. */
        STANDBY,
        /** Another version serves. */
        WAITING,
        /** It is no longer announced, and finishes its requests. */
        WITHDRAWN
    }

    /** What the load balancer remembers about a version. */
    public enum VersionState {
        CURRENT,
        /** It has been the current one until a moment ago, and would be again if it came back. */
        RECENT,
        /** Another version was promoted, or a person holds it. */
        REPLACED,
        ROLLED_BACK
    }

    /**
     * One endpoint.
     *
     * @param name as {@link Application#endpointName}
     * @param works whether the load balancer has connected to it, and knows of no failure
     * @param requests in flight, without the streams
     * @param streams WebSockets and other connections or responses that last
     */
    public record OfEndpoint(String name, EndpointRole role, boolean works, int requests, int streams) {
        public OfEndpoint {
            requests = Math.max(0, requests);
            streams = Math.max(0, streams);
        }
    }
}
