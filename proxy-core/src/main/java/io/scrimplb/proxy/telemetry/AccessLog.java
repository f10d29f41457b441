package io.scrimplb.proxy.telemetry;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Receives a record of each finished request or connection. */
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
     * Returns whether full records are needed. If not, records omit the query, and long texts are cut off. This is
     * called for every request and must be fast.
     */
    boolean enabled();

    /**
     * Decides whether and where a finished request is logged, so that the caller builds a record only if it is needed.
     * This is called on event loops for every request, so it must be fast and must not block.
     *
     * @param application the application, or null if no route matched
     * @param chosen whether the application's settings select the request for logging
     * @return the log to write to, or null if no record is needed
     */
    default @Nullable AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        return chosen && enabled() ? this : null;
    }

    /**
     * Writes a record. This is called on event loops and must not block. A log that cannot keep up must drop records
     * and count them.
     */
    void write(AccessRecord accessRecord);

    /**
     * Frees the state of removed applications. Called outside the event loops after each configuration change. Records
     * for a removed application may still arrive afterwards.
     *
     * @param applications the names of all current applications
     */
    default void retain(Set<String> applications) {}
}
