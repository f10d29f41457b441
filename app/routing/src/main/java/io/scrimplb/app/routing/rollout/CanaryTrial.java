package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.RolloutMessage.Evidence;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** One step of an automatic roll-out: what all load balancers have seen of the two versions since it began. Not thread-safe. */
final class CanaryTrial {
    /** Each start of a load balancer has another id. Further ones are not counted. */
    static final int MAX_LOAD_BALANCERS = 64;

    private final Map<String, Evidence> others = new HashMap<>();
    private final RolloutSettings.Automatic rules;
    private final boolean downgrade;
    private Evidence own;
    private Duration elapsed = Duration.ZERO;

    /** An endpoint that is ejected gets no requests, so its failures would be few among the earlier successes. */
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
     * Adds requests of this load balancer, and the time in which they ended.
     *
     * @param fit whether the canary's endpoints are fit for requests
     */
    void add(VersionSample current, VersionSample canary, boolean fit, Duration time) {
        own = new Evidence(canary(), own.current().plus(current), own.canary().plus(canary), fit);
        elapsed = elapsed.plus(time);
        fitFor = fit ? fitFor.plus(time) : Duration.ZERO;
    }

    /** Replaces what another load balancer has seen. */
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
        // Raw TCP has no responses.
        CanaryJudge.Verdict verdict = current.latencies().count() == 0
                ? CanaryJudge.judge(rules, current, canary, elapsed)
                : CanaryJudge.judge(rules, current.countingUnanswered(), canary.countingUnanswered(), elapsed);
        if (verdict.result() == CanaryJudge.Result.BAD) {
            return verdict;
        }
        if (downgrade) {
            // It may be a forgotten machine that has started.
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
