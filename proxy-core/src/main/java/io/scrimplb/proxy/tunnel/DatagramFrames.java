package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.transport.ByteAllowance;
import io.scrimplb.proxy.transport.DatagramLink;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.TightAllocator;
import io.scrimplb.proxy.transport.TunnelException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Carries datagrams in a stream of a tunnel. Each one follows its length in two bytes, as in RFC 4571. Drops what the stream does not take
 * soon. Used on the event loop of the stream.
 */
final class DatagramFrames extends ChannelInboundHandlerAdapter implements DatagramLink.Carrier {
    /** The method of such a stream. An older backend refuses it, as it does all methods but CONNECT. */
    static final String METHOD = "CONNECT-UDP";

    /** The field with the number of the flow. */
    static final String FLOW_FIELD = "flow";

    /** What may wait in all such streams of a process. */
    static final long ALL_WAITING_BYTES = MemoryBudget.DIRECT_BYTES / 16;

    /** What may wait in one stream, beyond its window. More would only come late. */
    static final int MAX_WAITING_BYTES = 256 * 1024;

    /** For the objects of a datagram that waits. */
    private static final int OVERHEAD_BYTES = 256;

    /** In place of a length, which is never so large: nothing listens at the endpoint. */
    private static final int UNREACHABLE = 0xffff;

    /** In place of a length: the next frame is no datagram, but the address and port of the backend's socket. */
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

    /** The beginning of a datagram that comes in pieces; null if there is none, or no room for it. */
    private @Nullable ByteBuf partial;

    /**
     * Has to become the first handler of the stream.
     *
     * @param onThisHost whether the other side is a backend on this host. The addresses of other hosts mean nothing here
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
            // After the reads of this turn, because a flush may wake another thread.
            flushScheduled = true;
            stream.eventLoop().execute(() -> {
                flushScheduled = false;
                stream.flush();
            });
        }
        return true;
    }

    /** Tells the load balancer from where the application gets the datagrams. */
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
