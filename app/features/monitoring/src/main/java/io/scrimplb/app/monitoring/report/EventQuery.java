package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.time.Duration;
import java.time.Instant;

/**
 * A query for events.
 *
 * @param since only events after this time match
 * @param limit the maximum number of events, of which the newest are returned; must be positive
 * @param object the object that events must concern, such as {@code application blog}; empty for any object
 */
public record EventQuery(Instant since, int limit, String object) {

    /** Encodes this query as the argument of {@link FleetPart#EVENTS}. */
    public String text() {
        return since + " " + limit + " " + object;
    }

    /** Parses the output of {@link #text}. Also accepts a bare timestamp, or an empty string for all events. */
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

    /**
     * Returns whether this query includes events about {@code target}. A query for an application also includes changes
     * to that application's configuration.
     */
    boolean isAbout(ClusterEvent.Target target) {
        return object.isEmpty()
                || object.equals(target.object())
                || (!target.application().isEmpty()
                        && object.equals(
                                Subject.application(target.application()).toString()));
    }
}
