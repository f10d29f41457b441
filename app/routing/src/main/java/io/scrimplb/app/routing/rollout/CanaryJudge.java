package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.time.Duration;
import java.util.Locale;

/**
 * Compares a canary with the current version. The canary fails if it is worse by more than the configured margin and
 * the difference is statistically significant. Failure rates are compared with the G-test (Sokal and Rohlf, "Biometry",
 * 1981). Response times are compared with the Mann-Whitney test (Annals of Mathematical Statistics 18(1), 1947), which
 * makes no assumption about their distribution. Stateless.
 */
final class CanaryJudge {
    /**
     * The significance threshold in standard deviations. It is higher than the usual 2 because the test is repeated
     * every second, which increases the chance of a false alarm.
     */
    private static final double SIGNIFICANT = 3.5;

    /**
     * Minimum number of failed requests before a canary is rolled back. It must be low, because the proxy soon stops
     * sending requests to a failing endpoint.
     */
    private static final int LEAST_FAILURES = 5;

    private static final int LEAST_RESPONSES = 30;

    /**
     * The initial period in which a canary is not rolled back for being slow. A version that has just started needs
     * time to warm up.
     */
    private static final Duration WARM_UP = Duration.ofSeconds(20);

    /**
     * The minimum slowdown for which a canary can fail. Smaller differences go unnoticed by users, and may just reflect
     * different hardware.
     */
    private static final double NOTICEABLE_SECONDS = 0.002;

    private static final double MEDIAN = 0.5;

    private CanaryJudge() {}

    enum Result {
        UNDECIDED,
        GOOD,
        BAD
    }

    /** @param why the explanation shown to the user, such as "it failed 12.0 % of 500 requests, ..." */
    record Verdict(Result result, String why) {}

    /**
     * Decides whether a canary has passed its current rollout step, has failed, or needs further observation.
     *
     * @param elapsed the time since the step began
     */
    static Verdict judge(
            RolloutSettings.Automatic rules, VersionSample current, VersionSample canary, Duration elapsed) {
        boolean failsMore = 100 * (canary.failureShare() - current.failureShare()) > rules.maxExtraErrors();
        boolean isSlower = isSlower(current.latencies(), canary.latencies(), rules.maxExtraLatency());
        if (current.requests() >= rules.minRequests()) {
            if (failsMore && canary.failures() >= LEAST_FAILURES && failureScore(current, canary) > SIGNIFICANT) {
                return new Verdict(Result.BAD, failures(current, canary));
            }
            boolean warm = elapsed.compareTo(WARM_UP) >= 0 || elapsed.compareTo(rules.stepTime()) >= 0;
            if (isSlower
                    && warm
                    && canary.latencies().count() >= LEAST_RESPONSES
                    && latencyScore(current.latencies(), canary.latencies()) > SIGNIFICANT) {
                return new Verdict(Result.BAD, latencies(current, canary));
            }
        }
        if (Math.min(current.requests(), canary.requests()) < rules.minRequests()) {
            return new Verdict(
                    Result.UNDECIDED,
                    "too few requests for a comparison: this version has received " + canary.requests()
                            + " and the current version " + current.requests() + ", but each needs "
                            + rules.minRequests());
        }
        if (failsMore || isSlower) {
            return new Verdict(
                    Result.UNDECIDED,
                    (failsMore ? failures(current, canary) : latencies(current, canary))
                            + "; the difference is not yet statistically significant");
        }
        long left = rules.stepTime().minus(elapsed).toSeconds();
        return left > 0
                ? new Verdict(
                        Result.UNDECIDED,
                        "it has performed well over " + canary.requests()
                                + " requests; the next step of the roll-out is in " + left + " s")
                : new Verdict(Result.GOOD, "it performed well over " + canary.requests() + " requests");
    }

    private static boolean isSlower(LatencyDistribution current, LatencyDistribution canary, int maxExtraPercent) {
        double usual = current.percentile(MEDIAN);
        double extra = canary.percentile(MEDIAN) - usual;
        return usual > 0 && extra > NOTICEABLE_SECONDS && 100 * extra > maxExtraPercent * usual;
    }

    /** Returns the square root of the G statistic, which can be interpreted as a number of standard deviations. */
    private static double failureScore(VersionSample current, VersionSample canary) {
        double common = current.plus(canary).failureShare();
        return Math.sqrt(2 * (divergence(current, common) + divergence(canary, common)));
    }

    private static double divergence(VersionSample sample, double expected) {
        double seen = sample.failureShare();
        return sample.requests() * (term(seen, expected) + term(1 - seen, 1 - expected));
    }

    private static double term(double seen, double expected) {
        return seen == 0 ? 0 : seen * Math.log(seen / expected);
    }

    /**
     * Returns the z-score of the Mann-Whitney U statistic, which is positive if the canary is slower. The usual
     * correction for ties is omitted, so the score errs on the side of finding no difference.
     */
    private static double latencyScore(LatencyDistribution current, LatencyDistribution canary) {
        double quicker = 0;
        double u = 0;
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            u += canary.count(bucket) * (quicker + current.count(bucket) / 2.0);
            quicker += current.count(bucket);
        }
        double m = current.count();
        double n = canary.count();
        return (u - m * n / 2) / Math.sqrt(m * n * (m + n + 1) / 12);
    }

    private static String failures(VersionSample current, VersionSample canary) {
        return String.format(
                Locale.ROOT,
                "it failed %.1f %% of %d requests, compared with %.1f %% for the current version",
                100 * canary.failureShare(),
                canary.requests(),
                100 * current.failureShare());
    }

    private static String latencies(VersionSample current, VersionSample canary) {
        return String.format(
                Locale.ROOT,
                "its median response time was %.1f ms over %d requests, compared with %.1f ms for the"
                        + " current version",
                1000 * canary.latencies().percentile(MEDIAN),
                canary.latencies().count(),
                1000 * current.latencies().percentile(MEDIAN));
    }
}
