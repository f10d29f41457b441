package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * Counts a transfer for its client while the proxy does not read from the endpoint, because the client takes no more. The rest of the transfer
 * then fills the sockets between the application and the client.
 *
 * <p>The sweep measures those sockets only four times a second, and it spares clients that keep reading. This count is an estimate, but it is
 * up to date and has no exceptions, so it sets the {@linkplain MemoryBudget#maxPausedBytes maximum} that a client can hold at any moment.
 * The connection whose transfer exceeds the maximum is closed as soon as the current event has been handled.
 *
 * <p>An instance belongs to one exchange or relay, and can be used again. It runs on the event loop.
 */
public final class PausedTransfer {
    /** What a long transfer is assumed to hold: 600 KB in the application's socket, and the rest in the two sockets of the proxy. */
    private static final int FULL_BYTES = 768 * 1024;

    /** The buffers of a transfer that has been fast have grown; see {@link ReceiveWindow}. */
    private static final int WIDE_BYTES = 2 * FULL_BYTES;

    private final Loop loop;

    /** The client's connection while the transfer is counted; otherwise null. */
    private @Nullable Sweepable holder;

    private long client;
    private long bytes;

    public PausedTransfer(Loop loop) {
        this.loop = loop;
    }

    /** Starts counting, unless the transfer is already counted, or the connection comes from a trusted proxy. Closes nothing itself. */
    public void begin(Sweepable connection, Channel endpoint) {
        Channel channel = connection.clientChannel();
        if (holder != null || channel == null || ClientAddresses.isShared(channel)) {
            return;
        }
        holder = connection;
        client = ClientAddresses.clientKey(channel);
        ReceiveWindow window = ReceiveWindow.of(endpoint);
        int fullBytes = window != null && window.isWide() ? WIDE_BYTES : FULL_BYTES;
        bytes = Math.min(fullBytes, ReceiveWindow.expectedBytes(endpoint));
        MemoryBudget budget = loop.memory().budget();
        long maxBytes = budget.maxPausedBytes(channel);
        if (budget.addPaused(client, bytes) > maxBytes) {
            loop.memory().afterEvent(() -> evictIfStillBeyond(connection, maxBytes));
        }
    }

    private void evictIfStillBeyond(Sweepable connection, long maxBytes) {
        if (holder == connection && loop.memory().budget().addPaused(client, 0) > maxBytes) {
            loop.memory().evictBeyondShare(connection, loop.tick());
        }
    }

    /** Stops counting, because the transfer goes on or has ended. Does nothing if it is not counted. */
    public void end() {
        if (holder != null) {
            holder = null;
            loop.memory().budget().addPaused(client, -bytes);
        }
    }

    /**
     * Stops counting, because the client has left. The transfer then counts for the {@linkplain MemoryBudget#CLIENT_CEILING_BYTES ceiling} until
     * the next sweep, or a client could replace its stalled transfers before any sweep sees them. A connection that has already moved more than
     * the application can hold is exempt, so that the end of a load test is not penalized.
     */
    public void abandon() {
        long heldBytes = Math.min(bytes, KernelBacklog.APPLICATION_BYTES);
        if (holder != null && heldBytes > holder.progressMark()) {
            loop.memory().shares().abandon(client, heldBytes);
        }
        end();
    }
}
