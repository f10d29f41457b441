package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.wire.WireLimits;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the messages that wait for the thread of {@link MembershipDispatcher}, for each sender and in total.
 * Thread-safe.
 */
final class QueueBudget {
    /** Heap that a message takes in addition to its bytes. */
    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    /** On a small heap, the total is this part of it. */
    private static final int HEAP_PART = 24;

    private final long senderBytes;
    private final long totalBytes;
    private final AtomicLong total = new AtomicLong();
    private final ConcurrentMap<String, Long> bySender = new ConcurrentHashMap<>();

    /**
     * @param messageBytes largest message; each sender has room for two
     * @param senders how many senders can use all of their room at the same time
     */
    private QueueBudget(int messageBytes, int senders) {
        this.senderBytes = 2L * (messageBytes + MESSAGE_OVERHEAD_BYTES);
        this.totalBytes = Math.max(
                senderBytes,
                Math.min(senders * senderBytes, Runtime.getRuntime().maxMemory() / HEAP_PART));
    }

    /** For members with the cluster secret: 2 MiB each, 8 MiB in total. */
    static QueueBudget ofSecrets() {
        return new QueueBudget(WireLimits.MESSAGE_BYTES, 4);
    }

    /** For members with a join token: 120 kB each, 4 MB in total. */
    static QueueBudget ofTokens() {
        return new QueueBudget(WireLimits.TOKEN_MESSAGE_BYTES, 32);
    }

    /** Reserves room for a message until {@link #leave}. Returns false if there is none. */
    boolean enter(String sender, int bytes) {
        long weight = weight(bytes);
        if (total.addAndGet(weight) > totalBytes) {
            total.addAndGet(-weight);
            return false;
        }
        if (bySender.merge(sender, weight, Long::sum) > senderBytes) {
            leave(sender, bytes);
            return false;
        }
        return true;
    }

    void leave(String sender, int bytes) {
        long weight = weight(bytes);
        total.addAndGet(-weight);
        // Senders without waiting messages are removed, because anybody can invent a sender.
        bySender.computeIfPresent(sender, (id, waiting) -> waiting > weight ? Long.valueOf(waiting - weight) : null);
    }

    /** Number of senders with waiting messages. */
    int senders() {
        return bySender.size();
    }

    private static long weight(int bytes) {
        return (long) bytes + MESSAGE_OVERHEAD_BYTES;
    }
}
