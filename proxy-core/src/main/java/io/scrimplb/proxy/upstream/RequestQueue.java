package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Queues the requests and TCP sessions of one application until an endpoint is available. Shared by all event loops and
 * snapshots. Thread-safe.
 *
 * <p>Clients take turns, so that a client with many requests cannot starve the others (start-time fair queueing; Goyal,
 * Vin and Cheng, SIGCOMM 1996). Each client's requests are served in arrival order.
 *
 * <p>When the queue is full, the arriving client is compared with the client that has the most queued requests. If they
 * differ by at least two requests, the busier client's newest request is evicted. Otherwise the arriving request is
 * rejected.
 *
 * <p>Code that makes an endpoint available calls {@link #wake}. A wake-up can be premature or get lost, so queued
 * requests also check for an endpoint periodically.
 */
public final class RequestQueue {
    private final ConcurrentSkipListSet<Waiter> places = new ConcurrentSkipListSet<>();
    private final Map<Long, Share> shares = new ConcurrentHashMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong arrivals = new AtomicLong();

    /**
     * For fairness, the queue is served in rounds, with one request per client in each round. This is the number of the
     * current round.
     */
    private final AtomicLong served = new AtomicLong();

    /** Null until an endpoint has been removed. */
    private volatile @Nullable Removal lastRemoval;

    /** @param restarting whether the endpoint was removed only because its tunnel is restarting */
    private record Removal(long nanos, boolean restarting) {}

    /**
     * The queue state of one client. The queue is served in numbered rounds, with one request per client in each round.
     *
     * @param places how many requests the client has queued, at least 1
     * @param turn the round in which the client's newest request will be served
     */
    private record Share(int places, long turn) {}

    /** The queue entry of one request or session. Its methods must be called on that request's event loop. */
    public static final class Waiter implements Comparable<Waiter> {
        private final RequestQueue queue;
        private final Loop loop;
        private final Runnable wakeUp;
        private final long client;
        private final long turn;
        private final long arrival;
        private final AtomicBoolean woken = new AtomicBoolean();
        private volatile boolean displaced;
        private boolean waiting = true;

        private Waiter(RequestQueue queue, Loop loop, Runnable wakeUp, long client, long turn, long arrival) {
            this.queue = queue;
            this.loop = loop;
            this.wakeUp = wakeUp;
            this.client = client;
            this.turn = turn;
            this.arrival = arrival;
        }

        public boolean isWaiting() {
            return waiting;
        }

        /** Returns whether this request was pushed out of the full queue to make room for another client's request. */
        public boolean isDisplaced() {
            return displaced;
        }

        /** Leaves the queue. Idempotent. */
        public void leave() {
            if (waiting) {
                waiting = false;
                queue.remove(this);
                queue.count.decrementAndGet();
            }
        }

        /** Leaves the queue because an endpoint is available. */
        public void leaveServed() {
            queue.served.accumulateAndGet(turn, Math::max);
            leave();
        }

        @Override
        public int compareTo(Waiter other) {
            return turn == other.turn ? Long.compare(arrival, other.arrival) : Long.compare(turn, other.turn);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return this == other;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(arrival);
        }
    }

    /**
     * Adds a request to the queue.
     *
     * @param wakeUp called on the event loop when an endpoint may be available, or when the request is evicted
     * @param client identifies the client; see {@link io.scrimplb.proxy.transport.address.ClientAddresses#network}
     * @param before null for a new request. A requeued request passes its old waiter to keep its position
     * @param max the capacity of the queue
     * @return null if the queue is full
     */
    public @Nullable Waiter enter(Loop loop, Runnable wakeUp, long client, @Nullable Waiter before, int max) {
        if (count.incrementAndGet() > max && !displace(client)) {
            count.decrementAndGet();
            return null;
        }
        Waiter place;
        if (before != null && before.queue == this) {
            shares.merge(client, new Share(1, before.turn), (own, added) -> new Share(own.places + 1, own.turn));
            place = new Waiter(this, loop, wakeUp, client, before.turn, before.arrival);
        } else {
            Share share = shares.merge(
                    client,
                    new Share(1, served.get() + 1),
                    (own, added) -> new Share(own.places + 1, Math.max(own.turn + 1, added.turn)));
            place = new Waiter(this, loop, wakeUp, client, share.turn, arrivals.incrementAndGet());
        }
        places.add(place);
        return place;
    }

    private boolean remove(Waiter place) {
        boolean removed = places.remove(place);
        if (removed) {
            shares.computeIfPresent(
                    place.client, (key, own) -> own.places == 1 ? null : new Share(own.places - 1, own.turn));
        }
        return removed;
    }

    /**
     * Tries to make room in a full queue by evicting the busiest client's newest request. For the eviction to be fair,
     * the busiest client must have at least two more requests queued than {@code client} has.
     *
     * @param client the client that wants to queue a request
     * @return whether a request was evicted
     */
    private boolean displace(long client) {
        Share own = shares.get(client);
        int most = own == null ? 1 : own.places + 1;
        long greediest = client;
        for (Map.Entry<Long, Share> entry : shares.entrySet()) {
            if (entry.getValue().places > most) {
                most = entry.getValue().places;
                greediest = entry.getKey();
            }
        }
        if (greediest == client) {
            return false;
        }
        for (Waiter last : places.descendingSet()) {
            if (last.client == greediest && remove(last)) {
                last.displaced = true;
                last.loop.executor().execute(() -> wakeUp(last));
                return true;
            }
        }
        return false;
    }

    public int size() {
        return count.get();
    }

    /** Returns whether any request is queued. */
    public boolean isBusy() {
        return count.get() > 0;
    }

    /** Wakes the first {@code number} queued requests, so that each looks for an endpoint on its own event loop. */
    public void wake(int number) {
        if (!isBusy()) {
            return;
        }
        int left = number;
        for (Waiter place : places) {
            if (left == 0) {
                return;
            }
            if (place.woken.compareAndSet(false, true)) {
                left--;
                place.loop.executor().execute(() -> wakeUp(place));
            }
        }
    }

    private void wakeUp(Waiter place) {
        place.loop.tick();
        place.woken.set(false);
        if (place.waiting) {
            place.wakeUp.run();
        } else {
            // This request left the queue after its wake-up was scheduled. Wake another request in its place.
            wake(1);
        }
    }

    /** Records that an endpoint was removed, and whether that is only because its tunnel is restarting. */
    public void endpointRemoved(boolean restarting, long nowNanos) {
        lastRemoval = new Removal(nowNanos, restarting);
    }

    /** Returns whether the endpoint that was removed last is still expected to return. */
    boolean expectsRestart(long nowNanos) {
        Removal last = lastRemoval;
        return last != null && last.restarting && nowNanos - last.nanos < QueueSpec.MAX_HOLD.toNanos();
    }

    /** Returns the {@link System#nanoTime()} at which an endpoint was last removed, or {@code otherwise} if none was. */
    long lastRemovalNanos(long otherwise) {
        Removal last = lastRemoval;
        return last == null ? otherwise : last.nanos;
    }
}
