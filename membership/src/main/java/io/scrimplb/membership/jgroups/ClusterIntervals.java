package io.scrimplb.membership.jgroups;

/**
 * The timing of failure detection and partition merging, in milliseconds. All values grow once the cluster has more
 * than {@value #FULL_SPEED_MEMBERS} members.
 *
 * @param loadBalancerWaitsMillis the heartbeat timeout used by load balancers
 * @param backendWaitsMillis the heartbeat timeout used by backends. It is longer, to avoid needless reconnects
 * @param heartbeatMillis a connection to a member outside the current view is pinged after being idle for 1.5 times
 *     this value
 * @param timeoutMillis how long a connection may stay silent, despite a ping, before it is closed
 * @param minReportMillis the minimum interval between reports to other partitions
 * @param maxReportMillis despite its name, the average interval between those reports. JGroups varies the interval
 *     randomly by up to 50%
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
     * Beyond {@code FULL_SPEED_MEMBERS}, most intervals grow by their base value for every this many members. The
     * number is chosen so that they are five times as long with 100 members as with 25.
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
