package io.scrimplb.app.monitoring.alert;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What one role alerts about. Called only on the thread of {@link Alerts}. */
interface IncidentSource {
    /**
     * The result of one poll.
     *
     * @param self the name of this process's machine
     * @param isSender whether this process reports new incidents
     * @param connected the reporters of problems that can still report
     */
    record Findings(String self, List<TrackedProblem> problems, boolean isSender, Set<String> connected) {}

    /** Returns the present problems, or empty if they are not known yet. Incidents then neither begin nor end. */
    Optional<Findings> poll();

    /** Returns how long the last poll kept the thread busy. */
    default long pollNanos() {
        return 0;
    }

    /** Returns whether a problem has disappeared only because the operator has announced maintenance. */
    default boolean isInMaintenance(TrackedProblem tracked, Instant now) {
        return false;
    }
}
