package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.unix.SegmentedDatagramPacket;
import io.netty.handler.codec.quic.SegmentedDatagramPacketAllocator;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.transport.loop.DatagramBurst;
import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the outgoing packets of a QUIC socket, which would otherwise be flushed one by one. Each system call sends
 * many packets, using UDP segmentation offload where available. Runs on the socket's event loop.
 */
final class DatagramOutput extends ChannelOutboundHandlerAdapter implements SegmentedDatagramPacketAllocator {
    /**
     * Maximum number of bytes queued for the kernel. Further packets are dropped, and QUIC retransmits them at a lower
     * rate.
     */
    static final int MAX_UNSENT_BYTES = 512 * 1024;

    /**
     * Packets are normally sent at the end of the loop iteration. They are sent earlier if the batch reaches this size.
     */
    private static final int BATCH_BYTES = 32 * 1024;

    private static final int MAX_SEGMENTS = 16;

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
        if (packet instanceof SegmentedDatagramPacket batch) {
            trimToAllowance(batch);
        }
        int size = packet.content().readableBytes();
        boolean allowed = size == 0 || limit.take(packet.recipient().getAddress(), size);
        // Drop the datagram if the anti-amplification limit is exceeded or the socket is congested. Drop empty
        // datagrams too: they are just flush markers that Netty writes when closing.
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
        ChannelFuture sent = ctx.write(packet, promise);
        if (message instanceof SegmentedDatagramPacket) {
            sent.addListener(done -> checkSegments(done.cause()));
        }
    }

    /** Keeps the first datagrams of a batch that is too large as a whole, so that a handshake can go on. */
    private void trimToAllowance(SegmentedDatagramPacket batch) {
        ByteBuf content = batch.content();
        long allowed = limit.allowance(batch.recipient().getAddress());
        if (allowed < content.readableBytes() && allowed >= batch.segmentSize()) {
            content.writerIndex(content.readerIndex() + (int) (allowed - allowed % batch.segmentSize()));
        }
    }

    /**
     * Disables segmentation offload if the kernel rejects it, as happens when the network card cannot compute
     * checksums.
     */
    private void checkSegments(@Nullable Throwable failure) {
        if (DatagramBurst.isRefusal(failure)) {
            log.debug("falling back to sending packets individually: {}", String.valueOf(failure));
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
