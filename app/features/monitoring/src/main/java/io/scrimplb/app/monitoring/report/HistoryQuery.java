package io.scrimplb.app.monitoring.report;

/**
 * A query for traffic history.
 *
 * @param name the name of the application or load balancer; empty for the fleet scope
 */
public record HistoryQuery(HistorySpan span, Scope scope, String name) {
    /** The traffic that a query covers. */
    public enum Scope {
        /** All traffic of all load balancers. */
        FLEET,
        APPLICATION,
        LOAD_BALANCER
    }
}
