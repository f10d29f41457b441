package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Loop;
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
     * Whether the request has had to wait for a paused or sleeping application. Such requests may wait longer, and more
     * of them may queue. This still applies after the application resumes, because clearing the backlog takes time.
     */
    private boolean held;

    EndpointWait(Loop loop) {
        this.loop = loop;
    }

    /** Sets the client's address. */
    void setClient(@Nullable InetAddress address) {
        client = address;
    }

    /** Extends the request's queue timeout, because its endpoint is paused, asleep, restarting or being replaced. */
    void extendTimeout() {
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
        int places = Math.max(among.limits().maxWaiting(), held ? QueueSpec.MAX_HELD : 0);
        RequestQueue.Waiter taken = among.queue().enter(loop, wakeUp, sender, place, places);
        place = taken == null ? place : taken;
        return taken != null;
    }

    boolean isWaiting() {
        return place != null && place.isWaiting();
    }

    /**
     * Returns whether the request has already been through the queue. If so, a retry may go ahead of the queued
     * requests.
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

    /** Returns whether the request still has its place, and has not been offered an endpoint yet. */
    boolean awaitsFirstTurn() {
        return !hadTurn && place != null && !place.isDisplaced();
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
