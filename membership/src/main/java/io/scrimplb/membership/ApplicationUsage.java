package io.scrimplb.membership;

import java.util.List;
import java.util.Map;

/**
 * A load balancer's report to a backend about the traffic to one of its applications. The backend needs it to deploy
 * the application or put it to sleep.
 *
 * @param waiting the number of requests and TCP sessions waiting for an endpoint
 * @param activity a value that changes whenever a request or session begins or ends at the backend's endpoints
 * @param versions the state of each version; reported only in the modes {@link HoldMode#CANARY} and {@link
 *     HoldMode#SWITCH}
 */
public record ApplicationUsage(
        int waiting, long activity, List<OfEndpoint> endpoints, Map<String, VersionState> versions) {
    /**
     * Maximum number of simultaneous deploys that a load balancer supports per backend. For any further application, it
     * neither reports versions nor probes endpoints.
     */
    public static final int MAX_DEPLOYS = 32;

    public ApplicationUsage {
        waiting = Math.max(0, waiting);
        endpoints = List.copyOf(endpoints);
        versions = Map.copyOf(versions);
    }

    /**
     * The part that an endpoint plays in load balancing. Pausing the application or putting it to sleep does not change
     * the role.
     */
    public enum EndpointRole {
        SERVING,
        /** The endpoint has weight 0. */
        STANDBY,
        /** The endpoint gets no requests, because they go to another version of the application. */
        WAITING,
        /** The endpoint is no longer announced and is finishing its requests. */
        WITHDRAWN
    }

    /** The rollout state of a version at the load balancer. */
    public enum VersionState {
        CURRENT,
        /** The version was current until recently. It would become current again if its endpoints came back. */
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
