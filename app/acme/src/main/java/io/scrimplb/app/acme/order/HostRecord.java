package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The history of the orders for one host, as the {@link OrderLedger} keeps it. Immutable. All load balancers have the
 * same record once they have exchanged theirs.
 *
 * @param updated when this record was written; of two records for a host the later one wins
 * @param failures times of failures that the authority counted, in the last hour, oldest first
 * @param streak failures of any kind since the last success
 * @param refusals how many of these the authority counted
 * @param notBefore earliest time of the next attempt
 * @param limitedUntil the authority itself refuses earlier attempts; not after {@code notBefore}
 * @param reason of the last failure, one line; empty after a success and before the first attempt has ended
 * @param order URL of an order that can be resumed
 * @param window when the authority suggests to renew the certificate
 */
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
    /** Let's Encrypt allows {@value #MAX_FAILURES} failures of a host in this time. */
    static final Duration COUNTED = Duration.ofHours(1);

    static final int MAX_FAILURES = 5;

    private static final int MAX_URL_CHARACTERS = 1_000;

    /** A host that was never ordered for. */
    static final HostRecord NEW = new HostRecord(
            Instant.EPOCH, List.of(), 0, 0, Instant.EPOCH, Instant.EPOCH, "", Optional.empty(), Optional.empty());

    HostRecord {
        failures = List.copyOf(failures.subList(Math.max(0, failures.size() - MAX_FAILURES), failures.size()));
        streak = OrderLedger.clampCount(streak);
        refusals = OrderLedger.clampCount(refusals);
        reason = OrderFailure.printable(reason);
        order = order.filter(url -> url.startsWith("http") && url.length() < MAX_URL_CHARACTERS);
    }

    /**
     * The earliest time of the next attempt: after the pause, and with at most {@value #MAX_FAILURES} failures in an
     * hour.
     */
    Instant nextAttempt() {
        if (failures.size() < MAX_FAILURES) {
            return notBefore;
        }
        Instant counted = failures.get(failures.size() - MAX_FAILURES).plus(COUNTED);
        return counted.isAfter(notBefore) ? counted : notBefore;
    }

    /** A change must outrank this record even if a faster clock wrote it, or the next comparison with a peer would undo the change. */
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

    /** The failures of the last hour are kept, because the authority still counts them. */
    HostRecord succeeded(Instant restUntil, Instant now) {
        return new HostRecord(
                nextUpdate(now), counted(now), 0, 0, restUntil, Instant.EPOCH, "", Optional.empty(), Optional.empty());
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
     * An operator wants a certificate now, whatever the pause after the last failure. Only a time that the authority named stays in force.
     *
     * @param rest least time since the last entry
     */
    HostRecord requested(Duration rest, Instant now) {
        Instant earliest = updated.plus(rest).isAfter(now) ? updated.plus(rest) : now;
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

    /** Joins the records of two load balancers: the later one, with the failures of both. */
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
