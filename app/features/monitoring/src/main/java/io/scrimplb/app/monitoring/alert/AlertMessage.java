package io.scrimplb.app.monitoring.alert;

import java.time.Instant;
import java.util.Optional;

/**
 * A notification that an incident began or ended.
 *
 * @param began when the incident was first seen
 * @param ended empty while the incident is ongoing
 * @param outcome why the incident ended
 */
record AlertMessage(TrackedProblem tracked, Instant began, Optional<Instant> ended, Outcome outcome) {
    enum Outcome {
        SOLVED,
        /**
         * The problem is gone, but another with the same summary has taken its place. For example, fixing one error in
         * a file has revealed the next.
         */
        CHANGED,
        /** An operator has announced maintenance. */
        MAINTENANCE,
        /**
         * The cluster member that reported the problem has gone offline, so we cannot tell whether the problem still
         * exists.
         */
        UNKNOWN
    }

    AlertMessage(TrackedProblem tracked, Instant began, Optional<Instant> ended) {
        this(tracked, began, ended, Outcome.SOLVED);
    }

    /** Returns a copy with a different outcome. */
    AlertMessage as(Outcome other) {
        return new AlertMessage(tracked, began, ended, other);
    }

    /** Returns a short title for the notification. */
    String title() {
        return switch (outcome) {
            case SOLVED ->
                (ended.isPresent() ? "Solved: " : "") + tracked.problem().summary();
            case MAINTENANCE -> tracked.problem().object() + " is in maintenance";
            case CHANGED -> "Changed: " + tracked.problem().summary();
            case UNKNOWN -> "No longer watched: " + tracked.problem().summary();
        };
    }

    /** Returns the full text of the notification. */
    String text() {
        return switch (outcome) {
            case SOLVED -> ended.isPresent() ? title() : tracked.problem().sentence();
            case MAINTENANCE ->
                title() + " now. You will get another alert if the problem persists after the maintenance";
            case CHANGED -> title() + ". The problem now has a different cause; run 'scrimp status' for details";
            case UNKNOWN ->
                title() + ". The problem was reported by " + tracked.problem().reporter()
                        + ", which is no longer connected, so it is not known whether the problem is solved";
        };
    }
}
