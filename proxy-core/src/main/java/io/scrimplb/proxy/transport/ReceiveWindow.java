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
 * Adjusts the size of an endpoint socket's receive buffer. Runs on the channel's event loop.
 *
 * <p>The buffer fills up whenever the client is slower than the endpoint. To save kernel memory, the buffer starts
 * small ("narrow"). It becomes large ("wide") only after the client has proved fast during a long transfer.
 */
public final class ReceiveWindow extends ChannelInboundHandlerAdapter {
    /**
     * Initial size of the receive buffer. The kernel doubles this value, so the buffer can hold the TCP window
     * advertised in the handshake.
     */
    private static final int NARROW_BYTES = 32 * 1024;

    /**
     * How many bytes a client must read without stalling before the receive buffer grows. Applies to low-latency
     * endpoints, where a small buffer does little harm.
     */
    private static final int NEAR_PROOF_BYTES = 512 * 1024;

    /**
     * How many bytes a client must read without stalling before the receive buffer grows. Applies to high-latency
     * endpoints, where a small buffer severely limits throughput.
     */
    private static final int DISTANT_PROOF_BYTES = 48 * 1024;

    private static final long DISTANT_MICROS = 1_000;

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
     * Returns whether the channel's receive buffer has yet to be enlarged. Until then, callers must not use splice(2),
     * because this handler needs to count the received bytes.
     */
    static boolean isNarrow(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && !window.wide;
    }

    /**
     * Limits the receive buffer when a low-latency client starts an upload. The kernel would otherwise grow the buffer
     * to many megabytes, which only high-latency clients need. All that memory would fill up whenever the application
     * stops reading.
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

    /** Records how many bytes are left to transfer. Called when reading pauses. */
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
     * Shrinks the receive buffer to its initial size, but only on a high-latency connection.
     *
     * <p>The endpoint may still use the large TCP window that we advertised earlier. With low latency, the endpoint
     * could overflow a small buffer. The retransmissions would then cost more than opening a new connection.
     *
     * @return whether the buffer is now small
     */
    public boolean narrow(Channel socket) {
        if (isDistant(socket)) {
            wide = false;
            resize(socket, NARROW_BYTES);
        }
        return !wide;
    }

    /**
     * Shrinks the receive buffer once connected. The kernel derives the TCP window scale from the buffer size while
     * connecting, so shrinking earlier would limit the window permanently.
     */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        Channel socket = ctx.channel();
        try {
            // While connecting, the kernel advertised a TCP window of half the default buffer size. The buffer must
            // stay large enough for that window. The default is configurable, so read it from the socket.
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
        // Enlarge the buffer once the client has received enough data without falling behind. Do not count readBytes
        // yet, because those bytes have not reached the client.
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
