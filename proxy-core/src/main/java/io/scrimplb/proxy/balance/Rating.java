package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;

/**
 * How well an endpoint suits a request, according to a balancing policy.
 *
 * @param value the score, never negative. Lower is better
 */
public record Rating(Measure measure, double value) {
    /** The quantity that a rating measures. */
    public enum Measure {
        /** Requests and sessions in flight, normalized to a weight of 100. */
        LOAD("load"),
        /** Expected response time in seconds, including queueing. */
        EXPECTED_WAIT("expected-wait-seconds"),
        /** Expected CPU or memory utilization, whichever is higher, if the endpoint receives the request. */
        RESOURCE_USE("resource-use");

        private final String label;

        Measure(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    private static final double WEIGHT = 100;

    static Rating load(Endpoint endpoint) {
        return new Rating(Measure.LOAD, endpoint.state().inFlight() * WEIGHT / endpoint.weight());
    }
}
