package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * One host's order history in the {@link OrderLedger}. Immutable. A failure is <em>counted</em> if it counts toward the
 * CA's rate limits.
 *
 * @param updated when this record was written. In a merge, the newer record wins
 * @param failures the times of the counted failures in the last hour, oldest first
 * @param streak the number of failures since the last success
 * @param refusals the number of counted failures since the last success
 * @param notBefore the earliest time for the next attempt
 * @param limitedUntil when the CA's rate limit ends; never later than {@code notBefore}
 * @param reason why the last attempt failed, in one line; empty if it did not fail
 * @param order the URL of an order that can be resumed
 * @param window the renewal window suggested by the CA
 */
@Json.EpochMillis
@Json.EmptyIfMissing
record HostRecord(
        Instant updated,
        List<Instant> failures,
        int streak,
        int refusals,
        Instant notBefore,
        Instant limitedUntil,
        @JsonProperty("cause") String reason,
        Optional<String> order,
        @JsonUnwrapped Optional<RenewalSchedule.Window> window) {
    /** The period in which Let's Encrypt allows {@value #MAX_FAILURES} failures per host. */
    static final Duration COUNTED = Duration.ofHours(1);

    static final int MAX_FAILURES = 5;

    private static final int MAX_URL_CHARACTERS = 1_000;

    /** The record for a host without any previous orders. */
    static final HostRecord NEW = new HostRecord(
            Instant.EPOCH, List.of(), 0, 0, Instant.EPOCH, Instant.EPOCH, "", Optional.empty(), Optional.empty());

    HostRecord {
        failures = List.copyOf(failures.subList(Math.max(0, failures.size() - MAX_FAILURES), failures.size()));
        streak = OrderLedger.clampCount(streak);
        refusals = OrderLedger.clampCount(refusals);
        reason = OrderFailure.excerpt(reason);
        order = order.filter(url -> url.startsWith("http") && url.length() < MAX_URL_CHARACTERS);
    }

    /**
     * Returns the earliest time for the next attempt, respecting both the backoff and the limit of {@value
     * #MAX_FAILURES} failures per hour.
     */
    Instant nextAttempt() {
        if (failures.size() < MAX_FAILURES) {
            return notBefore;
        }
        Instant counted = failures.get(failures.size() - MAX_FAILURES).plus(COUNTED);
        return counted.isAfter(notBefore) ? counted : notBefore;
    }

    /**
     * Returns the timestamp for an update, normally the current time.
     *
     * <p>The previous update may come from a load balancer whose clock is slightly ahead. We then use its timestamp
     * plus 1 ms, so that our update still counts as newer.
     */
    private Instant nextUpdate(Instant now) {
        return now.isAfter(updated) || updated.isAfter(now.plus(OrderLedger.FUTURE)) ? now : updated.plusMillis(1);
    }

    HostRecord ordered(String orderUrl, Instant now) {
        return new HostRecord(
                nextUpdate(now),
                failures,
                streak,
                refusals,
                notBefore,
                limitedUntil,
                reason,
                Optional.of(orderUrl),
                window);
    }

    HostRecord failed(OrderFailure failure, Instant nextTry, Instant now) {
        List<Instant> counted = new ArrayList<>(counted(now));
        boolean refused = failure.kind() == OrderFailure.Kind.AUTHORITY;
        if (refused) {
            counted.add(now);
        }
        return new HostRecord(
                nextUpdate(now),
                counted,
                streak + 1,
                refused ? refusals + 1 : refusals,
                nextTry,
                failure.notBefore()
                        .map(asked -> asked.isBefore(nextTry) ? asked : nextTry)
                        .orElse(Instant.EPOCH),
                failure.reason(),
                failure.isResumable() ? order : Optional.empty(),
                window);
    }

    /**
     * Returns the record after a successful order. Failures from the last hour are kept, because they still count
     * toward the CA's rate limit.
     */
    HostRecord succeeded(Instant backoffEnd, Instant now) {
        return new HostRecord(
                nextUpdate(now), counted(now), 0, 0, backoffEnd, Instant.EPOCH, "", Optional.empty(), Optional.empty());
    }

    private List<Instant> counted(Instant now) {
        return failures.stream().filter(at -> at.isAfter(now.minus(COUNTED))).toList();
    }

    HostRecord suggested(RenewalSchedule.Window suggestion, Instant now) {
        return new HostRecord(
                nextUpdate(now),
                failures,
                streak,
                refusals,
                notBefore,
                limitedUntil,
                reason,
                order,
                Optional.of(suggestion));
    }

    /**
     * Returns a copy with a shorter backoff, because an operator has asked for the certificate. Delays imposed by the
     * CA still apply.
     *
     * @param backoff the new backoff, measured from this record's last update
     */
    HostRecord requested(Duration backoff, Instant now) {
        Instant earliest = updated.plus(backoff).isAfter(now) ? updated.plus(backoff) : now;
        Instant shorter = earliest.isBefore(notBefore) ? earliest : notBefore;
        return new HostRecord(
                nextUpdate(now),
                failures,
                streak,
                refusals,
                limitedUntil.isAfter(shorter) ? limitedUntil : shorter,
                limitedUntil,
                reason,
                order,
                Optional.of(RenewalSchedule.Window.requested(now)));
    }

    /**
     * Merges this record with another load balancer's copy. The failure times are combined, and all other fields come
     * from the newer record.
     */
    HostRecord merged(HostRecord other) {
        HostRecord later = other.updated.isAfter(updated) ? other : this;
        TreeSet<Instant> all = new TreeSet<>(failures);
        all.addAll(other.failures);
        return new HostRecord(
                later.updated,
                List.copyOf(all),
                later.streak,
                later.refusals,
                later.notBefore,
                later.limitedUntil,
                later.reason,
                later.order,
                later.window);
    }
}
