package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a request while it waits for an endpoint in its application's {@link RequestQueue}. A request that is woken
 * may find the endpoint already taken and have to queue again. This does not restart its timeout.
 *
 * <p>Confined to one event loop. An instance is reused for the next request.
 */
final class EndpointWait {
    private final Loop loop;

    /** The client's address, or null if unknown. */
    private @Nullable InetAddress client;

    /** The request's most recent queue entry, or null if it has not had to wait. */
    private RequestQueue.@Nullable Waiter place;

    /** The {@link System#nanoTime()} at which the request first entered the queue. */
    private long sinceNanos;

    private boolean hadTurn;

    /**
     * Whether the request has waited for a paused or sleeping endpoint. If so, a longer timeout and a higher limit on
     * the queue length apply to it. The flag stays set after the endpoint resumes, so that the request does not time
     * out while those ahead of it are being served.
     */
    private boolean held;

    EndpointWait(Loop loop) {
        this.loop = loop;
    }

    /** Sets the client's address. */
    void from(@Nullable InetAddress address) {
        client = address;
    }

    /** Extends the request's queue timeout, because its endpoint is paused or asleep. */
    void held() {
        held = true;
    }

    /**
     * Adds the request to the queue, unless it is already queued.
     *
     * @param wakeUp called when an endpoint may have become available
     * @return false if the queue is full
     */
    boolean enter(Upstream among, Runnable wakeUp) {
        if (isWaiting()) {
            return true;
        }
        if (!hadTurn) {
            sinceNanos = loop.now();
        }
        long sender = client == null ? 0 : ClientAddresses.network(client);
        // Allow a longer queue if the wait should end soon, so that no requests are dropped. That is the case if an
        // endpoint is only paused or asleep, or if a failover to another version is about to be confirmed.
        boolean soon = held || among.balancer().awaitsConfirmation(loop.now());
        int places = Math.max(among.limits().maxWaiting(), soon ? QueueSpec.MAX_HELD : 0);
        RequestQueue.Waiter taken = among.queue().enter(loop, wakeUp, sender, place, places);
        place = taken == null ? place : taken;
        return taken != null;
    }

    boolean isWaiting() {
        return place != null && place.isWaiting();
    }

    /**
     * Returns whether the request has already waited in the queue and been released from it. If it needs an endpoint
     * again, it may go ahead of the requests that are still queued.
     */
    boolean hadTurn() {
        return hadTurn;
    }

    /**
     * Returns whether the request must give up waiting. That happens when it times out, or when the queue is full and
     * has given its place to another client's request.
     */
    boolean isOver(Upstream among) {
        long limitNanos = Math.max(among.limits().maxWait().toNanos(), held ? QueueSpec.MAX_HOLD.toNanos() : 0);
        return place != null && place.isWaiting() && (place.isDisplaced() || loop.now() - sinceNanos >= limitNanos);
    }

    /** Leaves the queue because an endpoint is available. */
    void takeTurn() {
        if (place != null) {
            place.leaveServed();
        }
        hadTurn = true;
    }

    /** Leaves the queue without an endpoint. */
    void leave() {
        if (place != null) {
            place.leave();
        }
    }

    /** Leaves the queue and clears all state for the next request. */
    void reset() {
        leave();
        place = null;
        client = null;
        hadTurn = false;
        held = false;
    }
}
