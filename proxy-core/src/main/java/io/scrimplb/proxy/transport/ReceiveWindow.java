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
 * Sizes the kernel's receive buffer of a connection to an endpoint. That buffer fills up whenever the client is slower than the endpoint, so it
 * starts narrow, and becomes wide only when a client has kept up with a long transfer.
 * Runs on the channel's event loop.
 */
public final class ReceiveWindow extends ChannelInboundHandlerAdapter {
    /** The kernel doubles this, which makes room for the first window that it has announced. */
    private static final int NARROW_BYTES = 32 * 1024;

    /** A narrow buffer costs a nearby endpoint only some system calls, so it is widened after this much data. */
    private static final int NEAR_PROOF_BYTES = 512 * 1024;

    /** A distant endpoint waits for a round trip each time it has filled the buffer, so that is widened sooner. */
    private static final int DISTANT_PROOF_BYTES = 48 * 1024;

    private static final long DISTANT_MICROS = 1_000;

    /** A client that makes the endpoint wait for longer has not kept up. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A client that has sent this much at once is uploading. */
    private static final int UPLOAD_READ_BYTES = 16 * 1024;

    private static final AttributeKey<Boolean> UPLOADS = AttributeKey.valueOf(ReceiveWindow.class, "uploads");
    private static final Logger log = LoggerFactory.getLogger(ReceiveWindow.class);

    private final Loop loop;

    /** Null until a transfer was long enough to ask the kernel. */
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

    /** Prepares a socket to an endpoint before it connects. With NIO, a buffer cannot grow later, so it is wide from the start. */
    static void install(Loop loop, Channel socket) {
        if (KernelSocket.isAvailable(socket)) {
            socket.pipeline().addFirst(new ReceiveWindow(loop));
        } else {
            resize(socket, EventLoops.RECEIVE_BUFFER_BYTES);
        }
    }

    /** Returns null if the channel's receive buffer has a fixed size. */
    public static @Nullable ReceiveWindow of(Channel channel) {
        return channel.pipeline().get(ReceiveWindow.class);
    }

    /** Whether the buffer may still grow. Until it has grown, data must not bypass the channel's pipeline. */
    static boolean isNarrow(Channel channel) {
        ReceiveWindow window = of(channel);
        return window != null && !window.wide;
    }

    /**
     * Fixes the receive buffer of a nearby client when it begins to upload. The kernel would grow it to many megabytes, which only a distant
     * client needs, and which fill up when the application pauses.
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

    /** Reading pauses while so many bytes of the current transfer are still to come. */
    public void expect(long bytes) {
        expectedBytes = bytes;
    }

    /** What was still to come when the channel's current transfer last paused, or {@link Long#MAX_VALUE} if it is unknown. */
    static long expectedBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? Long.MAX_VALUE : window.expectedBytes;
    }

    /** The size of the channel's last read, or 0 if its receive buffer has a fixed size. */
    static int lastReadBytes(Channel channel) {
        ReceiveWindow window = of(channel);
        return window == null ? 0 : window.lastReadBytes;
    }

    /** The transfer is complete. What its client has read proves nothing about the next one. */
    public void restart() {
        expectedBytes = Long.MAX_VALUE;
        keptUpBytes = 0;
    }

    /**
     * Makes the buffer narrow again if the endpoint is distant, and returns whether it did. The kernel cannot take back the window that it has
     * announced, so it drops what no longer fits. A nearby endpoint would send that much at once, and a new connection to it costs less than the
     * retransmission.
     */
    public boolean narrow(Channel socket) {
        if (isDistant(socket)) {
            wide = false;
            resize(socket, NARROW_BYTES);
        }
        return !wide;
    }

    /** Not before connecting: the kernel would choose a window scale that allows no growth. */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        Channel socket = ctx.channel();
        try {
            // The kernel has announced half of its default buffer, which an administrator may have enlarged.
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
        // The client has not been offered the bytes of this read yet.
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
