package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.process.Problem;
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
        /** An operator has announced maintenance. */
        MAINTENANCE,
        /** The member that reported it is away. */
        UNKNOWN
    }

    AlertMessage(Finding finding, Instant began, Optional<Instant> ended) {
        this(finding, began, ended, Outcome.SOLVED);
    }

    /** The same end, because of maintenance. */
    AlertMessage byMaintenance() {
        return new AlertMessage(finding, began, ended, Outcome.MAINTENANCE);
    }

    /** What happened, in a few words. */
    String title() {
        return switch (outcome) {
            case SOLVED -> (ended.isPresent() ? "Solved: " : "") + finding.summary();
            case MAINTENANCE -> finding.object() + " is in maintenance";
            case UNKNOWN -> "No longer watched: " + finding.summary();
        };
    }

    /** One sentence for people. */
    String text() {
        return switch (outcome) {
            case SOLVED ->
                ended.isPresent() || finding.message().isEmpty()
                        ? title()
                        : Problem.sentence(finding.summary(), finding.message());
            case MAINTENANCE -> title() + " now. If it is still in trouble after that, you hear of it again";
            case UNKNOWN -> title() + ". Only " + finding.reporter() + " can tell whether it is solved, and it is away";
        };
    }
}
