package io.scrimplb.proxy.exchange;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.HostSilence;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetAddress;

/**
 * Lets a client pause one download for longer than the idle timeout, as video players do. Before a timer aborts a
 * response that the client has stopped reading, it asks this object whether the pause is allowed. Confined to the
 * connection's event loop.
 *
 * <p>The object stays in use after the whole response has been received from the endpoint, because the client may pause
 * while the last bytes are still in the proxy's buffers.
 */
public final class PauseAllowance {
    /**
     * A client may pause a download for longer than the idle timeout only if the response is at least this large. Any
     * client can buffer a smaller response whole, and so has no legitimate reason to pause it.
     */
    static final int MIN_RESPONSE_BYTES = 16 * 1024;

    /**
     * How many bytes of a response a client must have read before it may pause for longer than the idle timeout. A
     * client that stops sooner is not pausing a download, but has refused the data from the start.
     */
    private static final int MIN_TAKEN_BYTES = 1024;

    private final ExchangeResources resources;
    private final ListenerHandle listener;
    private final Channel connection;
    private final InetAddress client;
    private final long limitNanos;

    /**
     * The number of the sweep (periodic timeout check) that last updated {@link #admitted}. Each sweep counts the
     * paused downloads in order to limit them. If several timers ask about this download during one sweep, the first
     * answer is reused, so that it counts only once.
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
     * Returns whether a client that has stopped reading a response may continue to pause. To qualify at all, it must
     * have read at least {@code MIN_TAKEN_BYTES} before it stopped.
     */
    public boolean permits(long pausedNanos, long takenBytes) {
        return takenBytes >= MIN_TAKEN_BYTES && permits(pausedNanos);
    }

    /**
     * Returns whether a download that has been paused for longer than the idle timeout may stay paused. Permission
     * lasts only until the next periodic timeout check, so call this again at every check.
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
