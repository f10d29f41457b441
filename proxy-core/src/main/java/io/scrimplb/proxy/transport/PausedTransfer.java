package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts a transfer for its client while the proxy does not read from the endpoint, because the client takes no more. The rest of the transfer
 * then fills the sockets between the application and the client.
 *
 * <p>The sweep measures those sockets only four times a second, and it spares clients that keep reading. This count is an estimate, but it is
 * up to date and spares no client, so it sets the {@linkplain MemoryBudget#maxPausedBytes maximum} that a client can hold at any moment.
 * The connection whose transfer exceeds the maximum is closed as soon as the current event has been handled.
 *
 * <p>A transfer of unknown length, such as a stream of events, counts only when its data begins to pile up. All streams of a busy HTTP/2
 * connection pause together, although most of them hold nothing.
 *
 * <p>An instance belongs to one exchange or relay, and can be used again. It runs on the event loop.
 */
public final class PausedTransfer {
    /**
     * The memory that a long transfer occupies in the worst case, which is an application on the same machine. As measured with {@code ss -m},
     * its socket then holds up to 1.2 MB, and the two sockets of the proxy hold another 0.2 MB.
     */
    private static final int FULL_BYTES = 1408 * 1024;

    /** The buffers of a transfer that has been fast have grown; see {@link ReceiveWindow}. */
    private static final int WIDE_BYTES = 2 * FULL_BYTES;

    /** A transfer whose data has not piled up is checked again after this time, and then at intervals that grow to that of the sweep. */
    private static final long FIRST_CHECK_MILLIS = 10;

    private final Loop loop;

    /** The client's connection while the transfer is paused; otherwise null. */
    private @Nullable Sweepable holder;

    /** Set while the transfer is paused but not counted yet. */
    private @Nullable Future<?> nextCheck;

    private long client;
    private long bytes;

    public PausedTransfer(Loop loop) {
        this.loop = loop;
    }

    /**
     * Starts counting, unless the transfer is already paused, or the connection comes from a trusted proxy. Closes nothing itself.
     *
     * @param remainingBytes what the endpoint still has to send, or 0 if that is not known
     */
    public void begin(Sweepable connection, Channel endpoint, long remainingBytes) {
        Channel channel = connection.clientChannel();
        if (holder != null || channel == null || ClientAddresses.isShared(channel)) {
            return;
        }
        holder = connection;
        client = ClientAddresses.clientKey(channel);
        int fullBytes = ReceiveWindow.isWide(endpoint) ? WIDE_BYTES : FULL_BYTES;
        long maxBytes = loop.memory().budget().maxPausedBytes(channel);
        if (remainingBytes > 0) {
            bytes = Math.min(fullBytes, remainingBytes);
            count(connection, maxBytes);
        } else {
            bytes = fullBytes;
            countWhenPiledUp(connection, endpoint, maxBytes, FIRST_CHECK_MILLIS);
        }
    }

    private void countWhenPiledUp(Sweepable connection, Channel endpoint, long maxBytes, long checkMillis) {
        boolean piledUp = endpoint instanceof UnreadInput.Source tunnel
                ? tunnel.mayBlockSender()
                : ReceiveWindow.lastReadBytes(endpoint)
                                + KernelSocket.queues(endpoint).receiveBytes()
                        >= KernelBacklog.FULL_QUEUE_BYTES;
        if (piledUp) {
            nextCheck = null;
            count(connection, maxBytes);
        } else {
            long laterMillis = Math.min(2 * checkMillis, Loop.SWEEP_MILLIS);
            Runnable check = () -> countWhenPiledUp(connection, endpoint, maxBytes, laterMillis);
            nextCheck = loop.executor().schedule(check, checkMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void count(Sweepable connection, long maxBytes) {
        if (loop.memory().budget().addPaused(client, bytes) > maxBytes) {
            loop.memory().afterEvent(() -> evictIfStillBeyond(connection, maxBytes));
        }
    }

    private void evictIfStillBeyond(Sweepable connection, long maxBytes) {
        if (holder == connection && loop.memory().budget().addPaused(client, 0) > maxBytes) {
            loop.memory().evictBeyondShare(connection, loop.tick());
        }
    }

    /** Stops counting, because the transfer goes on or has ended. Does nothing if it is not paused. */
    public void end() {
        if (nextCheck != null) {
            nextCheck.cancel(false);
            nextCheck = null;
        } else if (holder != null) {
            loop.memory().budget().addPaused(client, -bytes);
        }
        holder = null;
    }

    /**
     * Stops counting, because the client has left. The transfer then counts for the {@linkplain MemoryBudget#CLIENT_CEILING_BYTES ceiling} until
     * the next sweep, or a client could replace its stalled transfers before any sweep sees them. A connection that has already moved more than
     * the application can hold is exempt, so that the end of a load test is not penalized.
     */
    public void abandon() {
        long heldBytes = Math.min(bytes, KernelBacklog.APPLICATION_BYTES);
        if (holder != null && nextCheck == null && heldBytes > holder.progressMark()) {
            loop.memory().shares().abandon(client, heldBytes);
        }
        end();
    }
}
