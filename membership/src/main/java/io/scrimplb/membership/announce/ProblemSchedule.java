package io.scrimplb.membership.announce;

import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.wire.WireMessage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Schedules the messages that report this member's problems. Each change is sent and then repeated a few times, because
 * messages may be lost. Times are milliseconds from a monotonic clock. Not thread-safe.
 */
final class ProblemSchedule {
    /** Minimum interval between messages. */
    static final long PAUSE_MILLIS = 1_000;

    /** The delay before each repetition. */
    private static final List<Long> REPEAT_MILLIS = List.of(2_000L, 8_000L, 60_000L);

    private static final long NEVER = Long.MAX_VALUE;

    private MemberProblems current = MemberProblems.NONE;
    private boolean everHadAny;
    private int repetitions;
    private long sentAt = Long.MIN_VALUE / 2;
    private long due = NEVER;

    void set(MemberProblems next, long now) {
        if (!next.equals(current)) {
            current = next;
            everHadAny = true;
            scheduleResend(now);
        }
    }

    /** Schedules a resend of this member's problems, in case a load balancer missed them. */
    void scheduleResend(long now) {
        if (everHadAny) {
            repetitions = 0;
            due = Math.min(due, Math.max(now, sentAt + PAUSE_MILLIS));
        }
    }

    /** Returns the message to send to all load balancers now, if any. */
    Optional<WireMessage> takeDue(long now) {
        if (due > now) {
            return Optional.empty();
        }
        sentAt = now;
        due = repetitions < REPEAT_MILLIS.size() ? now + REPEAT_MILLIS.get(repetitions++) : NEVER;
        return Optional.of(new WireMessage.OwnProblems(current));
    }

    OptionalLong nextDue() {
        return due == NEVER ? OptionalLong.empty() : OptionalLong.of(due);
    }
}
