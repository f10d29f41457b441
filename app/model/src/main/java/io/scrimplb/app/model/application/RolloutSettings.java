package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.HashKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * How a version of an application gets requests.
 *
 * @param gate false if it is compatible with all versions
 * @param prefer which of the versions that may serve gets the requests; has no effect with a canary
 * @param canary share of the clients for a new version in percent, 0 to 100; empty for no canary
 * @param canaryKey tells clients apart
 * @param pin header or cookie in which a request may name a version; empty for none
 * @param automatic how to promote and roll back without a person; replaces {@code canary}. Empty if only people decide
 */
public record RolloutSettings(
        boolean gate,
        Prefer prefer,
        OptionalInt canary,
        HashKey canaryKey,
        Optional<HashKey> pin,
        Optional<Automatic> automatic) {
    /** Compatible versions serve side by side, and others wait. */
    public static final RolloutSettings DEFAULT = new RolloutSettings(
            true, Prefer.NONE, OptionalInt.empty(), HashKey.CLIENT, Optional.empty(), Optional.empty());

    /** Which version gets the requests. The others take only those that it cannot. */
    public enum Prefer {
        NONE,
        HIGHER,
        LOWER
    }

    /**
     * When a new version gets more clients, and when none.
     *
     * @param steps shares of the clients in percent, ascending, each from 1 to 99; not empty. After the last one, the version is promoted
     * @param stepTime least duration of a step
     * @param minRequests least number of requests that each of the two versions must have had in a step
     * @param maxExtraErrors percentage points by which its share of failed requests may be higher
     * @param maxExtraLatency percent by which its median response time may be longer
     */
    public record Automatic(
            List<Integer> steps, Duration stepTime, int minRequests, int maxExtraErrors, int maxExtraLatency) {
        /** The largest number of steps. */
        public static final int MAX_STEPS = 10;

        /** Drops steps that are out of range and sorts the others, because a member with a join token may announce unchecked steps. */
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

    /** The share of a new version in percent, after so many steps; empty for no canary. */
    public OptionalInt canary(int step) {
        return automatic
                .map(plan -> OptionalInt.of(plan.steps.get(Math.min(step, plan.steps.size() - 1))))
                .orElse(canary);
    }
}
