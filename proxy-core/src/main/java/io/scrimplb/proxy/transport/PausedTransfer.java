package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the data that piles up in socket buffers when we pause a transfer because the client is not keeping up.
 * If the client exceeds its {@linkplain MemoryBudget#maxPausedBytes limit}, the connection is closed after the current
 * event.
 *
 * <p>The buffers are measured only four times a second, so an estimate is charged instead. A client is exempt if the
 * measurements show that it is still reading.
 *
 * <p>A transfer of known length is charged at once. One of unknown length is charged only when data really piles up,
 * since it may be an idle event stream that was paused because other streams filled its HTTP/2 connection.
 *
 * <p>Each exchange or relay has its own reusable instance, which runs on the event loop.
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
     * The next scheduled check of whether data has piled up, or null. A transfer of unknown length is not charged
     * against the client's memory limit until such a check finds that it has.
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
     * <p>If the client leaves more data unread than it has transferred on this connection, the unread bytes stay
     * charged to it until the next memory measurement. Otherwise it could evade its {@linkplain
     * MemoryBudget#CLIENT_CEILING_BYTES hard limit} by repeatedly filling the buffers and disconnecting before they are
     * measured.
     */
    public void abandon() {
        long heldBytes = Math.min(bytes, KernelBacklog.APPLICATION_BYTES);
        if (holder != null && nextCheck == null && heldBytes > holder.progressMark()) {
            loop.memory().shares().abandon(client, heldBytes);
        }
        end();
    }
}
