package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.routing.ListenerHandle;

/**
 * Limits the work that the unanswered streams of one HTTP/2 or HTTP/3 connection leave running (Rapid Reset,
 * CVE-2023-44487). Confined to the connection's event loop.
 *
 * <p>An application may go on working on a cancelled request, so the request counts as running for a moment longer. If
 * more run than a connection may have streams, new requests wait. One that is cancelled while it waits reaches no filter
 * and no application. Only a flood loses its connection; see {@link AbandonedStreams}.
 */
public final class Cancellations {
    /** For so long, a cancelled request counts as running. An older stream has been limited by occupying its slot. */
    private static final long RUNNING_NANOS = 250_000_000L;

    /** Closing the connection within a second of a request is a sign of abuse. Giving up after a longer wait is normal. */
    private static final long PATIENCE_NANOS = 1_000_000_000L;

    private final H2Resources resources;

    /** The time at which all cancelled requests count as finished. */
    private long finishedNanos;

    /** Answered requests minus abandoned ones. It tells a legitimate client from an attacker at the same address. */
    private long usefulness;

    public Cancellations(H2Resources resources) {
        this.resources = resources;
        this.finishedNanos = resources.loop().now();
    }

    /** Returns when a request that arrives now may start. */
    long startNanos(long nowNanos) {
        return nowNanos + Math.max(0, finishedNanos - RUNNING_NANOS - nowNanos);
    }

    public void answered() {
        usefulness++;
    }

    /**
     * Counts a stream that has ended without a response. Trusted proxies are exempt, because they carry many clients.
     *
     * @param ageNanos the time since the request started; negative if it was still waiting
     * @param cancelled true if only the stream has ended, false if it was dropped with its connection
     */
    void unanswered(ClientPeer peer, ListenerHandle listener, long ageNanos, boolean cancelled) {
        if (ageNanos >= (cancelled ? RUNNING_NANOS : PATIENCE_NANOS)
                || resources.exchanges().context().snapshot().trusted(listener).contains(peer.inet())) {
            return;
        }
        long now = resources.loop().now();
        if (ageNanos >= 0) {
            finishedNanos = now + Math.max(0, finishedNanos - now) + RUNNING_NANOS / H2Limits.MAX_STREAMS;
        }
        if (--usefulness < 0) {
            resources.abandoned().add(peer.inet(), cancelled, now);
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
