package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import io.scrimplb.proxy.h2.H2Limits;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes quiche resend the data that was lost on the way to a client's previous address. Runs on the connection's event
 * loop.
 *
 * <p>The library declares a packet lost only when a later packet of the same path is acknowledged. On a path that the
 * client has left, it keeps repeating the two oldest packets and never resends the others. When we see such repetitions,
 * we present one of the client's datagrams as coming from the old address, and deliver the reply to the new one. The
 * acknowledgement of that reply reveals the losses.
 *
 * <p>A lost window update is not repeated at all, so that an upload simply stops (quiche issue 2452). If a client falls
 * silent after sending enough data to need an update, we therefore treat each of its old paths once in the same way.
 */
final class AbandonedPaths {
    private static final long VALIDATED = 3;

    // The interval between checks doubles, as does the interval between quiche's repetitions.
    private static final long FIRST_INTERVAL_MILLIS = 125;
    private static final long LAST_INTERVAL_MILLIS = 32_000;

    /** If this interval has passed without a repetition, the connection need not stay open for lost data. */
    private static final long SETTLING_INTERVAL_MILLIS = 4_000;

    /** A client counts as silent if it sends nothing during an interval of at least this length. */
    private static final long SILENT_INTERVAL_MILLIS = 500;

    private final QuicChannel connection;
    private final DatagramOutput output;
    private final Runnable elicitReply;
    private final Runnable finished;
    private final Map<InetSocketAddress, Long> retransmissions = new HashMap<>();
    private final Queue<InetSocketAddress> stuck = new ArrayDeque<>();
    private final Set<InetSocketAddress> revisited = new HashSet<>();
    private long intervalMillis = FIRST_INTERVAL_MILLIS;
    private long receivedBytes;
    private boolean sawRepetition;
    private boolean repaired;
    private Future<?> timer;
    private byte @Nullable [] held;

    /**
     * @param elicitReply makes the client send a datagram
     * @param finished called after the last check
     */
    AbandonedPaths(QuicChannel connection, DatagramOutput output, Runnable elicitReply, Runnable finished) {
        this.connection = connection;
        this.output = output;
        this.elicitReply = elicitReply;
        this.finished = finished;
        this.timer = connection.eventLoop().submit(this::check);
    }

    private void check() {
        QuicConnectionStats stats = connection.collectStats().getNow();
        if (stats == null || intervalMillis > LAST_INTERVAL_MILLIS) {
            finished.run();
            return;
        }
        timer = connection.eventLoop().schedule(this::check, intervalMillis, TimeUnit.MILLISECONDS);
        boolean mayAwaitWindow = intervalMillis / 2 >= SILENT_INTERVAL_MILLIS
                && stats.recvBytes() == receivedBytes
                && receivedBytes >= H2Limits.STREAM_WINDOW_BYTES / 2;
        receivedBytes = stats.recvBytes();
        intervalMillis *= 2;
        stuck.clear();
        for (int i = 0; i < stats.pathsCount(); i++) {
            QuicConnectionPathStats path = connection.collectPathStats(i).getNow();
            if (path != null && !path.active() && path.validationState() == VALIDATED) {
                Long before = retransmissions.put(path.peerAddress(), path.retrans());
                boolean repeats = before != null && path.retrans() > before;
                sawRepetition |= repeats;
                if (repeats || (mayAwaitWindow && !revisited.contains(path.peerAddress()))) {
                    stuck.add(path.peerAddress());
                }
            }
        }
        if (!stuck.isEmpty()) {
            elicitReply.run();
        }
    }

    /**
     * Returns whether a datagram from the client's current address must be kept from the codec. A datagram is held until
     * the next one arrives, so that the second can take quiche back to the current path immediately.
     */
    boolean holdsBack(ChannelHandlerContext ctx, DatagramPacket packet) {
        byte[] first = held;
        held = null;
        if (stuck.isEmpty()) {
            return false;
        }
        if (first == null) {
            held = ByteBufUtil.getBytes(packet.content());
            elicitReply.run();
            return true;
        }
        InetSocketAddress old = stuck.remove();
        revisited.add(old);
        repaired = sawRepetition;
        // Let the other connections send first, so that none of their packets is redirected.
        ctx.fireChannelReadComplete();
        output.redirect(old, packet.sender(), () -> {
            ByteBuf copy = ctx.alloc().directBuffer(first.length).writeBytes(first);
            ctx.fireChannelRead(new DatagramPacket(copy, packet.recipient(), old));
            ctx.fireChannelReadComplete();
        });
        // The reply belongs to the old path as well, so its loss would need the same repair.
        cancel();
        intervalMillis = FIRST_INTERVAL_MILLIS;
        timer = connection.eventLoop().schedule(this::check, intervalMillis, TimeUnit.MILLISECONDS);
        return false;
    }

    /** Returns whether lost data may still be found and sent again. */
    boolean mayResend() {
        long currentIntervalMillis = intervalMillis / 2;
        // The longer the client was unreachable before it moved, the later the next repetition comes.
        boolean awaitsRepetition =
                !repaired && retransmissions.values().stream().anyMatch(count -> count > 0);
        return !stuck.isEmpty() || awaitsRepetition || currentIntervalMillis <= SETTLING_INTERVAL_MILLIS;
    }

    void cancel() {
        timer.cancel(false);
    }
}
