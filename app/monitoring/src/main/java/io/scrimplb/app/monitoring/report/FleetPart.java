package io.scrimplb.app.monitoring.report;

import java.util.Locale;

/** What can be asked of a load balancer. */
public enum FleetPart {
    APPLICATIONS,
    LOAD_BALANCERS,
    MEMBERS,
    ROUTES,
    LISTENERS,
    CERTIFICATES,
    SEEDS,
    PROBLEMS,
    /** The argument is an {@link EventQuery}, a time, or empty. */
    EVENTS,
    /** Those that failed or were slow. */
    REQUESTS,
    /** The last requests with their clients. The argument is a {@code LogQuery}. */
    LOG,
    /** The argument is a {@link HistoryQuery}. */
    HISTORY,
    /** All traffic, and then some applications with their usage. The argument is an {@link OverviewQuery}. */
    OVERVIEW,
    /** The days of the application that the argument names, or of all traffic. */
    USAGE,
    /** The host of each load balancer, and what it has in flight to each member. */
    MACHINES;

    private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Its name between load balancers, and that of the list in answers. */
    public String label() {
        return label;
    }
}
