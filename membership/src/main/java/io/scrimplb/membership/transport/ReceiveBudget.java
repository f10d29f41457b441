package io.scrimplb.membership.transport;

import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Bounds the received messages that wait for a JGroups thread, for each sender and in total; JGroups' own queues are
 * unbounded. A message that does not fit is dropped, and JGroups requests it again. Thread-safe.
 *
 * <p>If JGroups has no free thread, it leaves the queued messages of a sender alone until the next message of that
 * sender arrives. So if nothing has moved for a while, one more message is accepted even without room.
 */
final class ReceiveBudget {

    /** For all senders, bytes: 32 MiB, or a twelfth of a small heap. */
    static final long TOTAL_BYTES = Math.min(32L << 20, Runtime.getRuntime().maxMemory() / 12);

    /** For one sender, bytes. */
    static final long SENDER_BYTES = Math.min(4L << 20, TOTAL_BYTES / 2);
    /** For one sender with a join token, bytes. Two of the largest frames. */
    static final long TOKEN_SENDER_BYTES = 2L * Frames.MAX_MESSAGE_BYTES;
    /** For all senders with join tokens, bytes. Leaves room for the others. */
    static final long TOKENS_BYTES = TOTAL_BYTES / 4;
    /** Heap that a message takes in addition to its bytes. */
    static final int MESSAGE_OVERHEAD_BYTES = 256;

    private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Urgent messages of one sender at a time. Each takes a JGroups thread. */
    private static final int MAX_URGENT = 4;

    /**
     * The messages of one sender that wait.
     *
     * @param movedNanos when one was last done
     */
    private record Waiting(boolean token, long bytes, long movedNanos) {}

    private final LongSupplier nanos;
    private final AtomicLong total = new AtomicLong();
    /** The part of the total that belongs to senders with join tokens. */
    private final AtomicLong tokens = new AtomicLong();

    private final ConcurrentMap<UUID, Waiting> bySender = new ConcurrentHashMap<>();
    private final ConcurrentMap<UUID, Integer> urgent = new ConcurrentHashMap<>();

    /**
     * @param nanos a clock like {@link System#nanoTime}
     */
    ReceiveBudget(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Reserves room for a message until {@link #leave}. Returns false if there is none.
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

    /** Frees the room of a message after JGroups has processed it. */
    void leave(UUID sender, int bytes) {
        long weight = (long) bytes + MESSAGE_OVERHEAD_BYTES;
        long now = nanos.getAsLong();
        bySender.computeIfPresent(sender, (id, waiting) -> {
            add(waiting.token(), -Math.min(weight, waiting.bytes()));
            return waiting.bytes() <= weight ? null : new Waiting(waiting.token(), waiting.bytes() - weight, now);
        });
    }

    /**
     * Reserves a thread for an urgent message until {@link #leaveUrgent}. Returns false if the message has to wait for
     * the sender's others.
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

    /** Frees the room of a sender that is gone. */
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
