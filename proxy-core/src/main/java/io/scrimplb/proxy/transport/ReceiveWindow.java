package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sizes the kernel's receive buffer of a connection to an endpoint. That buffer fills up whenever the client is slower
 * than the endpoint. To save memory, the buffer starts small ("narrow"), and is enlarged ("wide") only after a client
 * has kept up with a long transfer. Runs on the channel's event loop.
 */
public final class ReceiveWindow extends ChannelInboundHandlerAdapter {
    /**
     * Initial size of the receive buffer. The kernel doubles this value, which leaves room for the window that was
     * advertised while connecting.
     */
    private static final int NARROW_BYTES = 32 * 1024;

    /**
     * How many bytes a client must read without stalling before the proxy enlarges its receive buffer for a nearby
     * endpoint. The threshold is high because, with a short round trip, a small buffer only costs extra system calls.
     */
    private static final int NEAR_PROOF_BYTES = 512 * 1024;

    /**
     * How many bytes a client must read without stalling before the proxy enlarges its receive buffer for a distant
     * endpoint. The threshold is low because a small buffer slows such a transfer: only one buffer of data can arrive
     * per round trip.
     */
    private static final int DISTANT_PROOF_BYTES = 48 * 1024;

    private static final long DISTANT_MICROS = 1_000;

    /** A client that pauses the transfer for longer than this is not keeping up. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A client that has sent this much at once is uploading. */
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

    private ReceiveWindow(Loop loop) {
        this.loop = loop;
    }

    /**
     * Prepares a socket to an endpoint before it connects. With NIO, the receive buffer cannot grow later, so it gets
     * its full size from the start.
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
     * Returns whether the channel's receive buffer is still small and may grow. If so, the caller must not use
     * splice(2). Spliced data would bypass this handler, which counts bytes to decide when to enlarge the buffer.
     */
    static boolean isNarrow(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && !window.wide;
    }

    /**
     * Caps the receive buffer of a nearby client's socket when the client starts an upload. The kernel would otherwise
     * grow the buffer to many megabytes, and it would fill up whenever the application pauses. Only a distant client
     * needs a buffer that large.
     */
    static void limitUpload(Channel client, int readBytes) {
        if (readBytes >= UPLOAD_READ_BYTES && !client.hasAttr(UPLOADS)) {
            client.attr(UPLOADS).set(true);
            if (KernelSocket.isAvailable(client) && KernelSocket.roundTripMicros(client) < DISTANT_MICROS) {
                widen(client);
            }
        }
    }

    public boolean isWide() {
        return wide;
    }

    /** Whether the channel's receive buffer has grown. False if it has a fixed size. */
    static boolean isWide(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && window.wide;
    }

    /** Records how many bytes of the current transfer remain when reading pauses. */
    public void expect(long bytes) {
        expectedBytes = bytes;
    }

    /** Returns how many bytes were left to transfer when reading last paused, or {@link Long#MAX_VALUE} if unknown. */
    static long expectedBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? Long.MAX_VALUE : window.expectedBytes;
    }

    /** The size of the channel's last read, or 0 if its receive buffer has a fixed size. */
    static int lastReadBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? 0 : window.lastReadBytes;
    }

    /** Resets the state after a transfer, because the next client may read at a different speed. */
    public void restart() {
        expectedBytes = Long.MAX_VALUE;
        keptUpBytes = 0;
    }

    /**
     * Shrinks the receive buffer to its initial size, unless the endpoint is nearby. Returns whether the buffer is now
     * small.
     *
     * <p>Shrinking does not retract the large TCP window that was already advertised. A nearby endpoint would send that
     * much at once and overflow the smaller buffer. The retransmissions would cost more than opening a new connection.
     */
    public boolean narrow(Channel socket) {
        if (isDistant(socket)) {
            wide = false;
            resize(socket, NARROW_BYTES);
        }
        return !wide;
    }

    /**
     * Shrinks the receive buffer after connecting. If it were shrunk before connecting, the kernel would choose a TCP
     * window scale that prevents enlarging the buffer later.
     */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        Channel socket = ctx.channel();
        try {
            // Keep the buffer large enough for the TCP window that the kernel has already advertised, which is half the
            // default buffer size. Query that size, because an administrator may have raised it.
            int announcedBytes = socket.config().getOption(ChannelOption.SO_RCVBUF) / 2;
            resize(socket, Math.min(EventLoops.RECEIVE_BUFFER_BYTES, Math.max(NARROW_BYTES, announcedBytes / 2)));
        } catch (ChannelException e) {
            log.debug("could not read the size of a receive buffer: {}", e.getMessage());
        }
        ctx.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        lastReadBytes = ((ByteBuf) message).readableBytes();
        if (!wide) {
            count(ctx.channel(), lastReadBytes);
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
        // Enlarge the buffer if the client has kept up with enough data. The current read does not count yet, because
        // the client has not received it.
        if (keptUpBytes >= NEAR_PROOF_BYTES || (keptUpBytes >= DISTANT_PROOF_BYTES && isDistant(socket))) {
            wide = true;
            widen(socket);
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
