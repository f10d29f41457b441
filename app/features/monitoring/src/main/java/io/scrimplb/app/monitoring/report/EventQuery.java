package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.time.Instant;
import java.util.Optional;

/**
 * A query for events.
 *
 * @param since only events after this time match
 * @param until only events before this time match
 * @param limit the maximum number of events, of which the newest are returned; must be positive
 * @param object the object that events must concern, such as {@code application blog}; empty for any object
 * @param application leaves out the events of other applications, but not those of machines; empty to leave out none
 */
public record EventQuery(
        Instant since,
        Optional<Instant> until,
        int limit,
        String object,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) String application) {
    public EventQuery(Instant since, int limit, String object) {
        this(since, Optional.empty(), limit, object, "");
    }

    EventQuery withSince(Instant other) {
        return new EventQuery(other, until, limit, object, application);
    }

    boolean includes(Instant time) {
        return time.isAfter(since) && until.map(time::isBefore).orElse(true);
    }

    /**
     * Returns whether this query includes events about {@code target}. A query for an application also includes changes
     * to that application's configuration.
     */
    boolean isAbout(ClusterEvent.Target target) {
        if (!application.isEmpty() && !target.application().isEmpty() && !application.equals(target.application())) {
            return false;
        }
        return object.isEmpty()
                || object.equals(target.object())
                || (!target.application().isEmpty()
                        && object.equals(
                                Subject.application(target.application()).toString()));
    }
}
