package io.scrimplb.membership.jgroups;

/**
 * The failure detection timeouts and merge report intervals for a given cluster size, in milliseconds.
 *
 * <p>A member is suspected if it does not respond to a heartbeat request. The new view follows about half a second
 * later. Above {@value #FULL_SPEED_MEMBERS} members all values increase, because membership changes keep members busy
 * for longer. At 100 members, {@code loadBalancerWaitsMillis} is doubled and the other values are five times as long.
 *
 * @param loadBalancerWaitsMillis how long a load balancer waits for a heartbeat
 * @param backendWaitsMillis how long a backend waits for a heartbeat. A long wait does not affect clients, whereas
 *     backends that give up on their load balancers too early cause many handshakes
 * @param heartbeatMillis a connection to a member outside the view is pinged after being idle for 1.5 times this value
 * @param timeoutMillis the idle time after which a connection with an unanswered ping is closed
 * @param minReportMillis the minimum interval between reports to other partitions
 * @param maxReportMillis JGroups picks each report interval at random between 0.5 and 1.5 times this value
 */
record ClusterIntervals(
        long loadBalancerWaitsMillis,
        long backendWaitsMillis,
        long heartbeatMillis,
        long timeoutMillis,
        long minReportMillis,
        long maxReportMillis) {
    static final int FULL_SPEED_MEMBERS = 25;

    private static final long ANSWER_MILLIS = 2_000;
    private static final long HEARTBEAT_MILLIS = 500;
    private static final long TIMEOUT_MILLIS = 2_500;
    private static final long MIN_REPORT_MILLIS = 1_000;
    private static final long MAX_REPORT_MILLIS = 2_000;

    /**
     * Controls how fast the intervals grow in clusters larger than {@link #FULL_SPEED_MEMBERS}. This many extra members
     * double an interval, twice as many triple it, and so on.
     */
    private static final double MEMBERS_PER_STEP = 18.75;

    static ClusterIntervals of(int members) {
        double steps = Math.max(0, members - FULL_SPEED_MEMBERS) / MEMBERS_PER_STEP;
        double factor = 1 + steps;
        return new ClusterIntervals(
                Math.round(ANSWER_MILLIS * (1 + steps / 4)),
                Math.round(ANSWER_MILLIS * factor),
                Math.round(HEARTBEAT_MILLIS * factor),
                Math.round(TIMEOUT_MILLIS * factor),
                Math.round(MIN_REPORT_MILLIS * factor),
                Math.round(MAX_REPORT_MILLIS * factor));
    }
}
