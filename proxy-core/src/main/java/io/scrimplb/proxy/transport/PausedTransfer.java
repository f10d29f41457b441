package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts a paused transfer against its client's memory limit. When a client cannot keep up, the proxy pauses reading
 * from the endpoint, and the remaining data piles up in socket buffers. If this takes the client over the {@linkplain
 * MemoryBudget#maxPausedBytes limit}, the connection is closed after the current event.
 *
 * <p>The buffered amount is estimated, so that it counts immediately. Actual measurements happen only four times a
 * second, and exempt clients that keep reading.
 *
 * <p>A transfer of unknown length, such as an event stream, is counted only once its data really piles up. On a busy
 * HTTP/2 connection, all streams pause together, even those with nothing to send.
 *
 * <p>Each instance belongs to one exchange or relay, is reusable, and runs on the event loop.
 */
public final class PausedTransfer {
    /**
     * The worst-case memory use of a long transfer. The worst case occurs when the application runs on the same
     * machine. According to {@code ss -m}, the application's socket then holds up to 1.2 MB, and the proxy's two
     * sockets hold another 0.2 MB.
     */
    private static final int FULL_BYTES = 1408 * 1024;

    /**
     * The estimated memory use of a paused transfer whose socket buffers were enlarged while it was running fast; see
     * {@link ReceiveWindow}.
     */
    private static final int WIDE_BYTES = 2 * FULL_BYTES;

    /**
     * How long to wait before checking again whether data is piling up behind a paused transfer. The delay doubles
     * after each check, up to the sweep interval.
     */
    private static final long FIRST_CHECK_MILLIS = 10;

    private final Loop loop;

    /** The client's connection while the transfer is paused; otherwise null. */
    private @Nullable Sweepable holder;

    /**
     * The next scheduled check of whether data is piling up, or null if there is none. While a check is pending, the
     * transfer does not count against the client's memory limit.
     */
    private @Nullable Future<?> nextCheck;

    private long client;
    private long bytes;

    public PausedTransfer(Loop loop) {
        this.loop = loop;
    }

    /**
     * Starts counting a paused transfer against its client's memory limit. Does nothing if the transfer is already
     * paused, or if the connection comes from a trusted proxy. If the limit is exceeded, the connection is closed later
     * and not during this call.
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
     * Stops counting the transfer against its client's memory limit, once it has resumed or ended. Does nothing if it
     * is not paused.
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
     * Ends a paused transfer whose client has disconnected.
     *
     * <p>The buffered bytes keep counting towards the client's {@linkplain MemoryBudget#CLIENT_CEILING_BYTES hard
     * memory limit} until the next periodic measurement. Otherwise a client could evade that limit by reconnecting
     * before each measurement.
     *
     * <p>This penalty is skipped if the connection has transferred at least as much as it leaves buffered, which shows
     * that the client was really reading.
     */
    public void abandon() {
        long heldBytes = Math.min(bytes, KernelBacklog.APPLICATION_BYTES);
        if (holder != null && nextCheck == null && heldBytes > holder.progressMark()) {
            loop.memory().shares().abandon(client, heldBytes);
        }
        end();
    }
}
