package io.scrimplb.app.monitoring.report;

import java.util.Locale;

/** The parts of a load balancer's state that can be queried. */
public enum FleetPart {
    APPLICATIONS,
    LOAD_BALANCERS,
    MEMBERS,
    ROUTES,
    LISTENERS,
    CERTIFICATES,
    SEEDS,
    PROBLEMS,
    /** Recent events. The argument is an {@link EventQuery}, a timestamp or empty. */
    EVENTS,
    /** Recent requests that failed or were slow. */
    REQUESTS,
    /** Recent requests with their client addresses. The argument is a {@code LogQuery}. */
    LOG,
    /** The traffic history. The argument is a {@link HistoryQuery}. */
    HISTORY,
    /**
     * The total traffic, followed by the selected applications and their usage. The argument is an {@link
     * OverviewQuery}.
     */
    OVERVIEW,
    /** The daily usage of the application named by the argument, or of all traffic if it is empty. */
    USAGE,
    /** Each load balancer's host load and its number of requests in flight to each member. */
    MACHINES;

    private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Returns the name used in peer messages and as the field name of the list in responses. */
    public String label() {
        return label;
    }
}
