package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutMessage.Evidence;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the measurements of all load balancers for the canary and the current version during one step of an
 * automatic rollout. Immutable.
 *
 * @param others the measurements of the other load balancers, by ID
 * @param fitFor how long all canary endpoints have been healthy. The failure rate alone would not reveal a broken
 *     endpoint, because the proxy soon stops sending requests to it
 */
record CanaryTrial(
        RolloutSettings.Automatic rules,
        boolean downgrade,
        Evidence own,
        Map<String, Evidence> others,
        Duration elapsed,
        Duration fitFor) {
    /**
     * Maximum number of peers with stored measurements. The cap is needed because every restart gives a peer a new ID.
     */
    static final int MAX_LOAD_BALANCERS = 64;

    static CanaryTrial start(ApplicationVersion current, ApplicationVersion canary, RolloutSettings.Automatic rules) {
        var nothing = new Evidence(canary, VersionSample.EMPTY, VersionSample.EMPTY, true);
        return new CanaryTrial(rules, canary.isOlderThan(current), nothing, Map.of(), Duration.ZERO, Duration.ZERO);
    }

    ApplicationVersion canary() {
        return own.version();
    }

    /**
     * Adds this load balancer's measurements for an interval of length {@code time}.
     *
     * @param fit whether all of the canary's endpoints are healthy
     */
    CanaryTrial withSamples(VersionSample current, VersionSample canary, boolean fit, Duration time) {
        var sum =
                new Evidence(canary(), own.current().plus(current), own.canary().plus(canary), fit);
        return new CanaryTrial(
                rules, downgrade, sum, others, elapsed.plus(time), fit ? fitFor.plus(time) : Duration.ZERO);
    }

    /** Replaces the measurements reported by another load balancer. */
    CanaryTrial withReport(String from, Evidence evidence) {
        if (!evidence.version().equals(canary())
                || (others.size() >= MAX_LOAD_BALANCERS && !others.containsKey(from))) {
            return this;
        }
        Map<String, Evidence> next = new HashMap<>(others);
        next.put(from, evidence);
        return new CanaryTrial(rules, downgrade, own, next, elapsed, evidence.fit() ? fitFor : Duration.ZERO);
    }

    CanaryJudge.Verdict judge() {
        VersionSample current = own.current();
        VersionSample canary = own.canary();
        for (Evidence other : others.values()) {
            current = current.plus(other.current());
            canary = canary.plus(other.canary());
        }
        // Count unanswered requests as failures only if we have seen responses from the current version. Some
        // applications, such as raw TCP services, have no responses that we can measure.
        CanaryJudge.Verdict verdict = current.latencies().count() == 0
                ? CanaryJudge.judge(rules, current, canary, elapsed)
                : CanaryJudge.judge(rules, current.countingUnanswered(), canary.countingUnanswered(), elapsed);
        if (verdict.result() == CanaryJudge.Result.BAD) {
            return verdict;
        }
        if (downgrade) {
            // Never promote an older version automatically. Someone may simply have booted an outdated machine.
            return undecided("it is older than the current version, so it must be promoted manually");
        }
        boolean good = verdict.result() == CanaryJudge.Result.GOOD;
        if (!own.fit() || (good && fitFor.compareTo(rules.stepTime()) < 0)) {
            return undecided("an instance was recently unavailable; the roll-out is paused until this version has"
                    + " been fully healthy for as long as one step of the roll-out lasts (step-time)");
        }
        return verdict;
    }

    private static CanaryJudge.Verdict undecided(String why) {
        return new CanaryJudge.Verdict(CanaryJudge.Result.UNDECIDED, why);
    }
}
