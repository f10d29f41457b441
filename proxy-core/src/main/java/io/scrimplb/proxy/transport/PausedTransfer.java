package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * When a client stops reading, the response piles up in socket buffers. This class estimates that memory and counts it
 * toward the client's {@linkplain MemoryBudget#maxPausedBytes limit}. If the limit is exceeded, the connection is
 * closed asynchronously.
 *
 * <p>Each exchange or relay has its own reusable instance, confined to the event loop.
 */
public final class PausedTransfer {
    /**
     * The worst-case memory use of a long transfer. The worst case occurs when the application runs on the same
     * machine. According to {@code ss -m}, the application's socket then holds up to 1.2 MB, and the proxy's two
     * sockets hold another 0.2 MB.
     */
    private static final int FULL_BYTES = 1408 * 1024;

    /** The estimated memory use of a paused transfer if {@link ReceiveWindow} has enlarged the socket buffer. */
    private static final int WIDE_BYTES = 2 * FULL_BYTES;

    /**
     * The initial delay between checks of a paused transfer's backlog. The delay doubles each time, up to the event
     * loop's sweep interval.
     */
    private static final long FIRST_CHECK_MILLIS = 10;

    private final Loop loop;

    /** The client's connection while the transfer is paused; otherwise null. */
    private @Nullable Sweepable holder;

    /**
     * The next scheduled check of how much unread data has piled up, or null. For a response of unknown length, we have
     * to measure this amount because we cannot predict it.
     */
    private @Nullable Future<?> nextCheck;

    private long client;
    private long bytes;

    public PausedTransfer(Loop loop) {
        this.loop = loop;
    }

    /**
     * Records that the transfer has been paused, and starts counting it against its client's memory limit. If the limit
     * is exceeded, the connection is closed asynchronously. Repeated calls during the same pause are ignored. Trusted
     * proxies are exempt, because they carry many clients.
     *
     * @param remainingBytes the bytes that the endpoint still has to send, or 0 if unknown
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

    /**
     * Stops counting the transfer against its client's memory limit. Call this when the transfer resumes or ends. It is
     * safe to call without a preceding {@code begin}.
     */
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
     * Ends a paused transfer because the client has disconnected.
     *
     * <p>An attacker could evade the {@linkplain MemoryBudget#CLIENT_CEILING_BYTES per-client memory limit} by
     * repeatedly filling our buffers and disconnecting. To prevent this, the unread data may keep counting toward the
     * limit for a short while.
     */
    public void abandon() {
        long heldBytes = Math.min(bytes, KernelBacklog.APPLICATION_BYTES);
        if (holder != null && nextCheck == null && heldBytes > holder.progressMark()) {
            loop.memory().shares().abandon(client, heldBytes);
        }
        end();
    }
}
