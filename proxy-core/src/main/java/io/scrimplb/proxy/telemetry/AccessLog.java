package io.scrimplb.proxy.telemetry;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Receives records of finished exchanges. */
public interface AccessLog {
    /** Discards all records. */
    AccessLog OFF = new AccessLog() {
        @Override
        public boolean enabled() {
            return false;
        }

        @Override
        public void write(AccessRecord accessRecord) {}
    };

    /**
     * Returns whether full records are needed. If not, records omit the query and the user agent. This is called for
     * every request and must be fast.
     */
    boolean enabled();

    /**
     * Returns the log that should receive a finished exchange's record. This is called on event loops for every
     * exchange, so it must be fast and must not block.
     *
     * @param application the application, or null if no route matched
     * @param chosen whether the application's settings select the exchange for logging
     * @return the log, or null if no record is needed
     */
    default @Nullable AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        return chosen && enabled() ? this : null;
    }

    /** Writes a record. This is called on event loops and must not block, so excess records are dropped and counted. */
    void write(AccessRecord accessRecord);

    /**
     * Frees the state of removed applications. Called outside the event loops after each configuration change. Records
     * for a removed application may still arrive afterwards.
     *
     * @param applications the names of all current applications
     */
    default void retain(Set<String> applications) {}
}
