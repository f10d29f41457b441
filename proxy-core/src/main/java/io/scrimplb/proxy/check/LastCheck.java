package io.scrimplb.proxy.check;

import java.util.OptionalLong;

/**
 * The result of an endpoint's latest health check and the time of its last success.
 *
 * @param passedNanos the {@link System#nanoTime} at which the last successful check ended; empty if no check has passed
 * @param failure why the latest check failed; empty if it passed
 */
public record LastCheck(OptionalLong passedNanos, String failure) {
    /** Indicates that no check has completed yet. */
    public static final LastCheck NONE = new LastCheck(OptionalLong.empty(), "");

    LastCheck next(CheckResult result, long now) {
        return result.kind() == CheckResult.Kind.PASSED
                ? new LastCheck(OptionalLong.of(now), "")
                : new LastCheck(passedNanos, result.reason());
    }
}
