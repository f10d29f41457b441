package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.time.Duration;
import java.time.Instant;

/**
 * Which events somebody wants.
 *
 * @param since only later ones
 * @param limit only the newest ones; positive
 * @param object only those about this, such as {@code application blog}; empty for all
 */
public record EventQuery(Instant since, int limit, String object) {

    /** As the argument of {@link FleetPart#EVENTS}. */
    public String text() {
        return since + " " + limit + " " + object;
    }

    /** Reads {@link #text}, only a time, or an empty text for all events. */
    static EventQuery parse(String text) {
        String[] words = text.split(" ", 3);
        Instant since = text.isEmpty() ? Instant.EPOCH.minusSeconds(1) : Instant.parse(words[0]);
        return words.length < 3
                ? new EventQuery(since, Integer.MAX_VALUE, "")
                : new EventQuery(since, Integer.parseInt(words[1]), words[2]);
    }

    EventQuery shifted(Duration by) {
        return new EventQuery(since.plus(by), limit, object);
    }

    /** The changes of an application's document are about the application, too. */
    boolean isAbout(ClusterEvent.Target target) {
        return object.isEmpty()
                || object.equals(target.object())
                || (!target.application().isEmpty()
                        && object.equals(
                                Subject.application(target.application()).toString()));
    }
}
