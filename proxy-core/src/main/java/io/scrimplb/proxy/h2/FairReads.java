package io.scrimplb.proxy.h2;

import io.netty.channel.EventLoop;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a flood of HTTP/2 streams from starving the other clients of an event loop. Floods are cheap to send: 3 KB of
 * input can open 128 streams.
 *
 * <p>Under overload, input is queued per client, and the queues are served round robin (fair queuing, Nagle 1987).
 * Confined to the event loop.
 */
final class FairReads {
    /** During a flood, the event loop takes a break after every 128 new streams to serve its other sockets. */
    static final int QUANTUM = 128;

    /** A connection with deferred input. */
    interface Reader {
        void readDeferred();
    }

    private final EventLoop loop;

    /**
     * The connections with postponed input, grouped by client. Clients are served in map order, and are removed when
     * their queue is empty.
     */
    private final Map<Long, Set<Reader>> waiting = new LinkedHashMap<>();

    /** Number of streams opened since the last call of {@code turn()} began. */
    private int begun;

    private boolean turnScheduled;

    FairReads(EventLoop loop) {
        this.loop = loop;
    }

    /** Counts a new stream. */
    void streamBegun() {
        if (++begun == QUANTUM) {
            scheduleTurn();
        }
    }

    private void scheduleTurn() {
        if (!turnScheduled) {
            turnScheduled = true;
            // Unlike execute(), schedule() makes Netty poll the sockets before it runs the task, even with a zero
            // delay. That gives other clients a chance to be read.
            loop.schedule(this::turn, 0, TimeUnit.NANOSECONDS);
        }
    }

    /** Returns whether a read from this client must be deferred. */
    boolean mustWait(long client) {
        return begun >= 2 * QUANTUM || (!waiting.isEmpty() && waiting.containsKey(client));
    }

    /** Queues a connection. Its input is not processed until the sockets have been polled again. */
    void add(long client, Reader reader) {
        waiting.computeIfAbsent(client, key -> new LinkedHashSet<>()).add(reader);
        scheduleTurn();
    }

    /** Takes a connection out of the queue, if it is there. */
    void remove(long client, Reader reader) {
        waiting.computeIfPresent(client, (key, queue) -> queue.remove(reader) && queue.isEmpty() ? null : queue);
    }

    private void turn() {
        turnScheduled = false;
        begun = 0;
        while (begun < QUANTUM && !waiting.isEmpty()) {
            long client = waiting.keySet().iterator().next();
            Set<Reader> queue = Objects.requireNonNull(waiting.remove(client));
            Iterator<Reader> oldest = queue.iterator();
            Reader reader = oldest.next();
            oldest.remove();
            if (!queue.isEmpty()) {
                waiting.put(client, queue);
            }
            reader.readDeferred();
        }
    }
}
