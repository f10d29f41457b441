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
        /** The endpoint's requests and sessions in flight, multiplied by 100 and divided by its weight. */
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
