package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * One host's order history in the {@link OrderLedger}. Immutable. A failure is <em>counted</em> if it counts toward the
 * CA's rate limits.
 *
 * @param updated when this record was written. In a merge, the newer record wins
 * @param failures the times of the counted failures in the last hour, oldest first
 * @param streak the number of failures since the last success
 * @param refusals the number of counted failures since the last success, except those of the {@code dispute}
 * @param notBefore the earliest time for the next attempt
 * @param limitedUntil when the CA's rate limit ends; never later than {@code notBefore}
 * @param reason why the last attempt failed, in one line; empty if it did not fail
 * @param order the URL of an order that can be resumed
 * @param window the renewal window suggested by the CA
 * @param dispute the orders against our own check, if it has objected since the last success
 * @param duplicates until when each recent certificate counts toward the CA's limit on duplicates, earliest first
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
        @JsonUnwrapped Optional<RenewalSchedule.Window> window,
        Optional<Dispute> dispute,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Instant> duplicates) {
    /** The period in which Let's Encrypt allows {@value #MAX_FAILURES} failures per host. */
    static final Duration COUNTED = Duration.ofHours(1);

    static final int MAX_FAILURES = 5;

    /** The period in which Let's Encrypt issues five certificates for the same host. */
    private static final Duration DUPLICATES_COUNTED = Duration.ofDays(7);

    /** How many of those five may be lost before we stop ordering. The fifth is left for an operator's request. */
    private static final int MAX_DUPLICATES = 4;

    private static final int MAX_URL_CHARACTERS = 1_000;

    /** The record for a host without any previous orders. */
    static final HostRecord NEW = new HostRecord(
            Instant.EPOCH,
            List.of(),
            0,
            0,
            Instant.EPOCH,
            Instant.EPOCH,
            "",
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of());

    HostRecord {
        failures = latest(failures, MAX_FAILURES);
        duplicates = latest(duplicates, MAX_DUPLICATES);
        streak = OrderLedger.clampCount(streak);
        refusals = OrderLedger.clampCount(refusals);
        reason = OrderFailure.excerpt(reason);
        order = order.filter(url -> url.startsWith("http") && url.length() < MAX_URL_CHARACTERS);
    }

    private static List<Instant> latest(List<Instant> times, int most) {
        return List.copyOf(times.subList(Math.max(0, times.size() - most), times.size()));
    }

    /**
     * Returns the earliest time for the next attempt, respecting both the backoff and the limit of {@value
     * #MAX_FAILURES} failures per hour.
     */
    Instant nextAttempt() {
        return later(notBefore, endOfFailureLimit());
    }

    /**
     * Like {@link #nextAttempt}, for a host that has no certificate. A certificate that was lost is replaced at once,
     * twice in a week. The third replacement waits for the cooldown, and the fourth until the week is over.
     */
    Instant nextAttemptWithoutCertificate(Instant now) {
        if (streak == 0 && !isLostTooOften(now)) {
            return endOfFailureLimit();
        }
        boolean requested = window.filter(RenewalSchedule.Window::isRequested).isPresent();
        return duplicates.size() < MAX_DUPLICATES || requested
                ? nextAttempt()
                : later(nextAttempt(), duplicates.get(0));
    }

    /** Returns whether the host has had so many certificates recently that a missing one is not replaced at once. */
    boolean isLostTooOften(Instant now) {
        return duplicates.stream().filter(now::isBefore).count() >= MAX_DUPLICATES - 1;
    }

    private Instant endOfFailureLimit() {
        return failures.size() < MAX_FAILURES ? Instant.EPOCH : failures.get(0).plus(COUNTED);
    }

    private static Instant later(Instant first, Instant second) {
        return first.isAfter(second) ? first : second;
    }

    /** Returns whether the CA would accept another order even if the next one failed. */
    boolean hasFailureToSpare(Instant now) {
        return counted(now).size() < MAX_FAILURES - 1;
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
                window,
                dispute,
                duplicates);
    }

    HostRecord withDispute(Dispute changed, Instant now) {
        return withDispute(Optional.of(changed), now);
    }

    private HostRecord withDispute(Optional<Dispute> changed, Instant now) {
        return new HostRecord(
                nextUpdate(now),
                failures,
                streak,
                refusals,
                notBefore,
                limitedUntil,
                reason,
                order,
                window,
                changed,
                duplicates);
    }

    /** @param disputed whether the order was placed against an objection */
    HostRecord failed(OrderFailure failure, boolean disputed, Instant nextTry, Instant now) {
        List<Instant> counted = new ArrayList<>(counted(now));
        boolean refused = failure.kind() == OrderFailure.Kind.AUTHORITY;
        if (refused) {
            counted.add(now);
        }
        return new HostRecord(
                nextUpdate(now),
                counted,
                streak + 1,
                refused && !disputed ? refusals + 1 : refusals,
                nextTry,
                failure.notBefore()
                        .map(asked -> asked.isBefore(nextTry) ? asked : nextTry)
                        .orElse(Instant.EPOCH),
                failure.reason(),
                failure.isResumable() ? order : Optional.empty(),
                window,
                dispute,
                duplicates);
    }

    /**
     * Returns the record after a successful order. Failures from the last hour are kept, because they still count
     * toward the CA's rate limit.
     *
     * @param lifetime the new certificate's lifetime. It is no duplicate of a certificate that has expired
     */
    HostRecord succeeded(Instant backoffEnd, Duration lifetime, Instant now) {
        Instant countedUntil = now.plus(lifetime.compareTo(DUPLICATES_COUNTED) < 0 ? lifetime : DUPLICATES_COUNTED);
        return new HostRecord(
                nextUpdate(now),
                counted(now),
                0,
                0,
                backoffEnd,
                Instant.EPOCH,
                "",
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Stream.concat(duplicates.stream(), Stream.of(countedUntil))
                        .sorted()
                        .toList());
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
                Optional.of(suggestion),
                dispute,
                duplicates);
    }

    /**
     * Returns a copy with a shorter backoff, because an operator has asked for the certificate. Delays imposed by the
     * CA still apply.
     *
     * @param backoff the new backoff, measured from this record's last update
     */
    HostRecord requested(Duration backoff, Instant now) {
        return withShorterPause(backoff, now)
                .suggested(RenewalSchedule.Window.requested(now), now)
                .withDispute(dispute.map(Dispute::requested), now);
    }

    /** Returns a copy whose pause ends {@code backoff} after the last update, unless the CA has imposed a later time. */
    HostRecord withShorterPause(Duration backoff, Instant now) {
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
                window,
                dispute,
                duplicates);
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
                later.window,
                later.dispute,
                later.duplicates);
    }
}
