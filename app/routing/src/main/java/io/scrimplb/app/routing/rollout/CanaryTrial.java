package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutMessage.Evidence;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the measurements of all load balancers for the canary and the current version during one step of an
 * automatic rollout. Not thread-safe.
 */
final class CanaryTrial {
    /**
     * Maximum number of peers whose measurements are counted. A limit is needed because each restart gives a load
     * balancer a new ID.
     */
    static final int MAX_LOAD_BALANCERS = 64;

    private final Map<String, Evidence> others = new HashMap<>();
    private final RolloutSettings.Automatic rules;
    private final boolean downgrade;
    private Evidence own;
    private Duration elapsed = Duration.ZERO;

    /**
     * How long all canary endpoints have been healthy. The failure rate alone would not reveal a broken endpoint,
     * because the proxy soon stops sending requests to it.
     */
    private Duration fitFor = Duration.ZERO;

    CanaryTrial(ApplicationVersion current, ApplicationVersion canary, RolloutSettings.Automatic rules) {
        this.rules = rules;
        this.downgrade = canary.isOlderThan(current);
        this.own = new Evidence(canary, VersionSample.EMPTY, VersionSample.EMPTY, true);
    }

    ApplicationVersion canary() {
        return own.version();
    }

    RolloutSettings.Automatic rules() {
        return rules;
    }

    Evidence own() {
        return own;
    }

    /**
     * Adds this load balancer's measurements for an interval of length {@code time}.
     *
     * @param fit whether all of the canary's endpoints are healthy
     */
    void add(VersionSample current, VersionSample canary, boolean fit, Duration time) {
        own = new Evidence(canary(), own.current().plus(current), own.canary().plus(canary), fit);
        elapsed = elapsed.plus(time);
        fitFor = fit ? fitFor.plus(time) : Duration.ZERO;
    }

    /** Replaces the measurements reported by another load balancer. */
    void received(String from, Evidence evidence) {
        if (evidence.version().equals(canary()) && (others.size() < MAX_LOAD_BALANCERS || others.containsKey(from))) {
            others.put(from, evidence);
            fitFor = evidence.fit() ? fitFor : Duration.ZERO;
        }
    }

    CanaryJudge.Verdict judge() {
        VersionSample current = own.current();
        VersionSample canary = own.canary();
        for (Evidence other : others.values()) {
            current = current.plus(other.current());
            canary = canary.plus(other.canary());
        }
        // Count unanswered requests as failures only if the current version has recorded responses. A raw TCP
        // application never records any, so all its connections would look like failures.
        CanaryJudge.Verdict verdict = current.latencies().count() == 0
                ? CanaryJudge.judge(rules, current, canary, elapsed)
                : CanaryJudge.judge(rules, current.countingUnanswered(), canary.countingUnanswered(), elapsed);
        if (verdict.result() == CanaryJudge.Result.BAD) {
            return verdict;
        }
        if (downgrade) {
            // Never promote an older version automatically, because it may come from a forgotten machine that was
            // started again.
            return undecided("it is older than the current version, so it must be promoted manually");
        }
        boolean good = verdict.result() == CanaryJudge.Result.GOOD;
        if (!own.fit() || (good && fitFor.compareTo(rules.stepTime()) < 0)) {
            return undecided("one of its endpoints is or was unavailable; the roll-out continues once all of them"
                    + " have been healthy for a whole step");
        }
        return verdict;
    }

    private static CanaryJudge.Verdict undecided(String why) {
        return new CanaryJudge.Verdict(CanaryJudge.Result.UNDECIDED, why);
    }
}
