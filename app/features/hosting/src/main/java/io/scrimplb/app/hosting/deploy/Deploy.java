package io.scrimplb.app.hosting.deploy;

import io.scrimplb.membership.HoldMode;
import java.time.Duration;
import java.util.Set;

/** A deploy in progress. Not thread-safe. */
interface Deploy {
    /** How long to wait for all load balancers to respond. */
    Duration ANSWER = Duration.ofSeconds(20);

    DeployProgress progress();

    /** Advances the deploy as far as currently possible. Not called after the deploy has ended. */
    void step(long nowNanos);

    /** Returns the names of the applications to which {@link #mode} currently applies. */
    default Set<String> applications() {
        return Set.of(progress().application());
    }

    HoldMode mode();

    Overlay.Extras extras(String application);

    /** Returns whether the application must not be put to sleep or woken up now, because that would interfere. */
    default boolean needsItAlone() {
        return false;
    }

    /** Returns the applications that this deploy may have replaced by now without changing their endpoints. */
    default Set<String> restarted() {
        return Set.of();
    }

    /** Called when the caller's command has exited. Repeated calls have no effect. */
    default void commandEnded(boolean succeeded, long nowNanos) {}
}
