package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection without losing its last response.
 *
 * <p>Unread input causes a TCP reset, so we first half-close and discard input for a while (RFC 9112, 9.6). We also
 * wait for the kernel's send buffer to empty, so that the socket keeps counting as a connection.
 */
public final class LingeringClose extends SweepableHandler {
    /** How long to wait for more data from the client once our output is shut down. */
    public static final long SILENCE_NANOS = 2_000_000_000L;

    /** How long the client may continue to send. */
    public static final long SENDING_NANOS = 5_000_000_000L;

    private final Loop loop;
    private final Channel channel;
    private final boolean lingers;
    private final long stallNanos;
    private final @Nullable LongPredicate mayPause;
    private boolean flushed;
    private long flushedNanos;
    private final StallTimer watch = new StallTimer();

    private LingeringClose(
            Loop loop, Channel channel, boolean lingers, long stallNanos, @Nullable LongPredicate mayPause) {
        this.loop = loop;
        this.channel = channel;
        this.lingers = lingers;
        this.stallNanos = stallNanos;
        this.mayPause = mayPause;
    }

    /**
     * Flushes and closes a channel. Call this on the event loop, after removing the protocol handler.
     *
     * @param lingers true to discard input for a while, because the client may still be sending
     * @param stallNanos the timeout for a client that stops reading
     * @param mayPause given the nanoseconds waited, returns true to extend the timeout; may be null
     */
    public static void start(
            Loop loop, Channel channel, boolean lingers, long stallNanos, @Nullable LongPredicate mayPause) {
        LingeringClose closing = new LingeringClose(loop, channel, lingers, stallNanos, mayPause);
        closing.watch.restart(loop.nanoTime());
        channel.pipeline().addLast(closing);
        loop.addToSweep(closing);
        channel.closeFuture().addListener(done -> loop.removeFromSweep(closing));
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> closing.flushed(done.isSuccess()));
    }

    /**
     * Resets a connection, so that the peer sees a failure. On a TLS connection, this skips close_notify (RFC 8446,
     * 6.1), which would signal a clean shutdown and could delay the close.
     */
    public static void reset(Channel channel) {
        discardOnClose(channel);
        ChannelHandlerContext encryption = channel.pipeline().context(SslHandler.class);
        if (encryption == null) {
            channel.close();
        } else {
            // Closing through this context skips the TLS handler.
            encryption.close();
        }
    }

    /**
     * Tells the kernel to discard unsent data when the channel closes. By default, the kernel keeps trying to send for
     * minutes.
     */
    private static void discardOnClose(Channel channel) {
        if (channel.isActive()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        }
    }

    /**
     * Closes a channel whose data is no longer needed. If data is pending, the channel is reset, which also frees the
     * kernel's buffer.
     */
    public static void abandon(Channel channel) {
        if (pendingBytes(channel) > 0 || waitsInKernel(channel)) {
            reset(channel);
        } else {
            channel.close();
        }
    }

    /**
     * Returns whether the kernel still has unsent data for the channel. Closing the channel would leave that data in
     * memory, beyond the reach of any limit. Makes a system call.
     */
    public static boolean waitsInKernel(Channel channel) {
        return KernelSocket.unsentBytes(channel) > 0;
    }

    /**
     * Returns a value that changes each time a queued buffer has been fully sent. If the value stays the same, the peer
     * has probably stopped reading.
     *
     * <p>Buffers hold up to 64 KiB, so a very slow reader can also appear stalled.
     */
    public static long pendingMark(Channel channel) {
        // Detect progress by watching the buffer at the head of the write queue. Watching the queue's size is unsafe: a
        // client that never reads can still change the size by sending PINGs.
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        Object oldest = waiting == null ? null : waiting.current();
        return oldest == null ? -1 : System.identityHashCode(oldest);
    }

    /** Returns the number of bytes in a channel's write queue. */
    public static long pendingBytes(Channel channel) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    /**
     * Returns the number of bytes that the channel has yet to send. Unlike {@link #pendingBytes}, the result is
     * accurate for a partly sent buffer.
     */
    public static long unsentBytes(Channel channel) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes() - waiting.currentProgress();
    }

    /**
     * Shuts down a channel's output. With TLS, close_notify is sent first so that the peer does not see an aborted
     * connection.
     */
    public static void endOutput(Channel channel) {
        SslHandler encryption = channel.pipeline().get(SslHandler.class);
        if (encryption == null) {
            ((DuplexChannel) channel).shutdownOutput();
        } else {
            encryption.closeOutbound().addListener(done -> ((DuplexChannel) channel).shutdownOutput());
        }
    }

    private void flushed(boolean written) {
        if (!written || !channel.isActive() || !(lingers || waitsInKernel(channel))) {
            channel.close();
            return;
        }
        if (channel.pipeline().get(SslHandler.class) == null) {
            linger();
        } else {
            // Shut down the output in a later task, because the TLS engine may still be processing the last read.
            channel.eventLoop().execute(this::linger);
        }
    }

    private void linger() {
        if (!channel.isActive()) {
            return;
        }
        flushed = true;
        flushedNanos = loop.nanoTime();
        watch.restart(flushedNanos);
        // Discard input before it reaches the TLS handler. OpenSSL treats input after a shutdown as an error, which
        // would close the connection too early.
        channel.pipeline().addFirst(new Discarding());
        HeldInput.discard(channel);
        endOutput(channel);
        channel.config().setAutoRead(true);
    }

    /** Discards input that arrives after the output has been shut down. */
    private final class Discarding extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
            watch.restart(loop.nanoTime());
        }
    }

    /** Discards input that arrives before the output is shut down. */
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
    }

    @Override
    public void sweep(long nowNanos) {
        long still = watch.measureStall(pendingMark(channel), nowNanos);
        if (!flushed && isOverdue(still)) {
            reset(channel);
        } else if (flushed
                && (still > SILENCE_NANOS || nowNanos - flushedNanos > SENDING_NANOS)
                && (!waitsInKernel(channel) || isOverdue(nowNanos - flushedNanos))) {
            channel.close();
        }
    }

    private boolean isOverdue(long waitedNanos) {
        return waitedNanos > stallNanos && (mayPause == null || !mayPause.test(waitedNanos));
    }

    @Override
    public long heldBytes() {
        return pendingBytes(channel) + HeldInput.of(channel);
    }

    @Override
    public long stalledBytes() {
        return Footprint.ofStalledOutput(channel);
    }

    @Override
    public long progressMark() {
        return -pendingBytes(channel);
    }

    @Override
    public Channel clientChannel() {
        return channel;
    }

    @Override
    public boolean isBusy() {
        return !flushed;
    }

    @Override
    public void evict() {
        loop.removeFromSweep(this);
        reset(channel);
    }

    @Override
    public void drain() {}

    @Override
    public void abort() {
        channel.close();
    }
}
