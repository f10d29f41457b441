package io.scrimplb.proxy.transport;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;

/**
 * Closes a connection after its last response. First waits until everything is written. If the client may still be sending, it
 * then ends the output and discards what comes for a while, so that no reset destroys the response (RFC 9112, 9.6). It also
 * stays open while the kernel has unsent data, so that this counts in the {@link MemoryBudget}.
 */
public final class LingeringClose extends SweepableHandler {
    /** Longest silence of the client after the output has ended. */
    public static final long SILENCE_NANOS = 2_000_000_000L;

    /** How long the client may continue to send. */
    public static final long SENDING_NANOS = 5_000_000_000L;

    private final Loop loop;
    private final Channel channel;
    private final boolean lingers;
    private final long stallNanos;
    private boolean flushed;
    private long flushedNanos;
    private final StallTimer watch = new StallTimer();

    private LingeringClose(Loop loop, Channel channel, boolean lingers, long stallNanos) {
        this.loop = loop;
        this.channel = channel;
        this.lingers = lingers;
        this.stallNanos = stallNanos;
    }

    /**
     * Closes a channel whose own handler has left the pipeline. Must run on the event loop.
     *
     * @param lingers whether the client may still be sending
     * @param stallNanos how long the client may read nothing of what is written
     */
    public static void of(Loop loop, Channel channel, boolean lingers, long stallNanos) {
        LingeringClose closing = new LingeringClose(loop, channel, lingers, stallNanos);
        closing.watch.restart(System.nanoTime());
        channel.pipeline().addLast(closing);
        loop.addToSweep(closing);
        KernelBacklog.measureSoon(channel, loop.now());
        channel.closeFuture().addListener(done -> loop.removeFromSweep(closing));
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> closing.flushed(done.isSuccess()));
    }

    /**
     * Closes a channel with a reset, so that the other side sees a failure and not a normal end. With TLS the engine is
     * bypassed: it would announce a normal end (RFC 8446, 6.1) and wait for the other side to read it.
     */
    public static void reset(Channel channel) {
        discardOnClose(channel);
        ChannelHandlerContext encryption = channel.pipeline().context(SslHandler.class);
        if (encryption == null) {
            channel.close();
        } else {
            // Starts before the engine's handler.
            encryption.close();
        }
    }

    /** Makes the kernel drop what it has not sent when the channel is closed. It would otherwise keep trying for minutes. */
    static void discardOnClose(Channel channel) {
        if (channel.isActive()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        }
    }

    /** Closes a channel whose data is of no use any more. If some of it waits, the channel is reset, which also frees the kernel's buffer. */
    public static void abandon(Channel channel) {
        if (pendingBytes(channel) > 0 || KernelBacklog.wasQueued(channel)) {
            reset(channel);
        } else {
            channel.close();
        }
    }

    /** Whether the kernel still waits for the peer to take data. After a close, no budget would count it. Costs a system call. */
    public static boolean waitsInKernel(Channel channel) {
        return KernelSocket.unsentBytes(channel) > 0;
    }

    /**
     * A number that changes when pending bytes were sent, and not when more are added. Only the change has a meaning. It changes
     * after a whole buffer of up to 64 KiB was sent, so a client that reads less than that within a deadline counts as stalled.
     */
    public static long pendingMark(Channel channel) {
        // Tells which buffer is the oldest. The number of pending bytes would also change with each answer to a PING.
        // Small buffers are reused, but a false stall needs the same one in front at every sweep of a deadline.
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        Object oldest = waiting == null ? null : waiting.current();
        return oldest == null ? -1 : System.identityHashCode(oldest);
    }

    /** Number of bytes that wait in a channel. */
    public static long pendingBytes(Channel channel) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    /**
     * Ends the output of a channel. With TLS the end is announced first, because the other side could not tell it from an
     * aborted connection.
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
            // The engine may be in the middle of what was read last.
            channel.eventLoop().execute(this::linger);
        }
    }

    private void linger() {
        if (!channel.isActive()) {
            return;
        }
        flushed = true;
        flushedNanos = System.nanoTime();
        watch.restart(flushedNanos);
        // First in the pipeline, so that nothing is decrypted any more. OpenSSL's engine fails on data that comes
        // after its output has ended, and its handler would close the connection immediately.
        channel.pipeline().addFirst(new Discarding());
        HeldInput.discard(channel);
        endOutput(channel);
        channel.config().setAutoRead(true);
    }

    /** Discards what comes after the output has ended. */
    private final class Discarding extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
            watch.restart(System.nanoTime());
        }
    }

    /** Discards what comes before the output has ended. */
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
        long still = watch.still(pendingMark(channel), nowNanos);
        if (!flushed && still > stallNanos) {
            reset(channel);
        } else if (flushed
                && (still > SILENCE_NANOS || nowNanos - flushedNanos > SENDING_NANOS)
                && (nowNanos - flushedNanos > stallNanos || !waitsInKernel(channel))) {
            channel.close();
        }
    }

    @Override
    public long heldBytes() {
        return pendingBytes(channel) + HeldInput.of(channel);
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
