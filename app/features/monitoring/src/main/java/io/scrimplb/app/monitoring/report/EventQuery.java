package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.time.Instant;

/**
 * A query for events.
 *
 * @param since only events after this time match
 * @param limit the maximum number of events, of which the newest are returned; must be positive
 * @param object the object that events must concern, such as {@code application blog}; empty for any object
 */
public record EventQuery(Instant since, int limit, String object) {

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
