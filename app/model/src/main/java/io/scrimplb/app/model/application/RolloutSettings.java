package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.HashKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Controls how requests are divided among an application's versions.
 *
 * @param gate whether to keep incompatible versions from serving requests side by side. If false, the version that has
 *     these settings is treated as compatible with all others
 * @param prefer which version to favor; ignored during a canary release
 * @param canary the percentage of clients that get the new version, from 0 to 100; empty for no canary release
 * @param canaryKey how clients are identified during a canary release
 * @param pin a header or cookie that lets a request choose its version
 * @param automatic the rules for automatic promotion and rollback. If present, they set the percentage instead of
 *     {@code canary}
 */
public record RolloutSettings(
        boolean gate,
        Prefer prefer,
        OptionalInt canary,
        HashKey canaryKey,
        Optional<HashKey> pin,
        Optional<Automatic> automatic) {
    /**
     * The default settings. Compatible versions serve requests side by side. A version that is incompatible with those
     * in service is held back.
     */
    public static final RolloutSettings DEFAULT = new RolloutSettings(
            true, Prefer.NONE, OptionalInt.empty(), HashKey.CLIENT, Optional.empty(), Optional.empty());

    /**
     * Selects the preferred version. Other versions receive only the requests that the preferred version cannot take.
     */
    public enum Prefer {
        NONE,
        HIGHER,
        LOWER
    }

    /**
     * The criteria for advancing or rolling back an automatic rollout.
     *
     * @param steps the percentages of clients in ascending order, each from 1 to 99; never empty. The new version is
     *     promoted after the last step
     * @param stepTime the minimum duration of a step
     * @param minRequests the minimum number of requests that each of the two versions must receive during a step
     * @param maxExtraErrors the allowed increase in the new version's error rate, in percentage points
     * @param maxExtraLatency the allowed increase in the new version's median response time, in percent
     */
    public record Automatic(
            List<Integer> steps, Duration stepTime, int minRequests, int maxExtraErrors, int maxExtraLatency) {
        public static final int MAX_STEPS = 10;

        /**
         * Drops out-of-range steps and sorts the rest. The steps may come from another cluster member, which cannot be
         * trusted to have validated them.
         */
        public Automatic {
            List<Integer> valid = steps.stream()
                    .filter(step -> step > 0 && step < 100)
                    .sorted()
                    .limit(MAX_STEPS)
                    .toList();
            steps = valid.isEmpty() ? List.of(1) : valid;
        }
    }

    public boolean hasCanary() {
        return canary.isPresent() || automatic.isPresent();
    }

    /**
     * Returns the percentage of clients to send to the new version. For an automatic rollout, this depends on {@code
     * step}. Otherwise it is the fixed {@code canary} setting, which may be empty.
     */
    public OptionalInt canary(int step) {
        return automatic
                .map(plan -> OptionalInt.of(plan.steps.get(Math.min(step, plan.steps.size() - 1))))
                .orElse(canary);
    }
}
