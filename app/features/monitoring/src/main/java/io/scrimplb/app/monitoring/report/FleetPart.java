package io.scrimplb.app.monitoring.report;

import io.scrimplb.io.KebabCase;

/**
 * The parts of a load balancer's state that can be queried. The parts that are not long lists all come from one
 * {@link BalancerStatus}.
 */
public enum FleetPart {
    APPLICATIONS,
    LOAD_BALANCERS,
    MEMBERS,
    ROUTES,
    LISTENERS,
    CERTIFICATES,
    SEEDS,
    PROBLEMS,
    /** Recent events. The argument is an {@link EventQuery}. */
    EVENTS,
    /** The requests that failed or were slow. The argument is a {@code LogQuery}, as for the next two parts. */
    REQUESTS,
    /** Single requests. */
    LOG,
    /** The requests of a period, added up. */
    SUMMARY,
    /** The traffic history. The argument is a {@link HistoryQuery}. */
    HISTORY,
    /**
     * The total traffic, followed by the usage of individual applications. A query for this part takes an {@link
     * OverviewQuery}, which selects the applications.
     */
    OVERVIEW,
    /**
     * Traffic and availability per day. A query for this part takes an application name as its argument, or an empty
     * string for all traffic.
     */
    USAGE,
    /** A {@link CacheReport} for the application that the argument names, or for all if it is empty. */
    CACHE,
    /** The load of the load balancer's machine, and the number of requests in flight to each member. */
    MACHINES;

    private final String label = KebabCase.of(this);

    /** Returns whether the answer comes from the request log on disk, which may be slow. */
    boolean readsDisk() {
        return this == REQUESTS || this == LOG || this == SUMMARY;
    }

    /** Returns this constant's name as written in peer messages and JSON responses. */
    public String label() {
        return label;
    }
}
