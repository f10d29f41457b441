package io.scrimplb.proxy.exchange;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.HostSilence;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetAddress;

/**
 * Lets a client pause one download for longer than the idle timeout, as video players do. Every timer that detects an
 * unread response consults the allowance before it aborts the response. The allowance outlives the exchange, because
 * the client may pause when only the buffered end of the response is left. Confined to the connection's event loop.
 */
public final class PauseAllowance {
    /** A response that is known to be smaller than this fits into any client's buffers, and gets no allowance. */
    static final int MIN_RESPONSE_BYTES = 16 * 1024;

    /** A client that has accepted less than this never opened its flow-control window, so it is not downloading. */
    private static final int MIN_TAKEN_BYTES = 1024;

    private final ExchangeResources resources;
    private final ListenerHandle listener;
    private final Channel connection;
    private final InetAddress client;
    private final long limitNanos;

    /** The sweep in which {@link #admitted} was decided. Several timers may ask, but the download counts only once. */
    private long decidedSweep = -1;

    private boolean admitted;

    /** @param client the address of the original client, even behind a trusted proxy or a parent load balancer */
    PauseAllowance(
            ExchangeResources resources,
            ListenerHandle listener,
            Channel connection,
            InetAddress client,
            long limitNanos) {
        this.resources = resources;
        this.listener = listener;
        this.connection = connection;
        this.client = client;
        this.limitNanos = limitNanos;
    }

    /** Like {@link #permits(long)}, but also requires that the client has accepted the start of the response. */
    public boolean permits(long pausedNanos, long takenBytes) {
        return takenBytes >= MIN_TAKEN_BYTES && permits(pausedNanos);
    }

    /** Returns whether the pause may continue. Call this at every sweep once the idle timeout has expired. */
    public boolean permits(long pausedNanos) {
        if (pausedNanos > limitNanos || resources.context().drains(listener)) {
            return false;
        }
        Loop loop = resources.loop();
        if (decidedSweep != loop.memory().sweeps()) {
            decidedSweep = loop.memory().sweeps();
            admitted = !HostSilence.isPausedClientGone(connection)
                    && loop.memory().admitLongPause(ClientAddresses.clientKey(client), loop.now());
        }
        return admitted;
    }
}
