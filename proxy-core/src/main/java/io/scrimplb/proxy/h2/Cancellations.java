package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.routing.ListenerHandle;

/**
 * Limits the work that the unanswered streams of one HTTP/2 or HTTP/3 connection leave running (Rapid Reset,
 * CVE-2023-44487). Confined to the connection's event loop.
 *
 * <p>An application may go on working on a cancelled request, so the request counts as running for a moment longer. If
 * a client has more of them than a connection may have streams, its new requests wait. One that is cancelled while it
 * waits reaches no filter and no application. Only a flood loses its connection.
 */
public final class Cancellations {
    /** Closing the connection within a second of a request is a sign of abuse. Giving up after a longer wait is normal. */
    private static final long PATIENCE_NANOS = 1_000_000_000L;

    private final H2Resources resources;

    /** Answered requests minus abandoned ones. It tells a legitimate client from an attacker at the same address. */
    private long usefulness;

    public Cancellations(H2Resources resources) {
        this.resources = resources;
    }

    /** Returns how long a request that arrives now must wait. */
    long delayNanos(ClientPeer peer) {
        return usefulness > 0
                ? 0
                : resources.abandoned().delayNanos(peer.inet(), resources.loop().now());
    }

    public void answered() {
        usefulness = Math.min(usefulness + 1, H2Limits.MAX_STREAMS);
    }

    /**
     * Counts a stream that has ended without a response. Trusted proxies are exempt, because they carry many clients.
     *
     * @param ageNanos the time since the request started; negative if it was still waiting
     * @param cancelled true if only the stream has ended, false if it was dropped with its connection
     */
    void countUnanswered(ClientPeer peer, ListenerHandle listener, long ageNanos, boolean cancelled) {
        if (ageNanos >= (cancelled ? AbandonedStreams.RUNNING_NANOS : PATIENCE_NANOS)
                || resources.exchanges().context().snapshot().trusted(listener).contains(peer.inet())) {
            return;
        }
        if (--usefulness < 0) {
            resources
                    .abandoned()
                    .add(peer.inet(), ageNanos >= 0, cancelled, resources.loop().now());
        }
    }

    /** Returns whether the connection is part of a flood, and must be closed. */
    public boolean isFlood(ClientPeer peer) {
        return usefulness <= 0
                && resources
                        .abandoned()
                        .areTooMany(peer.inet(), resources.loop().now());
    }
}
