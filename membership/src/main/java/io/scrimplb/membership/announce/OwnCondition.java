package io.scrimplb.membership.announce;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.wire.WireMessage;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides when to send this backend's condition (its load, health and drain state) to the load balancers. Times are
 * milliseconds from a monotonic clock. Not thread-safe.
 */
final class OwnCondition {
    /**
     * Minimum interval between messages that report a change in draining or readiness. It matches the load balancers'
     * limit of four messages per second from each backend.
     */
    static final long PAUSE_MILLIS = 250;
    /**
     * Minimum interval between messages that report a change in load. A draining backend also repeats its last message
     * at this interval.
     */
    static final long LOAD_MILLIS = 1_000;
    /** Interval for resending an unchanged condition, in case a load balancer dropped it. */
    static final long REPEAT_MILLIS = 10_000;

    /**
     * Once all applications have been ready for a while, we repeat our status only every 25 seconds. Keep this below 30
     * seconds, after which load balancers consider the reported load outdated.
     */
    static final long SETTLED_REPEAT_MILLIS = 25_000;

    private static final long SETTLE_MILLIS = 20_000;

    /** A change of five percentage points in CPU or memory use triggers an early report to the load balancers. */
    private static final double NOTABLE = 0.05;

    private static final long NEVER = Long.MAX_VALUE;
    private static final BackendCondition NORMAL = new BackendCondition(Optional.empty(), Set.of(), Optional.empty());

    private BackendCondition current = NORMAL;
    private BackendCondition sent = NORMAL;
    private long sentAt = Long.MIN_VALUE / 2;
    /**
     * The time of the last urgent message, meaning a change in draining or readiness. Urgent messages have their own
     * rate limit, so that routine messages cannot delay them.
     */
    private long changeSentAt = Long.MIN_VALUE / 2;

    /**
     * When the condition last changed, ignoring changes in load. After {@code SETTLE_MILLIS} without a change, messages
     * are repeated less often.
     */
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

    /** Returns the message to send to all load balancers now, if any. */
    Optional<WireMessage> takeDue(long now) {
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

    /** Returns a message with the current condition, or empty if no condition has been set. */
    Optional<WireMessage> next() {
        return due == NEVER ? Optional.empty() : Optional.of(new WireMessage.Condition(++sequence, current));
    }

    /**
     * Returns a status message if this backend is asking the load balancers to drain or pause its traffic. Otherwise,
     * returns empty.
     */
    Optional<WireMessage> whileAsking() {
        return current.drain().isPresent() ? next() : Optional.empty();
    }

    /** Returns the time at which the next message should be sent, or empty if none is scheduled. */
    OptionalLong nextDue() {
        return due == NEVER ? OptionalLong.empty() : OptionalLong.of(due);
    }
}
