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
 * Decides whether this load balancer reports the beginning and the end of one incident. Of those that could, the one with the lowest id does it. The
 * others remember that it was reported, so that one of them can report the end. Not thread-safe.
 */
final class Incident {
    /** After the end, it is shared with the others for this long. */
    private static final Duration REMEMBERED = Duration.ofMinutes(5);

    /** It stays open for so long while its reporter is away. Then it ends, but not as solved. */
    static final Duration AWAY_LIMIT = Duration.ofMinutes(10);

    /** A reporter that is back gets so long to find the problem again. */
    static final Duration RETURN_GRACE = Duration.ofSeconds(15);

    private final String self;
    private TrackedProblem tracked;
    private State state = State.NONE;
    private boolean seen;
    /** Whether this load balancer speaks for all that know the incident. */
    private boolean responsible;

    private Instant since = Instant.EPOCH;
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
     * Takes what is known now.
     *
     * @param found null if this load balancer does not see it
     * @param others what the others say about it, by their ids
     * @param after how long it has to be there before it is reported; half of this without it is its end
     * @return what has to be reported
     */
    Optional<AlertMessage> update(
            @Nullable TrackedProblem found,
            Map<String, SharedIncident> others,
            Reporters reporters,
            Duration after,
            Instant now) {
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
            since = now.truncatedTo(ChronoUnit.MILLIS);
        } else if (state == State.PENDING && !seen) {
            state = State.NONE;
        }
        if (state == State.PENDING
                && !now.isBefore(since.plus(after))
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
                // Its end is not reported before this load balancer has looked for as long as the others.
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

    /** The begin, for a webhook that was added later; empty if it is not open, or if another load balancer reports it. */
    Optional<AlertMessage> begin() {
        return isOpen(state) && responsible
                ? Optional.of(new AlertMessage(tracked, since, Optional.empty()))
                : Optional.empty();
    }

    /** A webhook has accepted a message. */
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
