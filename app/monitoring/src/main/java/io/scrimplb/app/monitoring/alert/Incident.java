package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.alert.SharedIncident.State;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one problem, and decides when to send the alerts for its start and end. Not thread-safe.
 *
 * <p>If several load balancers see the same problem, only the load balancer with the lowest ID sends alerts. The others
 * keep track of these alerts, so that they can take over if the sender leaves.
 */
final class Incident {
    /** How long an ended incident is still shared with the other load balancers. */
    private static final Duration REMEMBERED = Duration.ofMinutes(5);

    /**
     * How long an incident stays open while the member that detected the problem is offline. The incident then ends
     * with an unknown outcome.
     */
    static final Duration AWAY_LIMIT = Duration.ofMinutes(10);

    /**
     * A member that comes back online has 15 seconds to report its problem again. After that, the problem counts as
     * solved.
     */
    static final Duration RETURN_GRACE = Duration.ofSeconds(15);

    private final String self;
    private TrackedProblem tracked;
    private State state = State.NONE;
    private boolean seen;
    /** Whether this load balancer sends the alerts for this incident. */
    private boolean responsible;

    private Instant since = Instant.EPOCH;
    private Instant pendingSince = Instant.EPOCH;
    private Instant over = Instant.EPOCH;
    private Instant lastSeen = Instant.EPOCH;
    private Instant reporterAway = Instant.EPOCH;
    private Instant ended = Instant.EPOCH;

    /** @param self id of this load balancer */
    Incident(String self, TrackedProblem tracked) {
        this.self = self;
        this.tracked = tracked;
    }

    /**
     * Updates the incident from the current observations.
     *
     * @param found the local finding, or null if this load balancer does not see the problem
     * @param others the state reported by each peer, keyed by member ID
     * @param after how long the problem must persist before it is reported. The incident ends once the problem has been
     *     absent for half this time
     * @return the alert to send, if any
     */
    Optional<AlertMessage> update(
            @Nullable TrackedProblem found,
            Map<String, SharedIncident> others,
            Reporters reporters,
            Duration after,
            Instant now) {
        limitTimersTo(now);
        seen = found != null;
        if (found != null) {
            tracked = found;
        }
        if (seen || others.values().stream().anyMatch(SharedIncident::seen)) {
            lastSeen = now;
            reporterAway = Instant.EPOCH;
        } else if (reporters.isAway(tracked)) {
            reporterAway = now;
        }
        others.values().forEach(other -> merge(other, now));
        responsible = isFirst(others, Incident::isOpen);
        if (state == State.NONE && seen) {
            state = State.PENDING;
            pendingSince = now.truncatedTo(ChronoUnit.MILLIS);
            // The start must be later than 'over'. Otherwise, peers would consider the incident ended and report it
            // again.
            since = pendingSince.isAfter(over) ? pendingSince : over.plusMillis(1);
        } else if (state == State.PENDING && !seen) {
            state = State.NONE;
        }
        if (state == State.PENDING
                && !now.isBefore(pendingSince.plus(after))
                && others.values().stream().noneMatch(other -> other.state() == State.TELLING)
                && isFirst(others, other -> other.state() == State.PENDING)) {
            state = State.TELLING;
            return Optional.of(new AlertMessage(tracked, since, Optional.empty()));
        }
        boolean unknown = now.isBefore(reporterAway.plus(RETURN_GRACE));
        Duration wait = after.dividedBy(2).plus(unknown ? AWAY_LIMIT : Duration.ZERO);
        if (isOpen(state) && !now.isBefore(lastSeen.plus(wait)) && isFirst(others, Incident::isOpen)) {
            AlertMessage message = new AlertMessage(
                    tracked,
                    since,
                    Optional.of(now),
                    unknown ? AlertMessage.Outcome.UNKNOWN : AlertMessage.Outcome.SOLVED);
            end(since, now);
            return Optional.of(message);
        }
        return Optional.empty();
    }

    /** Restarts the timers that began in the future. Otherwise, setting the clock back would delay alerts by as much. */
    private void limitTimersTo(Instant now) {
        lastSeen = lastSeen.isAfter(now) ? now : lastSeen;
        reporterAway = reporterAway.isAfter(now) ? now : reporterAway;
        ended = ended.isAfter(now) ? now : ended;
        pendingSince = pendingSince.isAfter(now) ? now : pendingSince;
    }

    private void merge(SharedIncident other, Instant now) {
        if (other.over().isAfter(over)) {
            if (isOpen(state) && !since.isAfter(other.over())) {
                end(other.over(), now);
            } else {
                over = other.over();
                ended = now;
            }
        }
        boolean earlier = !isOpen(state) || other.since().isBefore(since);
        if (other.state() == State.TOLD && other.since().isAfter(over) && earlier) {
            if (!isOpen(state)) {
                // A problem counts as solved once it has not been seen for a while. Treat the peer's report as a
                // sighting, or the incident could end as soon as we open it.
                lastSeen = now;
            }
            state = State.TOLD;
            since = other.since();
        }
    }

    private void end(Instant began, Instant now) {
        state = State.NONE;
        over = began;
        ended = now;
    }

    private static boolean isOpen(SharedIncident incident) {
        return isOpen(incident.state());
    }

    private static boolean isOpen(State state) {
        return state == State.TELLING || state == State.TOLD;
    }

    private boolean isFirst(Map<String, SharedIncident> others, Predicate<SharedIncident> could) {
        return others.entrySet().stream()
                .noneMatch(
                        other -> could.test(other.getValue()) && other.getKey().compareTo(self) < 0);
    }

    /**
     * Recreates the alert that announced this incident, so that it can be sent to a newly added webhook. Returns empty
     * if the incident is not open, or if another load balancer sends its alerts.
     */
    Optional<AlertMessage> begin() {
        return isOpen(state) && responsible
                ? Optional.of(new AlertMessage(tracked, since, Optional.empty()))
                : Optional.empty();
    }

    /** Records that a webhook has accepted a message. */
    void delivered(AlertMessage message) {
        if (state == State.TELLING && message.began().equals(since)) {
            state = State.TOLD;
        }
    }

    boolean isForgotten(Instant now) {
        return state == State.NONE && !now.isBefore(ended.plus(REMEMBERED));
    }

    SharedIncident shared() {
        return new SharedIncident(tracked, state, seen, since, over);
    }
}
