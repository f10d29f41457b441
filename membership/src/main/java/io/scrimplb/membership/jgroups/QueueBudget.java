package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.wire.WireLimits;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory used by messages queued in the {@link MembershipDispatcher}. There is a limit per sender and a
 * total limit. Thread-safe.
 */
final class QueueBudget {
    /** Heap overhead of a queued message, in addition to its payload. */
    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    /** On a small heap, queued messages are limited to 1/24 of the heap size. */
    private static final int HEAP_PART = 24;

    private final long senderBytes;
    private final long totalBytes;
    private final AtomicLong total = new AtomicLong();
    private final ConcurrentMap<String, Long> bySender = new ConcurrentHashMap<>();

    /**
     * Creates a budget.
     *
     * @param messageBytes the maximum message size; each sender may queue two such messages
     * @param senders the number of senders that can use their full allowance at the same time
     */
    private QueueBudget(int messageBytes, int senders) {
        this.senderBytes = 2L * (messageBytes + MESSAGE_OVERHEAD_BYTES);
        this.totalBytes = Math.max(
                senderBytes,
                Math.min(senders * senderBytes, Runtime.getRuntime().maxMemory() / HEAP_PART));
    }

    /**
     * Creates the budget for queued messages from members that authenticate with the cluster secret. Each sender may
     * use 2 MiB, and all senders together up to 8 MiB.
     */
    static QueueBudget ofSecrets() {
        return new QueueBudget(WireLimits.MESSAGE_BYTES, 4);
    }

    /** Returns the budget for members with a join token: 120 kB each and 4 MB in total. */
    static QueueBudget ofTokens() {
        return new QueueBudget(WireLimits.TOKEN_MESSAGE_BYTES, 32);
    }

    /** Reserves space for a message until {@link #leave} is called. Returns false if the budget is exhausted. */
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
        // Remove senders that have no queued messages, because an attacker can make up any number of sender ids.
        bySender.computeIfPresent(sender, (id, waiting) -> waiting > weight ? Long.valueOf(waiting - weight) : null);
    }

    /** Returns the number of senders with queued messages. */
    int senders() {
        return bySender.size();
    }

    private static long weight(int bytes) {
        return (long) bytes + MESSAGE_OVERHEAD_BYTES;
    }
}
