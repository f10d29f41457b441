package io.scrimplb.app.monitoring.alert;

import java.time.Instant;
import java.util.Optional;

/**
 * A notification that an incident began or ended.
 *
 * @param began when it was first seen
 * @param ended empty if it goes on
 * @param outcome why it ended
 */
record AlertMessage(TrackedProblem tracked, Instant began, Optional<Instant> ended, Outcome outcome) {
    enum Outcome {
        SOLVED,
        /** Another problem has the same summary, such as the next mistake in a file. */
        CHANGED,
        /** An operator has announced maintenance. */
        MAINTENANCE,
        /** The member that reported it is away. */
        UNKNOWN
    }

    AlertMessage(TrackedProblem tracked, Instant began, Optional<Instant> ended) {
        this(tracked, began, ended, Outcome.SOLVED);
    }

    /** The same end, for another reason. */
    AlertMessage as(Outcome other) {
        return new AlertMessage(tracked, began, ended, other);
    }

    /** What happened, in a few words. */
    String title() {
        return switch (outcome) {
            case SOLVED ->
                (ended.isPresent() ? "Solved: " : "") + tracked.problem().summary();
            case MAINTENANCE -> tracked.problem().object() + " is in maintenance";
            case CHANGED -> "Changed: " + tracked.problem().summary();
            case UNKNOWN -> "No longer watched: " + tracked.problem().summary();
        };
    }

    /** One sentence for people. */
    String text() {
        return switch (outcome) {
            case SOLVED -> ended.isPresent() ? title() : tracked.problem().sentence();
            case MAINTENANCE -> title() + " now. You will get another alert if the problem persists afterwards";
            case CHANGED -> title() + ". One cause is gone, but 'scrimp status' shows another";
            case UNKNOWN ->
                title() + ". Only " + tracked.problem().reporter() + " can tell whether it is solved, and it is away";
        };
    }
}
