package io.scrimplb.proxy.health;

import java.util.List;

/**
 * Decides which endpoints to eject for error responses. An endpoint is ejected only if its error rate is much higher
 * than that of the others. If all endpoints return errors, they probably have a common cause, such as the database, and
 * ejection would not help.
 */
public final class OutlierDetector {
    /** An endpoint is ejected for errors only if at least this fraction of its responses are errors. */
    static final double MIN_SHARE = 0.5;

    /** An endpoint is ejected only if it fails at least four times as often as the other endpoints. */
    static final int TIMES_WORSE = 4;

    /** Minimum number of responses from other endpoints needed for a comparison. */
    static final int MIN_OTHERS = 5;

    private OutlierDetector() {}

    /**
     * An endpoint's response statistics.
     *
     * @param bad its recent errors
     * @param responses its total number of responses
     */
    public record Sample(ErrorWindow bad, long responses) {}

    /**
     * Returns whether an endpoint's error rate is much higher than that of the others.
     *
     * @param others the other endpoints that are in use
     */
    public static boolean isOutlier(Sample candidate, List<Sample> others, long nowNanos) {
        long responses = 0;
        long bad = 0;
        for (Sample other : others) {
            responses += other.bad().responses(other.responses(), nowNanos);
            bad += other.bad().all(nowNanos);
        }
        double share = candidate.bad().countedShare(candidate.responses(), nowNanos);
        return share >= MIN_SHARE && responses >= MIN_OTHERS && share * responses >= TIMES_WORSE * (double) bad;
    }

    /**
     * Returns whether one more endpoint can be ejected for poor responses without exceeding {@code maxPercent}.
     * Endpoints that are down for other reasons are left out of the calculation. For example, if nine of ten endpoints
     * are unreachable, the last one counts as 100%.
     *
     * @param candidate the endpoint to eject
     * @param all all endpoints of the upstream, including {@code candidate}
     * @param maxPercent the maximum percentage of ejected endpoints, from 0 to 100
     */
    public static boolean mayEject(EndpointHealth candidate, List<EndpointHealth> all, int maxPercent) {
        long aside = 1
                + all.stream()
                        .filter(other -> other.ejection().isEjectedForResponses())
                        .count();
        long staying =
                all.stream().filter(other -> other != candidate && other.fit()).count();
        return aside * 100 <= (aside + staying) * maxPercent;
    }
}
