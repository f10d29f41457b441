package io.scrimplb.proxy.h3;

import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import java.util.concurrent.TimeUnit;

/**
 * Uses connection statistics to estimate two things that quiche does not report: how much data it buffers in native
 * memory, and whether the client has received everything. Times are {@link System#nanoTime()} values. Runs on the
 * connection's event loop.
 */
final class QuicProgress {
    /** Upper bound on a packet's overhead: packet header, tag, frame header and an acknowledgement. */
    private static final int PACKET_OVERHEAD_BYTES = 96;

    /** Lower bound on a packet's overhead: flags, connection ID, packet number and tag. */
    private static final int PACKET_BYTES = 1 + ConnectionIds.LENGTH + 1 + 16;

    /**
     * A client gets this much time, plus four round trips, to react to a packet. The total exceeds QUIC's
     * retransmission timeout (RFC 9002, 6.2.1).
     */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final int PROBE_ROUND_TRIPS = 4;

    /** How long a closing connection waits for a silent client. */
    private static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * Upper limit on the round-trip time used to compute timeouts. Without it, a client could extend its timeouts by
     * acknowledging packets late.
     */
    private static final long MAX_ROUND_TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private long packetsIn;
    private long bytesIn;
    private long packetsOut;
    private long heardNanos;
    private long sentNanos;
    private long roundTripNanos;
    private long readBytes;
    private long allReadBytes;
    private long unreadBytes;
    private long unacknowledgedBytes;

    QuicProgress(long nowNanos) {
        heardNanos = nowNanos;
        sentNanos = nowNanos;
    }

    /** Counts bytes that a stream has read from quiche. */
    void read(int bytes) {
        readBytes += bytes;
        allReadBytes += bytes;
    }

    /** Counts bytes that a stream has written to quiche. */
    void written(int bytes, long nowNanos) {
        unacknowledgedBytes += bytes;
        sentNanos = nowNanos;
    }

    /**
     * Updates the estimates from the connection's current statistics.
     *
     * @param blocked whether any stream is waiting to send
     */
    void update(QuicChannel connection, boolean blocked, long nowNanos) {
        QuicConnectionStats stats = connection.collectStats().getNow();
        if (stats == null) {
            return;
        }
        long payload = Math.max(0, stats.recvBytes() - bytesIn - (stats.recv() - packetsIn) * PACKET_OVERHEAD_BYTES);
        unreadBytes = Math.max(0, unreadBytes + payload - readBytes);
        readBytes = 0;
        heardNanos = stats.recv() == packetsIn ? heardNanos : nowNanos;
        if (stats.sent() != packetsOut) {
            sentNanos = nowNanos;
            updatePath(connection, stats.pathsCount());
        } else if (!blocked && isAcknowledged(nowNanos)) {
            unacknowledgedBytes = 0;
        }
        packetsIn = stats.recv();
        bytesIn = stats.recvBytes();
        packetsOut = stats.sent();
    }

    private void updatePath(QuicChannel connection, long paths) {
        for (int i = 0; i < paths; i++) {
            QuicConnectionPathStats path = connection.collectPathStats(i).getNow();
            if (path != null && path.active()) {
                roundTripNanos = Math.min(path.rtt(), MAX_ROUND_TRIP_NANOS);
                // Cap the estimate at the congestion window, because quiche never accepts more unacknowledged data than
                // that.
                unacknowledgedBytes = Math.min(unacknowledgedBytes, path.cwnd());
            }
        }
    }

    /**
     * Returns the number of received bytes that no stream has read yet. Bytes stay unread if the application is slow or
     * earlier data is missing.
     */
    long unreadBytes() {
        return unreadBytes;
    }

    /**
     * Returns an upper bound on the input buffered inside quiche, computed as payload bytes received minus bytes read.
     */
    long unexplainedBytes(QuicChannel connection) {
        QuicConnectionStats stats = connection.collectStats().getNow();
        return stats == null ? 0 : stats.recvBytes() - stats.recv() * PACKET_BYTES - allReadBytes;
    }

    long heldBytes() {
        return unreadBytes + unacknowledgedBytes;
    }

    /** Returns the time within which a client should react to a packet, allowing for one retransmission. */
    long reactionNanos() {
        return PROBE_NANOS + PROBE_ROUND_TRIPS * roundTripNanos;
    }

    /** Time since the last packet was sent. */
    long quietNanos(long nowNanos) {
        return nowNanos - sentNanos;
    }

    /**
     * Guesses whether the client has acknowledged all data, since quiche does not tell us. The evidence is a packet
     * from the client and a period with no retransmissions.
     */
    private boolean isAcknowledged(long nowNanos) {
        return quietNanos(nowNanos) > reactionNanos() && heardNanos - sentNanos >= 0;
    }

    /**
     * Returns whether the connection can be closed without losing unacknowledged data.
     *
     * @param sinceNanos the time of the last write that the client needs to receive
     */
    boolean mayClose(long sinceNanos, long nowNanos) {
        return nowNanos - sinceNanos > reactionNanos()
                && (isAcknowledged(nowNanos) || Math.min(nowNanos - heardNanos, nowNanos - sinceNanos) > GONE_NANOS);
    }
}
