package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.unix.Errors;
import io.netty.channel.unix.SegmentedDatagramPacket;
import io.netty.handler.codec.quic.SegmentedDatagramPacketAllocator;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.telemetry.DropReason;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends what the QUIC connections of one socket write. They flush after each packet; this sends many with one system call, and lets the
 * kernel cut runs of packets where it can (UDP segmentation offload). Runs on the socket's event loop.
 */
final class DatagramOutput extends ChannelOutboundHandlerAdapter implements SegmentedDatagramPacketAllocator {
    /** Bytes that may wait for the kernel. Further packets are dropped, and QUIC sends them again more slowly. */
    static final int MAX_UNSENT_BYTES = 512 * 1024;

    /** So many bytes are sent without waiting for the end of the turn. */
    private static final int BATCH_BYTES = 32 * 1024;

    private static final int MAX_SEGMENTS = 16;

    /** EIO, EINVAL and EMSGSIZE of Linux. */
    private static final Set<Integer> SEGMENTS_REFUSED = Set.of(5, 22, 90);

    private static final Logger log = LoggerFactory.getLogger(DatagramOutput.class);

    private final AmplificationLimit limit;
    private final Consumer<DropReason> dropped;
    private boolean segmenting;
    private boolean flushPlanned;
    private int unflushedBytes;
    private long written;

    /** @param dropped called for each write that is dropped */
    DatagramOutput(AmplificationLimit limit, Consumer<DropReason> dropped) {
        this.limit = limit;
        this.dropped = dropped;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        segmenting = ctx.channel() instanceof EpollDatagramChannel
                && EpollDatagramChannel.isSegmentedDatagramPacketSupported();
        ctx.channel()
                .config()
                .setWriteBufferWaterMark(new WriteBufferWaterMark(MAX_UNSENT_BYTES / 2, MAX_UNSENT_BYTES));
    }

    /** Number of writes so far. */
    long written() {
        return written;
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        DatagramPacket packet = (DatagramPacket) message;
        int size = packet.content().readableBytes();
        // A handshake has little to send, and quiche knows when its address is proved.
        boolean allowed = size == 0
                || QuicSocket.hasLongHeader(packet.content())
                || limit.take(packet.recipient().getAddress(), size);
        // When a connection closes, Netty writes an empty datagram to learn that the others have left.
        if (size == 0 || !allowed || !ctx.channel().isWritable()) {
            ReferenceCountUtil.release(message);
            promise.trySuccess();
            if (size > 0) {
                dropped.accept(allowed ? DropReason.CONGESTED : DropReason.REFUSED);
            }
            return;
        }
        written++;
        unflushedBytes += size;
        ChannelFuture sent = ctx.write(message, promise);
        if (message instanceof SegmentedDatagramPacket) {
            sent.addListener(done -> checkSegments(done.cause()));
        }
    }

    /** A network card that cannot compute checksums makes the kernel refuse segments. */
    private void checkSegments(@Nullable Throwable failure) {
        if (failure instanceof Errors.NativeIoException refused && SEGMENTS_REFUSED.contains(-refused.expectedErr())) {
            log.debug("falling back to sending packets individually: {}", failure.getMessage());
            segmenting = false;
        }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (unflushedBytes >= BATCH_BYTES) {
            flushNow(ctx);
        } else if (!flushPlanned && unflushedBytes > 0) {
            flushPlanned = true;
            ctx.executor().execute(() -> {
                flushPlanned = false;
                flushNow(ctx);
            });
        }
    }

    private void flushNow(ChannelHandlerContext ctx) {
        unflushedBytes = 0;
        ctx.flush();
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        flushNow(ctx);
        var unused = ctx.close(promise);
    }

    @Override
    public int maxNumSegments() {
        return segmenting ? MAX_SEGMENTS : 0;
    }

    @Override
    public DatagramPacket newPacket(ByteBuf packets, int segmentSize, InetSocketAddress client) {
        return new SegmentedDatagramPacket(packets, segmentSize, client);
    }
}
