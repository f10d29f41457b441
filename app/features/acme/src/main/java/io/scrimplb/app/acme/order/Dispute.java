package io.scrimplb.app.acme.order;

import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;

/**
 * Schedules a host's orders against an {@link Objection}. It lasts from the first objection until a certificate is
 * issued. Immutable.
 *
 * <p>After an inconclusive check we order at once, and retry as after any refusal. Against a negative check we order
 * once within ten minutes, and then once a day. The check goes on meanwhile, and an order to which it has no objection
 * does not wait for this schedule.
 *
 * @param orders the number of orders against an objection
 * @param nextOrder the earliest time for the next one. It is set when an order starts, so it also holds after a crash
 * @param confirmations how often the CA has confirmed a negative check by refusing the order
 * @param nextNegative the earliest time for the next order against a negative check
 * @param failure why the last order failed; empty if none has
 */
@Json.EpochMillis
@Json.EmptyIfMissing
record Dispute(int orders, Instant nextOrder, int confirmations, Instant nextNegative, String failure) {
    /**
     * How long the first order waits for a negative check to turn positive, as it does if a new DNS record is still
     * spreading. The order is placed at the next check, which is at most five minutes later.
     */
    static final Duration FIRST_DELAY = Duration.ofMinutes(3);

    /** Let's Encrypt pauses a host that keeps failing more often than once a day. */
    private static final Duration INTERVAL = Duration.ofDays(1);

    /** How many orders against negative checks may fail in three hours, for all hosts, before retries wait. */
    private static final int ALLOWANCE = 25;

    /** What a host's first order against a negative check adds to the allowance. */
    private static final int FOR_FIRST_NEGATIVE = 10;

    /** What a renewal adds to the allowance. */
    private static final int FOR_RENEWAL = 15;

    /** The most orders against negative checks that can fail in three hours, unless an operator asks for more. */
    static final int MAX_NEGATIVE = ALLOWANCE + FOR_FIRST_NEGATIVE + FOR_RENEWAL;

    Dispute {
        orders = OrderLedger.clampCount(orders);
        confirmations = OrderLedger.clampCount(confirmations);
        failure = OrderFailure.excerpt(failure);
    }

    /** @param firstNegative the earliest time for the first order against a negative check */
    static Dispute opened(Instant firstNegative) {
        return new Dispute(0, Instant.EPOCH, 0, firstNegative, "");
    }

    boolean isDue(Objection objection, Instant now) {
        return hasCome(nextOrder, now) && (!objection.isNegative() || hasCome(nextNegative, now));
    }

    /** A time too far in the future comes from a wrong clock. */
    private static boolean hasCome(Instant time, Instant now) {
        return !time.isAfter(now) || time.isAfter(now.plus(OrderLedger.FUTURE));
    }

    /**
     * Returns whether this host may order against a negative check. Hosts that have failed before cannot use up the
     * share of the others, nor new hosts that of the renewals. An operator's request is always within the allowance.
     *
     * @param used how many such orders are under way or have failed in the last three hours
     */
    boolean isWithinAllowance(int used, boolean renewal) {
        int allowance = ALLOWANCE + (renewal ? FOR_RENEWAL : 0) + (confirmations == 0 ? FOR_FIRST_NEGATIVE : 0);
        return used < allowance || isRequested();
    }

    /** Returns whether an operator has asked for an order since the last one. */
    private boolean isRequested() {
        return equals(requested());
    }

    /** Returns whether there has been an order other than those that confirmed a negative check. */
    boolean hasTriedInconclusive() {
        return orders > confirmations;
    }

    /** Returns the time of the next check, which is brought forward if it would come long after an order is due. */
    Instant nextCheck(Instant planned, Instant now) {
        Instant latest = nextNegative.plus(FIRST_DELAY);
        return nextNegative.isAfter(now) && planned.isAfter(latest) ? latest : planned;
    }

    /** @param retry the earliest time for the order after this one */
    Dispute ordered(Instant retry) {
        return new Dispute(orders + 1, retry, confirmations, nextNegative, failure);
    }

    Dispute failed(Objection objection, OrderFailure cause, Instant now) {
        boolean answered = cause.kind() == OrderFailure.Kind.AUTHORITY;
        if (!answered && cause.isForAllHosts()) {
            // The CA could not be reached, so this order does not count.
            return new Dispute(orders - 1, now, confirmations, nextNegative, cause.reason());
        }
        // A rate limit or an internal error of the CA says nothing about the host.
        if (answered && !cause.isForAllHosts() && objection.isNegative()) {
            return new Dispute(orders, nextOrder, confirmations + 1, now.plus(INTERVAL), cause.reason());
        }
        return new Dispute(orders, nextOrder, confirmations, nextNegative, cause.reason());
    }

    /** Returns a copy whose next order is due, because an operator has asked for it. */
    Dispute requested() {
        return new Dispute(orders, Instant.EPOCH, confirmations, Instant.EPOCH, failure);
    }

    /** Returns the text for the status: what the check has found, and what came of the last order. */
    String explain(Objection objection) {
        return objection.explanation() + (failure.isEmpty() ? "" : ". We ordered anyway, but " + failure);
    }
}
