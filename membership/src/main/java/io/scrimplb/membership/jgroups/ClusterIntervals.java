package io.scrimplb.membership.jgroups;

/**
 * The timeouts and intervals for detecting failed members and network partitions. They get longer in clusters of more
 * than {@value #FULL_SPEED_MEMBERS} members.
 *
 * @param loadBalancerWaitsMillis how long a load balancer waits for the answer to a heartbeat
 * @param backendWaitsMillis how long a backend waits. This is longer, to avoid needless reconnects
 * @param heartbeatMillis the time between heartbeats
 * @param timeoutMillis how long a connection may stay silent, despite pings, before we close it
 * @param minReportMillis the minimum time between attempts to contact other partitions
 * @param maxReportMillis despite its name, the average time between those attempts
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
     * Controls how fast the intervals grow with the cluster size. Most intervals are five times as long with 100
     * members as with 25.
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
