package io.scrimplb.membership.transport;

import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits JGroups' otherwise unbounded receive queues, per sender and in total. Excess messages are dropped and later
 * retransmitted. Thread-safe.
 *
 * <p>If JGroups runs out of threads, it stops processing a queue until another message arrives. We therefore let one
 * extra message into a full queue that is stuck.
 */
final class ReceiveBudget {

    /** The limit for all senders combined: a twelfth of the maximum heap size, but no more than 32 MiB. */
    static final long TOTAL_BYTES = Math.min(32L << 20, Runtime.getRuntime().maxMemory() / 12);

    /** The limit per sender. */
    static final long SENDER_BYTES = Math.min(4L << 20, TOTAL_BYTES / 2);
    /** The limit per sender with a join token, equal to two maximum-size frames. */
    static final long TOKEN_SENDER_BYTES = 2L * Frames.MAX_MESSAGE_BYTES;
    /** Senders with join tokens share a quarter of the budget, so that they cannot crowd out other senders. */
    static final long TOKENS_BYTES = TOTAL_BYTES / 4;
    /** Heap overhead of a queued message, in addition to its payload. */
    static final int MESSAGE_OVERHEAD_BYTES = 256;

    private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Maximum number of concurrent urgent (OOB) messages per sender. Each occupies a JGroups thread. */
    private static final int MAX_URGENT = 4;

    /**
     * The queued messages of one sender.
     *
     * @param movedNanos when a message was last processed
     */
    private record Waiting(boolean token, long bytes, long movedNanos) {}

    private final LongSupplier nanos;
    private final AtomicLong total = new AtomicLong();
    /**
     * The number of queued bytes from senders that joined with a token. These bytes are also counted in {@code total}.
     */
    private final AtomicLong tokens = new AtomicLong();

    private final ConcurrentMap<UUID, Waiting> bySender = new ConcurrentHashMap<>();
    private final ConcurrentMap<UUID, Integer> urgent = new ConcurrentHashMap<>();

    /**
     * Creates a budget.
     *
     * @param nanos a time source like {@link System#nanoTime}
     */
    ReceiveBudget(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Reserves space for a message until {@link #leave} is called. Returns false if the budget is exhausted.
     *
     * @param token whether the sender has a join token
     */
    boolean enter(UUID sender, boolean token, int bytes) {
        long weight = (long) bytes + MESSAGE_OVERHEAD_BYTES;
        long now = nanos.getAsLong();
        boolean[] entered = {false};
        bySender.compute(sender, (id, waiting) -> {
            if (waiting == null) {
                entered[0] = fits(token, weight);
                return entered[0] ? new Waiting(token, weight, now) : null;
            }
            boolean room =
                    waiting.bytes() + weight <= (token ? TOKEN_SENDER_BYTES : SENDER_BYTES) && fits(token, weight);
            boolean stuck = now - waiting.movedNanos() > STUCK_NANOS;
            entered[0] = room || stuck;
            return entered[0]
                    ? new Waiting(waiting.token(), waiting.bytes() + weight, room ? waiting.movedNanos() : now)
                    : waiting;
        });
        if (entered[0]) {
            add(token, weight);
        }
        return entered[0];
    }

    private boolean fits(boolean token, long weight) {
        return total.get() + weight <= TOTAL_BYTES && (!token || tokens.get() + weight <= TOKENS_BYTES);
    }

    private void add(boolean token, long weight) {
        total.addAndGet(weight);
        if (token) {
            tokens.addAndGet(weight);
        }
    }

    /** Releases a message's reservation after JGroups has processed it. */
    void leave(UUID sender, int bytes) {
        long weight = (long) bytes + MESSAGE_OVERHEAD_BYTES;
        long now = nanos.getAsLong();
        bySender.computeIfPresent(sender, (id, waiting) -> {
            add(waiting.token(), -Math.min(weight, waiting.bytes()));
            return waiting.bytes() <= weight ? null : new Waiting(waiting.token(), waiting.bytes() - weight, now);
        });
    }

    /**
     * Tries to reserve a thread so that an urgent message can skip the queue. On success, call {@link #leaveUrgent}
     * after processing the message. Returns false if the sender already uses too many threads; queue the message
     * normally in that case.
     */
    boolean enterUrgent(UUID sender) {
        boolean[] entered = {false};
        urgent.compute(sender, (id, count) -> {
            entered[0] = count == null || count < MAX_URGENT;
            return entered[0] ? Integer.valueOf(count == null ? 1 : count + 1) : count;
        });
        return entered[0];
    }

    void leaveUrgent(UUID sender) {
        urgent.computeIfPresent(sender, (id, count) -> count > 1 ? Integer.valueOf(count - 1) : null);
    }

    /** Releases all reservations of a disconnected sender. */
    void forget(UUID sender) {
        bySender.computeIfPresent(sender, (id, waiting) -> {
            add(waiting.token(), -waiting.bytes());
            return null;
        });
    }

    long total() {
        return total.get();
    }
}
