package io.scrimplb.proxy.telemetry;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The current status of an upstream.
 *
 * @param application the upstream's name
 * @param waiting the number of requests and TCP sessions waiting for an endpoint
 */
public record UpstreamCondition(String application, int waiting, List<OfEndpoint> endpoints) {
    public UpstreamCondition {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * The current status of an endpoint.
     *
     * @param member the ID of the member that announced the endpoint
     * @param backend the endpoint's address, as in the {@code backend} metric label
     * @param inFlight the number of requests and sessions in flight
     * @param facts the reasons to avoid the endpoint, each with its start time; empty if there are none
     * @param stopped whether the application at this endpoint has stopped or is stopping. False if it merely returns
     *     errors, or if its machine is only suspected of having failed
     */
    public record OfEndpoint(
            String member, String backend, int inFlight, Map<EndpointFact, Instant> facts, boolean stopped) {}
}
