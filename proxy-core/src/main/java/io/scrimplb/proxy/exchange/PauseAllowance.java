package io.scrimplb.proxy.exchange;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.HostSilence;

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
    private final long limitNanos;

    PauseAllowance(ExchangeResources resources, ListenerHandle listener, Channel connection, long limitNanos) {
        this.resources = resources;
        this.listener = listener;
        this.connection = connection;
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
        if (HostSilence.isPausedClientGone(connection)) {
            // The client is gone, so reset the whole connection. Merely ending an HTTP/2 stream leaves the kernel
            // retransmitting for minutes.
            loop.executor().execute(() -> LingeringClose.reset(connection));
            return false;
        }
        return !loop.memory().budget().lacksConnections(loop.now());
    }
}
