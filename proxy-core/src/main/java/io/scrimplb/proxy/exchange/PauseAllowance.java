package io.scrimplb.proxy.exchange;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.HostSilence;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetAddress;

/**
 * Lets a client pause one download for longer than the idle timeout, as video players do. Every timer that detects an
 * unread response consults the allowance before it aborts the response. The allowance outlives the exchange, because
 * the client may pause when only the buffered end of the response is left. Confined to the connection's event loop.
 */
public final class PauseAllowance {
    /**
     * The minimum response size for pausing beyond the idle timeout. A smaller response fits into any client's buffers.
     */
    static final int MIN_RESPONSE_BYTES = 16 * 1024;

    /**
     * How much of a response a client must accept before it may pause. A client that accepts less has never really
     * opened its flow-control window.
     */
    private static final int MIN_TAKEN_BYTES = 1024;

    private final ExchangeResources resources;
    private final ListenerHandle listener;
    private final Channel connection;
    private final InetAddress client;
    private final long limitNanos;

    /**
     * The number of the sweep (periodic timeout check) that last updated {@link #admitted}. It keeps a download from
     * being counted twice in one sweep.
     */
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

    /**
     * Returns whether the client may keep the download paused. Always false if the client has not accepted the start of
     * the response.
     */
    public boolean permits(long pausedNanos, long takenBytes) {
        return takenBytes >= MIN_TAKEN_BYTES && permits(pausedNanos);
    }

    /**
     * Returns whether the client may keep the download paused. Once the idle timeout has expired, call this at every
     * periodic timeout check.
     */
    public boolean permits(long pausedNanos) {
        if (pausedNanos > limitNanos || resources.context().drains(listener)) {
            return false;
        }
        Loop loop = resources.loop();
        if (decidedSweep != loop.memory().sweeps()) {
            decidedSweep = loop.memory().sweeps();
            boolean gone = HostSilence.isPausedClientGone(connection);
            if (gone) {
                // If only an HTTP/2 stream ended, the kernel would retransmit the last frames for minutes.
                loop.executor().execute(() -> LingeringClose.reset(connection));
            }
            admitted = !gone && loop.memory().admitLongPause(ClientAddresses.clientKey(client), loop.now());
        }
        return admitted;
    }
}
