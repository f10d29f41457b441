package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.routing.loss.LossReports;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides when an incident begins and ends. Performs no I/O. Not thread-safe.
 *
 * <p>A problem becomes an incident when it has lasted for {@code alerts.after}. The incident ends when the problem has
 * been absent for half that time.
 */
final class IncidentTable {
    /**
     * Maximum number of incidents about one kind of object that are open or ended within {@link #QUOTA_PERIOD}. Further
     * problems share one incident. An outage of an application is always reported.
     */
    static final int QUOTA = 30;

    static final Duration QUOTA_PERIOD = Duration.ofHours(1);

    /** Each time a problem returns within an hour, we wait four times as long before declaring it solved. */
    private static final int DAMPING = 4;

    /** The time that a new process gets to find the problem of a saved incident again. */
    private static final Duration RESTART_GRACE = Duration.ofSeconds(30);

    private static final Duration LOSS_DELAY = LossReports.SAME_MOMENT.plusSeconds(1);

    private enum State {
        PENDING,
        SENT,
        DELIVERED
    }

    private static final class Incident {
        final Instant since;

        /** How much longer than usual the incident stays open after its problem has disappeared. */
        final Duration hold;

        TrackedProblem tracked;
        Instant lastSeen;
        State state = State.PENDING;

        Incident(TrackedProblem tracked, Instant since, Duration hold) {
            this.tracked = tracked;
            this.since = since;
            this.hold = hold;
            this.lastSeen = since;
        }

        /** Returns when the alert is due. A loss of protection waits for the others that may join it. */
        Instant due(Duration after) {
            return since.plus(tracked.isLossOfProtection() && after.compareTo(LOSS_DELAY) < 0 ? LOSS_DELAY : after);
        }

        AlertMessage beginning() {
            return new AlertMessage(tracked, since, Optional.empty());
        }
    }

    private final Map<String, Incident> incidents = new TreeMap<>();
    private final List<Incident> ended = new ArrayList<>();

    /**
     * Updates all incidents, and returns the alerts to send.
     *
     * @param found the current problems of the cluster
     * @param isSender whether this load balancer reports new incidents. It always reports the end of its own
     * @param isConnected tests whether the reporter of a problem is still there to report it
     */
    List<AlertMessage> update(
            List<TrackedProblem> found, boolean isSender, Predicate<String> isConnected, Duration after, Instant now) {
        ended.removeIf(incident -> now.isAfter(incident.lastSeen.plus(QUOTA_PERIOD)));
        Predicate<TrackedProblem> isOurs = tracked -> isSender
                || (tracked.isLossOfProtection() && tracked.problem().reporter().isEmpty());
        for (TrackedProblem tracked : found) {
            Incident known = incidents.get(tracked.key());
            if (known != null) {
                known.tracked = tracked;
                known.lastSeen = now;
            } else if (isOurs.test(tracked)) {
                begin(tracked, after, now);
            }
        }
        incidents
                .values()
                .removeIf(incident -> incident.state == State.PENDING
                        && !(isOurs.test(incident.tracked) && incident.lastSeen.equals(now)));
        List<AlertMessage> messages = new ArrayList<>();
        for (Incident incident : List.copyOf(incidents.values())) {
            if (incident.state == State.PENDING && !now.isBefore(incident.due(after))) {
                incident.state = State.SENT;
                messages.add(incident.beginning());
            } else if (incident.tracked.isLossOfProtection()) {
                // It is remembered for as long as a load balancer that is away could report it again.
                if (now.isAfter(incident.lastSeen) && now.isAfter(incident.since.plus(LossReports.SHOWN_FOR))) {
                    incidents.remove(incident.tracked.key());
                }
            } else if (!now.isBefore(incident.lastSeen.plus(incident.hold).plus(after.dividedBy(2)))) {
                incidents.remove(incident.tracked.key());
                ended.add(incident);
                messages.add(new AlertMessage(
                        incident.tracked,
                        incident.since,
                        Optional.of(now),
                        outcome(incident.tracked.problem(), found, isConnected)));
            }
        }
        return messages;
    }

    private void begin(TrackedProblem tracked, Duration after, Instant now) {
        String kind = tracked.problem().subject().kind();
        if (tracked.kind() == IncidentKind.APPLICATION_LOST
                || tracked.isLossOfProtection()
                || usedQuota(kind) < QUOTA) {
            incidents.put(tracked.key(), new Incident(tracked, now, holdOf(tracked, after)));
            return;
        }
        Subject group = new Subject(kind, "(others)");
        var others = new TrackedProblem(
                IncidentKind.PROBLEM,
                group.toString(),
                MonitoringProblem.TOO_MANY_ALERTS
                        .of(arg("group", group))
                        .withSubject(group)
                        .withSeverity(tracked.problem().severity()));
        incidents.computeIfAbsent(others.key(), key -> new Incident(others, now, QUOTA_PERIOD)).lastSeen = now;
    }

    private long usedQuota(String kind) {
        return Stream.concat(incidents.values().stream(), ended.stream())
                .map(incident -> incident.tracked)
                .filter(tracked -> tracked.kind() != IncidentKind.APPLICATION_LOST
                        && tracked.problem().subject().kind().equals(kind))
                .count();
    }

    private Duration holdOf(TrackedProblem tracked, Duration after) {
        Duration hold = Duration.ZERO;
        for (Incident earlier : ended) {
            if (earlier.tracked.key().equals(tracked.key()) && hold.compareTo(QUOTA_PERIOD.dividedBy(DAMPING)) < 0) {
                hold = (hold.isZero() ? after : hold).multipliedBy(DAMPING);
            }
        }
        return hold;
    }

    private static AlertMessage.Outcome outcome(
            Problem gone, List<TrackedProblem> found, Predicate<String> isConnected) {
        if (!gone.reporter().isEmpty() && !isConnected.test(gone.reporter())) {
            return AlertMessage.Outcome.UNKNOWN;
        }
        boolean replaced =
                found.stream().anyMatch(other -> other.problem().summary().equals(gone.summary()));
        return replaced ? AlertMessage.Outcome.CHANGED : AlertMessage.Outcome.SOLVED;
    }

    /** Returns the alerts with which the open incidents began. */
    List<AlertMessage> open() {
        return beginnings(state -> state != State.PENDING);
    }

    /** Like {@link #open}, but returns only the alerts that a webhook has accepted. */
    List<AlertMessage> delivered() {
        return beginnings(state -> state == State.DELIVERED);
    }

    private List<AlertMessage> beginnings(Predicate<State> wanted) {
        return incidents.values().stream()
                .filter(incident -> wanted.test(incident.state))
                .map(Incident::beginning)
                .toList();
    }

    /** Records that a webhook has accepted a message. */
    void markDelivered(AlertMessage message) {
        Incident incident = incidents.get(message.tracked().key());
        if (incident != null && incident.since.equals(message.began())) {
            incident.state = State.DELIVERED;
        }
    }

    /** Reopens an incident whose alert an earlier process has delivered. */
    void restore(TrackedProblem tracked, Instant since, Instant now) {
        Incident incident = new Incident(tracked, since, Duration.ZERO);
        incident.state = State.DELIVERED;
        incident.lastSeen = now.plus(RESTART_GRACE);
        incidents.put(tracked.key(), incident);
    }
}
