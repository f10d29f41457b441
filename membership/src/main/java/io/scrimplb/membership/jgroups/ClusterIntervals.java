package io.scrimplb.membership.jgroups;

/**
 * How long members wait for each other, and how often they report to other partitions, depending on the size of the cluster. All in ms.
 *
 * <p>A member is suspected if it was asked for a heartbeat and stays silent. The new view follows about half a second later. Above
 * {@value #FULL_SPEED_MEMBERS} members all times grow, because a change of the cluster keeps its members busy for longer.
 *
 * @param loadBalancerWaitsMillis for a heartbeat; twice as long at 100 members
 * @param backendWaitsMillis for a heartbeat; five times as long at 100, as all further times. No client depends on it, and backends that
 *     give up on their load balancers cause many handshakes
 * @param heartbeatMillis a connection to a member outside the view gets a ping after one and a half times this much silence
 * @param timeoutMillis silence after which a connection with an unanswered ping is closed
 * @param minReportMillis shortest time between two reports to other partitions
 * @param maxReportMillis JGroups chooses the time between them at random, from half of this to one and a half of it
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

    /** Every so many members above {@link #FULL_SPEED_MEMBERS} add the base interval once more. */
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
