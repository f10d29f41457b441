package io.scrimplb.proxy.transport.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.ReceiveBuffer;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import org.jspecify.annotations.Nullable;

/**
 * One side of a {@link ByteRelay}, which forwards its channel's input to the other channel. It starts by copying, which
 * is cheapest for short messages, and switches to splice(2) for bulk data where supported.
 */
final class RelaySide extends ChannelInboundHandlerAdapter {
    /**
     * Only reads of at least this size count towards switching to splice(2). For smaller reads, copying is cheaper than
     * splicing.
     */
    private static final int BULK_READ_BYTES = 16 * 1024;

    /**
     * The amount of data that must arrive in consecutive large reads before the relay switches from copying to
     * splice(2).
     */
    private static final int SPLICE_AFTER_BYTES = 2 * ReceiveBuffer.BYTES;

    private final ByteRelay relay;
    private final Loop loop;
    private final Channel self;
    private final Channel peer;
    private final ByteRelay.Ending reset;
    private boolean inputOpen = true;
    private boolean unflushed;

    /**
     * The destination channel, if data can be written directly to its socket. Null if writes must go through Netty's
     * pipeline, for example for TLS.
     */
    private @Nullable EpollSocketChannel direct;

    /**
     * The receive buffer allocator. Netty calls it before each read, which gives us the chance to move the data with
     * splice(2) instead. Null unless direct socket writes are enabled.
     */
    private @Nullable RelayBufferAllocator reads;

    private @Nullable SplicedDirection spliced;
    private int bulkBytes;

    /** @param reset how the relay ends if this side fails */
    RelaySide(ByteRelay relay, Loop loop, Channel self, Channel peer, ByteRelay.Ending reset) {
        this.relay = relay;
        this.loop = loop;
        this.self = self;
        this.peer = peer;
        this.reset = reset;
    }

    /**
     * Bypasses the peer's pipeline, and lets the kernel move bulk data if this side is a plain socket too.
     *
     * @param from this side, or null if it is no socket or has a handler that changes the bytes, such as TLS
     * @param to the peer, which must have no such handler
     */
    void goDirect(@Nullable EpollSocketChannel from, EpollSocketChannel to) {
        direct = to;
        reads = from == null ? null : RelayBufferAllocator.of(from, to, loop);
    }

    /** Forwards data that was read earlier. Takes ownership of it. */
    void inject(ByteBuf early) {
        if (early.isReadable()) {
            forward(early);
            flush();
        } else {
            early.release();
        }
        if (self.isActive() && ((DuplexChannel) self).isInputShutdown()) {
            inputEnded();
        }
    }

    /** Starts reading again, unless the other side still has too much to write. */
    void resume() {
        SplicedDirection direction = spliced;
        if (!relay.ended() && peer.isWritable() && (direction == null || !direction.waiting())) {
            setReading(true);
        }
    }

    void setReading(boolean on) {
        self.config().setAutoRead(on);
    }

    void sweep() {
        SplicedDirection direction = spliced;
        if (direction != null) {
            direction.sweep();
        }
    }

    /** Switches back to copying. Data already in the pipe is still sent. */
    void stopSplicing() {
        SplicedDirection direction = spliced;
        if (direction != null) {
            spliced = null;
            if (reads != null) {
                reads.splice(null);
            }
            direction.stop();
        }
    }

    private void forward(ByteBuf bytes) {
        if (relay.ended()) {
            bytes.release();
            return;
        }
        int length = bytes.readableBytes();
        relay.moved(this, length);
        bulkBytes = length >= BULK_READ_BYTES ? bulkBytes + length : 0;
        if (direct != null && bytes.hasMemoryAddress() && DirectSocket.canWrite(direct)) {
            DirectSocket.write(direct, bytes);
            if (!bytes.isReadable()) {
                bytes.release();
                return;
            }
        }
        peer.write(loop.unshared(bytes), peer.voidPromise());
        unflushed = true;
        if (!peer.isWritable()) {
            setReading(false);
        }
    }

    private void flush() {
        if (unflushed) {
            unflushed = false;
            peer.flush();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof ByteBuf bytes) {
            forward(bytes);
        } else {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        flush();
        if (bulkBytes >= SPLICE_AFTER_BYTES) {
            bulkBytes = 0;
            splice();
        }
    }

    private void splice() {
        if (spliced == null && direct != null && reads != null && reads.used() && inputOpen && !relay.ended()) {
            spliced = SplicedDirection.open(loop.pipes(), (EpollSocketChannel) self, direct, this);
            reads.splice(spliced);
        }
    }

    /** Counts bytes that the kernel has forwarded from this side. */
    void spliced(int bytes) {
        relay.moved(this, bytes);
        loop.memory().budget().bulkBuffers().received(self, bytes);
    }

    /** Records that the other side has accepted some pending data. */
    void progressed() {
        relay.progressed();
    }

    /** Reports that writing to the other side has failed. */
    void failed() {
        relay.peerFailed(this);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (self.isWritable()) {
            relay.onWritable(this);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded();
        }
    }

    /** Closes the other side once it has sent everything. */
    void closePeer() {
        if (direct != null && DirectSocket.canWrite(direct)) {
            DirectSocket.close(direct);
        } else {
            peer.config().setAutoRead(false);
            peer.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    boolean isInputOpen() {
        return inputOpen;
    }

    private void inputEnded() {
        if (!inputOpen || relay.ended()) {
            return;
        }
        inputOpen = false;
        stopSplicing();
        if (relay.lastInputEnded()) {
            return;
        }
        if (direct != null && DirectSocket.canWrite(direct)) {
            DirectSocket.endOutput(direct);
            // The end of its input now ends the relay. Netty would first shut down a socket that is no longer
            // connected.
            direct.config().setAllowHalfClosure(false);
        } else {
            peer.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> endPeerOutput());
        }
    }

    private void endPeerOutput() {
        try {
            LingeringClose.endOutput(peer);
        } catch (RuntimeException e) {
            // Fail the relay explicitly. This runs in a listener, where Netty would swallow the exception and leave the
            // other side waiting forever.
            relay.peerFailed(this);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        relay.end(ByteRelay.Ending.CLOSED);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause != SplicedDirection.SKIP_READ) {
            fail();
        }
    }

    void fail() {
        relay.end(reset);
    }
}
