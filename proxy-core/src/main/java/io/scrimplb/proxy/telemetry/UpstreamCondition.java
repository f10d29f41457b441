package io.scrimplb.proxy.telemetry;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * How an upstream is doing.
 *
 * @param application its name
 * @param waiting requests and TCP sessions that wait for an endpoint
 */
public record UpstreamCondition(String application, int waiting, List<OfEndpoint> endpoints) {
    public UpstreamCondition {
        endpoints = List.copyOf(endpoints);
    }

    /**
     * How an endpoint is doing.
     *
     * @param member id of the member that offers it, as in the spec
     * @param backend its address; the metric label {@code backend}
     * @param inFlight requests and sessions that it has now
     * @param facts what speaks against it, and since when; empty if it is fit for requests
     * @param stopped whether the application there has stopped or is about to. Doubts and bad answers are not enough
     */
    public record OfEndpoint(
            String member, String backend, int inFlight, Map<EndpointFact, Instant> facts, boolean stopped) {}
}
