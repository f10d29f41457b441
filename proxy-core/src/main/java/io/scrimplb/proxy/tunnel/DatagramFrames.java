package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.transport.DatagramLink;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Carries datagrams over a tunnel stream, each prefixed with a two-byte length as in RFC 4571. Datagrams that cannot be
 * sent promptly are dropped. Confined to the stream's event loop.
 */
final class DatagramFrames extends ChannelInboundHandlerAdapter implements DatagramLink.Carrier {
    /** The HTTP method that opens a tunnel stream for UDP. */
    static final String METHOD = "CONNECT-UDP";

    /**
     * The request header that identifies a UDP flow, so that the backend can recognise the flow when it resumes on a
     * new stream.
     */
    static final String FLOW_FIELD = "flow";

    /** Maximum number of bytes queued across all datagram streams in the process. */
    static final long ALL_WAITING_BYTES = MemoryBudget.DIRECT_BYTES / 16;

    /**
     * Maximum number of bytes that may wait to be sent on one stream. Further datagrams are dropped, because a longer
     * queue would only add delay.
     */
    static final int MAX_WAITING_BYTES = 256 * 1024;

    /** Estimated object overhead of a queued datagram. */
    private static final int OVERHEAD_BYTES = 256;

    /**
     * A special value of the length field, sent by the backend. It means that nothing is listening on the application's
     * port.
     */
    private static final int UNREACHABLE = 0xffff;

    /**
     * A special value of the length field, sent by the backend. It means that the next frame holds the address and port
     * of the backend's UDP socket instead of a datagram.
     */
    private static final int SOURCE = 0xfffe;

    private final Channel stream;
    private final ByteAllowance allowance;
    private final boolean onThisHost;
    private int waitingBytes;
    private boolean flushScheduled;

    private boolean sourceFollows;
    private int lengthBytesRead;
    private int length;
    private int missingBytes;

    /**
     * The datagram being received. Null between datagrams, and also while a datagram is being skipped for lack of
     * memory.
     */
    private @Nullable ByteBuf partial;

    /**
     * Creates the handler, which must be the first in the stream's pipeline.
     *
     * @param ofTunnel the tunnel's memory budget for buffered datagrams
     * @param onThisHost whether the peer is a backend on this machine. Only a local backend is trusted to report its
     *     UDP address
     */
    DatagramFrames(Channel stream, ByteAllowance ofTunnel, boolean onThisHost) {
        this.onThisHost = onThisHost;
        this.stream = stream;
        this.allowance = ofTunnel.part();
        stream.config().setAllocator(TightAllocator.INSTANCE);
    }

    @Override
    public boolean send(ByteBuf datagram) {
        int bytes = datagram.readableBytes();
        int cost = bytes + OVERHEAD_BYTES;
        if (!stream.isActive() || bytes >= SOURCE || waitingBytes + cost > MAX_WAITING_BYTES || !allowance.take(cost)) {
            return false;
        }
        waitingBytes += cost;
        stream.write(frame(bytes, bytes).writeBytes(datagram, datagram.readerIndex(), bytes))
                .addListener(done -> {
                    waitingBytes -= cost;
                    allowance.release(cost);
                });
        if (!flushScheduled) {
            // Flush once after this loop iteration's reads, because each flush may wake another thread.
            flushScheduled = true;
            stream.eventLoop().execute(() -> {
                flushScheduled = false;
                stream.flush();
            });
        }
        return true;
    }

    /**
     * Tells the load balancer which source address this backend uses to send the stream's datagrams to the application.
     */
    void sendSource(InetSocketAddress source) {
        byte[] host = source.getAddress().getAddress();
        int bytes = host.length + Short.BYTES;
        stream.writeAndFlush(frame(SOURCE, Short.BYTES + bytes)
                .writeShort(bytes)
                .writeBytes(host)
                .writeShort(source.getPort()));
    }

    /** Tells the load balancer that nothing listens at the endpoint, and closes the stream. */
    void sendUnreachable() {
        stream.writeAndFlush(frame(UNREACHABLE, 0)).addListener(ChannelFutureListener.CLOSE);
    }

    private ByteBuf frame(int announced, int bytes) {
        return stream.alloc().directBuffer(Short.BYTES + bytes).writeShort(announced);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && stream.isOpen()) {
                if (missingBytes > 0) {
                    readRest(ctx, in);
                } else {
                    length = (length << Byte.SIZE | in.readUnsignedByte()) & 0xffff;
                    if (++lengthBytesRead == Short.BYTES) {
                        lengthBytesRead = 0;
                        begin(ctx, in);
                    }
                }
            }
        } finally {
            in.release();
        }
    }

    private void begin(ChannelHandlerContext ctx, ByteBuf in) {
        if (length == UNREACHABLE) {
            ctx.fireExceptionCaught(new PortUnreachableException());
        } else if (length == SOURCE) {
            sourceFollows = true;
        } else if (in.readableBytes() >= length) {
            deliver(ctx, in.readRetainedSlice(length));
        } else {
            missingBytes = length;
            partial = allowance.take(length) ? stream.alloc().directBuffer(length) : null;
        }
    }

    private void readRest(ChannelHandlerContext ctx, ByteBuf in) {
        ByteBuf piece = in.readSlice(Math.min(missingBytes, in.readableBytes()));
        missingBytes -= piece.readableBytes();
        ByteBuf datagram = partial;
        if (datagram != null) {
            datagram.writeBytes(piece);
            if (missingBytes == 0) {
                partial = null;
                allowance.release(length);
                deliver(ctx, datagram);
            }
        } else {
            sourceFollows = false;
        }
    }

    private void deliver(ChannelHandlerContext ctx, ByteBuf frame) {
        if (!sourceFollows) {
            ctx.fireChannelRead(frame);
            return;
        }
        sourceFollows = false;
        try {
            int hostBytes = Math.max(0, frame.readableBytes() - Short.BYTES);
            InetAddress host = InetAddress.getByAddress(ByteBufUtil.getBytes(frame.readSlice(hostBytes)));
            if (onThisHost) {
                ctx.fireUserEventTriggered(
                        new DatagramLink.Source(new InetSocketAddress(host, frame.readUnsignedShort())));
            }
        } catch (UnknownHostException e) {
            ctx.fireExceptionCaught(new TunnelException("its tunnel has sent an invalid address"));
        } finally {
            frame.release();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (partial != null) {
            partial.release();
            partial = null;
            allowance.release(length);
        }
    }
}
