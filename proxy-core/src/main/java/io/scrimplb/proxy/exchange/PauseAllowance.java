package io.scrimplb.proxy.exchange;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.HostSilence;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetAddress;

/**
 * Lets a client pause a download for longer than the idle timeout, as video players do. The allowance applies until the
 * client has read the last buffered byte. Confined to the connection's event loop.
 */
public final class PauseAllowance {
    /**
     * Only downloads of at least 16 KiB may pause for longer than the idle timeout. Smaller responses fit in any
     * client's buffer, so there is no reason to pause.
     */
    static final int MIN_RESPONSE_BYTES = 16 * 1024;

    /**
     * A client must read at least 1 KiB to qualify for a long pause. This excludes clients that never started
     * downloading.
     */
    private static final int MIN_TAKEN_BYTES = 1024;

    private final ExchangeResources resources;
    private final ListenerHandle listener;
    private final Channel connection;
    private final InetAddress client;
    private final long limitNanos;

    /**
     * The last round of timeout checks that counted this download toward the limit on paused downloads. Prevents
     * counting the download twice in one round.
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
                // The client is gone, so reset the whole connection. Merely ending an HTTP/2 stream leaves the kernel
                // retransmitting for minutes.
                loop.executor().execute(() -> LingeringClose.reset(connection));
            }
            admitted = !gone && loop.memory().admitLongPause(ClientAddresses.clientKey(client), loop.now());
        }
        return admitted;
    }
}
