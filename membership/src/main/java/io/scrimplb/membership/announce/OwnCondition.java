package io.scrimplb.membership.announce;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.wire.WireMessage;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The condition of this backend, and when to send it. Not thread-safe. Times are milliseconds of any clock that does not
 * go backwards.
 */
final class OwnCondition {
    /** Shortest time between two messages with a change that matters, ms. Load balancers read four a second. */
    static final long PAUSE_MILLIS = 250;
    /** Shortest time between two messages about the load, and between two while the backend drains, ms. */
    static final long LOAD_MILLIS = 1_000;
    /** Longest time between two messages, ms. A load balancer may have dropped the last one. */
    static final long REPEAT_MILLIS = 10_000;

    /** The same if all is ready and only the load has changed for {@link #SETTLE_MILLIS}. Load balancers forget a load after 30 s. */
    static final long SETTLED_REPEAT_MILLIS = 25_000;

    private static final long SETTLE_MILLIS = 20_000;

    /** A smaller change of the load is not worth a message. Share of the host's CPU or memory. */
    private static final double NOTABLE = 0.05;

    private static final long NEVER = Long.MAX_VALUE;
    private static final BackendCondition NORMAL = new BackendCondition(Optional.empty(), Set.of(), Optional.empty());

    private BackendCondition current = NORMAL;
    private BackendCondition sent = NORMAL;
    private long sentAt = Long.MIN_VALUE / 2;
    /** When a change that matters was sent last. A mere repetition does not delay the next one, for which requests may wait. */
    private long changeSentAt = Long.MIN_VALUE / 2;

    /** The same, or when the first message was sent. */
    private long unsettledAt;

    private long due = NEVER;
    private long sequence;

    void set(BackendCondition next, long now) {
        long earliest = differ(next, current)
                ? changeSentAt + PAUSE_MILLIS
                : sentAt + (notable(next) ? LOAD_MILLIS : repeatMillis());
        current = next;
        due = Math.min(due, Math.max(now, earliest));
    }

    private static boolean differ(BackendCondition first, BackendCondition second) {
        return !first.drain().equals(second.drain()) || !first.notReady().equals(second.notReady());
    }

    private boolean notable(BackendCondition next) {
        if (next.load().isEmpty() || sent.load().isEmpty()) {
            return !next.load().equals(sent.load());
        }
        HostLoad now = next.load().get();
        HostLoad before = sent.load().get();
        return Math.abs(now.cpu() - before.cpu()) >= NOTABLE || Math.abs(now.memory() - before.memory()) >= NOTABLE;
    }

    /** The message to send to all load balancers now, if any. */
    Optional<WireMessage> due(long now) {
        if (due > now) {
            return Optional.empty();
        }
        changeSentAt = differ(current, sent) ? now : changeSentAt;
        unsettledAt = sequence == 0 || changeSentAt == now ? now : unsettledAt;
        sentAt = now;
        sent = current;
        due = now + (current.drain().isPresent() ? LOAD_MILLIS : repeatMillis());
        return next();
    }

    private long repeatMillis() {
        return sent.notReady().isEmpty() && sentAt - unsettledAt >= SETTLE_MILLIS
                ? SETTLED_REPEAT_MILLIS
                : REPEAT_MILLIS;
    }

    /** The message for a new load balancer; empty if nothing was set yet. */
    Optional<WireMessage> next() {
        return due == NEVER ? Optional.empty() : Optional.of(new WireMessage.Condition(++sequence, current));
    }

    /** The same, but only while the backend drains or holds something. */
    Optional<WireMessage> whileAsking() {
        return current.drain().isPresent() ? next() : Optional.empty();
    }

    /** When {@link #due} has a message next; empty if never. */
    OptionalLong nextDue() {
        return due == NEVER ? OptionalLong.empty() : OptionalLong.of(due);
    }
}
