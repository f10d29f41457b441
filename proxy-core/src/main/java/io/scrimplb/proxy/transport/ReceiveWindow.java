package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adjusts the size of an endpoint socket's receive buffer. Runs on the channel's event loop.
 *
 * <p>The buffer fills up whenever the client is slower than the endpoint. To save kernel memory, the buffer starts
 * small ("narrow"). It becomes large ("wide") only after the client has proved fast during a long transfer.
 *
 * <p>On a long line, even the wide buffer would limit throughput, so the size is left to the kernel. The kernel also
 * starts small and follows the reader's speed, but unlike a fixed size, it can exceed {@code net.core.rmem_max}.
 * {@link ReadAhead} limits that growth.
 */
public final class ReceiveWindow extends ChannelInboundHandlerAdapter {
    /** The initial receive buffer size. The kernel doubles this to 64 KiB, enough for the usual initial TCP window. */
    private static final int NARROW_BYTES = 32 * 1024;

    /**
     * We enlarge the receive buffer for a nearby endpoint once the client has downloaded 512 KiB without stalling.
     * There is no hurry, because a small buffer hardly limits throughput over short distances.
     */
    private static final int NEAR_PROOF_BYTES = 512 * 1024;

    /**
     * A small receive buffer makes downloads from a distant endpoint slow. We therefore enlarge the buffer early, after
     * the client has read just 48 KiB without stalling.
     */
    private static final int DISTANT_PROOF_BYTES = 48 * 1024;

    private static final long DISTANT_MICROS = 1_000;

    /** The round-trip time from which the kernel sizes the buffer. */
    private static final long LONG_LINE_MICROS = 10_000;

    /** How long a client may stall a transfer before the client is considered slow. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A read of this size or larger indicates that the client has started an upload. */
    private static final int UPLOAD_READ_BYTES = 16 * 1024;

    private static final AttributeKey<Boolean> UPLOADS = AttributeKey.valueOf(ReceiveWindow.class, "uploads");
    private static final Logger log = LoggerFactory.getLogger(ReceiveWindow.class);

    private final Loop loop;

    /**
     * Whether the round trip to the endpoint takes at least a millisecond. Null until first needed, because finding out
     * costs a system call.
     */
    private @Nullable Boolean distant;

    private long expectedBytes = Long.MAX_VALUE;
    private int lastReadBytes;
    private int keptUpBytes;
    private boolean paused;
    private long pausedNanos;
    private boolean wide;
    private boolean lineMeasured;
    private boolean longLine;
    private @Nullable ReadAhead readAhead;

    private ReceiveWindow(Loop loop) {
        this.loop = loop;
    }

    /**
     * Sets up the receive buffer of an endpoint socket. Call before connecting. With NIO, the buffer cannot grow later,
     * so it starts at full size.
     */
    static void install(Loop loop, Channel socket) {
        if (KernelSocket.isAvailable(socket)) {
            socket.pipeline().addFirst(new ReceiveWindow(loop));
        } else {
            resize(socket, EventLoops.RECEIVE_BUFFER_BYTES);
        }
    }

    /** Returns the handler that sizes the channel's receive buffer, or null if the buffer has a fixed size. */
    public static @Nullable ReceiveWindow of(Channel channel) {
        return channel.pipeline().get(ReceiveWindow.class);
    }

    /**
     * Returns whether the channel has a receive buffer that may still grow. If so, do not use splice(2). Spliced data bypasses
     * this handler, which then cannot adjust the buffer.
     */
    static boolean mayGrow(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && (!window.wide || window.longLine);
    }

    /**
     * Saves memory by capping the receive buffer when a nearby client starts an upload. The kernel can otherwise grow
     * the buffer to many megabytes, which only distant clients need.
     */
    static void limitUpload(Channel client, int readBytes) {
        if (readBytes >= UPLOAD_READ_BYTES && !client.hasAttr(UPLOADS)) {
            client.attr(UPLOADS).set(true);
            if (KernelSocket.isAvailable(client) && KernelSocket.roundTripMicros(client) < DISTANT_MICROS) {
                widen(client);
            }
        }
    }

    /** Fixes the size of the receive buffer for the client of a TCP session, unless it is on a long line. */
    public static void limitSession(Channel client) {
        if (!isOnLongLine(client)) {
            widen(client);
        }
    }

    private static boolean isOnLongLine(Channel socket) {
        return socket.remoteAddress() instanceof InetSocketAddress peer
                && !peer.getAddress().isLoopbackAddress()
                && KernelSocket.roundTripMicros(socket) >= LONG_LINE_MICROS;
    }

    /** Charges the growth of the buffer to the {@linkplain ClientAddresses#clientKey client} that now uses the socket. */
    public void serve(Channel socket, long clientKey) {
        if (isLongLine(socket)) {
            readAhead(socket).begin(clientKey);
        }
    }

    ReadAhead readAhead(Channel socket) {
        if (readAhead == null) {
            readAhead = new ReadAhead(loop, socket);
        }
        return readAhead;
    }

    /** Measures the line on first use, because a transfer may begin before {@link #channelActive} is called. */
    private boolean isLongLine(Channel socket) {
        if (!lineMeasured) {
            lineMeasured = true;
            longLine = isOnLongLine(socket);
        }
        return longLine;
    }

    public boolean isWide() {
        return wide;
    }

    /**
     * Returns whether this handler has enlarged the channel's receive buffer. Returns false for a channel without this
     * handler, whatever its buffer size.
     */
    static boolean isWide(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && window.wide;
    }

    /** Returns the memory that {@link ReadAhead} has borrowed for the channel's receive buffer. */
    static int borrowedBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null || window.readAhead == null ? 0 : window.readAhead.borrowedBytes();
    }

    /** Records how many bytes are left to transfer. Called when reading pauses. */
    public void expect(long bytes) {
        expectedBytes = bytes;
    }

    /** Returns how many bytes were left to transfer when reading last paused, or {@link Long#MAX_VALUE} if unknown. */
    static long expectedBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? Long.MAX_VALUE : window.expectedBytes;
    }

    /**
     * Returns the size of the channel's last read, or 0 if the channel has no {@code ReceiveWindow} handler to record
     * it.
     */
    static int lastReadBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? 0 : window.lastReadBytes;
    }

    /** Resets the state after a transfer, because the next client may read at a different speed. */
    public void restart() {
        expectedBytes = Long.MAX_VALUE;
        keptUpBytes = 0;
        if (readAhead != null) {
            readAhead.end();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        restart();
    }

    /**
     * Tries to shrink the receive buffer to its initial size, so that an idle connection can be pooled instead of
     * closed.
     *
     * <p>Shrinking has a price: the endpoint may still use the large TCP window advertised earlier, overflow the small
     * buffer and have to retransmit. If the round trip to the endpoint is short, opening a new connection is cheaper
     * than that, so the buffer is left unchanged. A buffer that the kernel sizes cannot be shrunk either.
     *
     * @return whether the buffer is now small
     */
    public boolean narrow(Channel socket) {
        if (!longLine && isDistant(socket)) {
            wide = false;
            resize(socket, NARROW_BYTES);
        }
        return !wide;
    }

    /**
     * Shrinks the receive buffer to save memory. This must wait until after the TCP handshake, because a small buffer
     * during the handshake permanently limits the window size.
     */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (!isLongLine(ctx.channel())) {
            shrink(ctx.channel());
        }
        ctx.fireChannelActive();
    }

    private static void shrink(Channel socket) {
        try {
            // Keep at least half of the buffer, because the TCP handshake already allowed the peer to send that much.
            // The second division by 2 is needed because Linux doubles any size that we set.
            int announcedBytes = socket.config().getOption(ChannelOption.SO_RCVBUF) / 2;
            resize(socket, Math.min(EventLoops.RECEIVE_BUFFER_BYTES, Math.max(NARROW_BYTES, announcedBytes / 2)));
        } catch (ChannelException e) {
            log.debug("could not read the size of a receive buffer: {}", e.getMessage());
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        lastReadBytes = ((ByteBuf) message).readableBytes();
        if (!wide) {
            count(ctx.channel(), lastReadBytes);
        }
        if (readAhead != null) {
            readAhead.read(lastReadBytes);
        }
        ctx.fireChannelRead(message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        ctx.fireChannelReadComplete();
        paused = !ctx.channel().config().isAutoRead();
        if (paused) {
            pausedNanos = loop.now();
        }
    }

    private void count(Channel socket, int readBytes) {
        if (paused && loop.tick() - pausedNanos > MAX_PAUSE_NANOS) {
            keptUpBytes = 0;
        }
        paused = false;
        // Enlarge the buffer once the client has received enough data without falling behind. Do not count readBytes
        // yet, because those bytes have not reached the client.
        if (keptUpBytes >= NEAR_PROOF_BYTES || (keptUpBytes >= DISTANT_PROOF_BYTES && !longLine && isDistant(socket))) {
            wide = true;
            if (!longLine) {
                widen(socket);
            }
        }
        keptUpBytes += readBytes;
    }

    private boolean isDistant(Channel socket) {
        if (distant == null) {
            distant = KernelSocket.roundTripMicros(socket) >= DISTANT_MICROS;
        }
        return distant;
    }

    private static void widen(Channel socket) {
        resize(socket, EventLoops.RECEIVE_BUFFER_BYTES);
        KernelSocket.setMaxWindow(socket, 2 * EventLoops.RECEIVE_BUFFER_BYTES);
    }

    private static void resize(Channel socket, int bytes) {
        try {
            socket.config().setOption(ChannelOption.SO_RCVBUF, bytes);
        } catch (ChannelException e) {
            // The socket is closing, which is reported separately.
            log.debug("could not set the size of a receive buffer: {}", e.getMessage());
        }
    }
}
