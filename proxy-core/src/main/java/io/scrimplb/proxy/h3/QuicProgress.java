package io.scrimplb.proxy.h3;

import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import java.util.concurrent.TimeUnit;

/**
 * Estimates from the statistics of a connection what quiche does not tell: how much data it holds in native memory, and whether the client
 * has got everything. Times are {@link System#nanoTime()}. Runs on the connection's event loop.
 */
final class QuicProgress {
    /** More than a packet needs beside the data of its stream: header, tag, the frame's header and an acknowledgement. */
    private static final int PACKET_OVERHEAD_BYTES = 96;

    /** The least that a packet needs beside its frames: flags, connection ID, number and tag. */
    private static final int PACKET_BYTES = 1 + ConnectionIds.LENGTH + 1 + 16;

    /** With four round trips, longer than QUIC waits before it repeats a packet that is not acknowledged (RFC 9002, 6.2.1). */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final int PROBE_ROUND_TRIPS = 4;

    /** A client that does not answer for so long is not waited for when its connection has to end. */
    private static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** No more of a round trip counts, because the client can make it as long as it likes. */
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

    /** A stream has taken bytes from quiche. */
    void read(int bytes) {
        readBytes += bytes;
        allReadBytes += bytes;
    }

    /** A stream has given bytes to quiche. */
    void written(int bytes, long nowNanos) {
        unacknowledgedBytes += bytes;
        sentNanos = nowNanos;
    }

    /** @param blocked whether a stream waits to send */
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
                // quiche takes no more from streams than its congestion window allows.
                unacknowledgedBytes = Math.min(unacknowledgedBytes, path.cwnd());
            }
        }
    }

    /** Bytes that have arrived and that no stream has read. They wait for the application, or for a part that the client withholds. */
    long unreadBytes() {
        return unreadBytes;
    }

    /** Bytes of all frames that have arrived, less those that streams have read. It is never less than what really waits unread. */
    long unexplainedBytes(QuicChannel connection) {
        QuicConnectionStats stats = connection.collectStats().getNow();
        return stats == null ? 0 : stats.recvBytes() - stats.recv() * PACKET_BYTES - allReadBytes;
    }

    long heldBytes() {
        return unreadBytes + unacknowledgedBytes;
    }

    /** Time in which a client reacts to a packet, even if that is lost once. */
    long reactionNanos() {
        return PROBE_NANOS + PROBE_ROUND_TRIPS * roundTripNanos;
    }

    /** Time since the last packet was sent. */
    long quietNanos(long nowNanos) {
        return nowNanos - sentNanos;
    }

    /** Whether nothing has been repeated for a while, and the client was heard when the last packet was sent, or later. */
    private boolean isAcknowledged(long nowNanos) {
        return quietNanos(nowNanos) > reactionNanos() && heardNanos - sentNanos >= 0;
    }

    /**
     * Whether the connection can close without a loss. Closing drops what the client has not acknowledged.
     *
     * @param sinceNanos when the last thing was written that the client should get
     */
    boolean mayClose(long sinceNanos, long nowNanos) {
        return nowNanos - sinceNanos > reactionNanos()
                && (isAcknowledged(nowNanos) || Math.min(nowNanos - heardNanos, nowNanos - sinceNanos) > GONE_NANOS);
    }
}
