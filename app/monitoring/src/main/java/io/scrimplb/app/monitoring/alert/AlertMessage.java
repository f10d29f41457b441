package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.process.Problem;
import java.time.Instant;
import java.util.Optional;

/**
 * A notification that an incident began or ended.
 *
 * @param began when it was first seen
 * @param ended empty if it goes on
 * @param outcome why it ended
 */
record AlertMessage(Finding finding, Instant began, Optional<Instant> ended, Outcome outcome) {
    enum Outcome {
        SOLVED,
        /** Another problem has the same summary, such as the next mistake in a file. */
        CHANGED,
        /** An operator has announced maintenance. */
        MAINTENANCE,
        /** The member that reported it is away. */
        UNKNOWN
    }

    AlertMessage(Finding finding, Instant began, Optional<Instant> ended) {
        this(finding, began, ended, Outcome.SOLVED);
    }

    /** The same end, for another reason. */
    AlertMessage as(Outcome other) {
        return new AlertMessage(finding, began, ended, other);
    }

    /** What happened, in a few words. */
    String title() {
        return switch (outcome) {
            case SOLVED -> (ended.isPresent() ? "Solved: " : "") + finding.summary();
            case MAINTENANCE -> finding.object() + " is in maintenance";
            case CHANGED -> "Changed: " + finding.summary();
            case UNKNOWN -> "No longer watched: " + finding.summary();
        };
    }

    /** One sentence for people. */
    String text() {
        return switch (outcome) {
            case SOLVED ->
                ended.isPresent() || finding.message().isEmpty()
                        ? title()
                        : Problem.sentence(finding.summary(), finding.message(), "");
            case MAINTENANCE -> title() + " now. If it is still in trouble after that, you hear of it again";
            case CHANGED -> title() + ". One cause is gone, but 'scrimp status' shows another";
            case UNKNOWN -> title() + ". Only " + finding.reporter() + " can tell whether it is solved, and it is away";
        };
    }
}
