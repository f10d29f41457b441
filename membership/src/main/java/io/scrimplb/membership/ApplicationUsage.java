package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;

/**
 * A report on an application's traffic, sent by a load balancer to a backend. The backend uses it for deploys and for
 * putting idle applications to sleep.
 *
 * @param waiting the number of queued requests and TCP sessions
 * @param activity a value that changes whenever that backend's endpoints start or finish a request or session
 * @param versions the state of each version of the application; filled in only during a deploy that uses {@link
 *     HoldMode#CANARY} or {@link HoldMode#SWITCH}
 * @param drained whether all of that backend's endpoints are drained or disabled
 */
public record ApplicationUsage(
        int waiting,
        long activity,
        List<OfEndpoint> endpoints,
        Map<String, VersionState> versions,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean drained) {
    /** The maximum number of simultaneous deploys that a load balancer monitors for one backend. */
    public static final int MAX_DEPLOYS = 32;

    public ApplicationUsage {
        waiting = Math.max(0, waiting);
        endpoints = List.copyOf(endpoints);
        versions = Map.copyOf(versions);
    }

    /** An endpoint's role in load balancing. The role stays the same while the application is paused or asleep. */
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
        /** The version was current until it recently lost its endpoints. If they return, it becomes current again. */
        RECENT,
        /** Another version was promoted, or an operator has put this version on hold. */
        REPLACED,
        ROLLED_BACK
    }

    /**
     * The usage of one endpoint.
     *
     * @param name the endpoint's name in the member's announcement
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
