package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.process.Problem;
import java.time.Instant;
import java.util.Optional;

/**
 * A notification that an incident began or ended.
 *
 * @param began when it was first seen
 * @param ended empty if it goes on
 * @param maintenance whether it ended only because an operator announced maintenance
 */
record AlertMessage(Finding finding, Instant began, Optional<Instant> ended, boolean maintenance) {
    AlertMessage(Finding finding, Instant began, Optional<Instant> ended) {
        this(finding, began, ended, false);
    }

    /** The same end, because of maintenance. */
    AlertMessage byMaintenance() {
        return new AlertMessage(finding, began, ended, true);
    }

    /** What happened, in a few words. */
    String title() {
        return maintenance
                ? finding.object() + " is in maintenance"
                : (ended.isPresent() ? "Solved: " : "") + finding.summary();
    }

    /** One sentence for people. */
    String text() {
        if (maintenance) {
            return title() + " now. If it is still in trouble after that, you hear of it again";
        }
        return ended.isPresent() || finding.message().isEmpty()
                ? title()
                : Problem.sentence(finding.summary(), finding.message());
    }
}
