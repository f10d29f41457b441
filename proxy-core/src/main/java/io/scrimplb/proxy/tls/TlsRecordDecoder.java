package io.scrimplb.proxy.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.transport.loop.HeldInput;
import org.jspecify.annotations.Nullable;

/**
 * Passes only complete TLS records to Netty's TLS handler, to save memory. Netty would retain a whole 64 KiB read
 * buffer for each incomplete record. This decoder copies the record into a buffer of just the right size instead.
 *
 * <p>The decoder also closes connections that renegotiate in TLS 1.2. Renegotiation is never needed, and gives a client
 * a cheap way to overload the server.
 */
public final class TlsRecordDecoder extends ChannelInboundHandlerAdapter implements HeldInput {
    private static final int HEADER_BYTES = 5;
    private static final int HANDSHAKE_RECORD = 22;

    /** Maximum record length: 2^14 bytes plus 2,048 bytes of encryption overhead (RFC 5246, 6.2.3). */
    private static final int MAX_LENGTH = (1 << 14) + 2048;

    private @Nullable ByteBuf partial;

    /**
     * Set once the input turns out not to be valid TLS. From then on, all bytes are passed through, so that the TLS
     * engine reports the error.
     */
    private boolean broken;

    private boolean noHandshakes;

    /**
     * Records that the handshake is complete. If the connection uses TLS 1.2, any later handshake record is an attempt
     * to renegotiate, and makes this decoder close the connection.
     *
     * @param version the negotiated TLS version
     */
    public void established(String version) {
        noHandshakes = "TLSv1.2".equals(version);
    }

    @Override
    public int heldBytes() {
        ByteBuf begun = partial;
        return begun == null ? 0 : begun.capacity();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        ByteBuf begun = partial;
        if (begun != null) {
            begun = fill(ctx, begun, in);
            if (begun == null) {
                in.release();
                return;
            }
            partial = null;
            if (noHandshakes && begun.getByte(begun.readerIndex()) == HANDSHAKE_RECORD) {
                begun.release();
                in.release();
                ctx.close();
                return;
            }
            ctx.fireChannelRead(begun);
            if (!in.isReadable() || ctx.isRemoved()) {
                in.release();
                return;
            }
        }
        int at = in.readerIndex();
        int end = in.writerIndex();
        while (!broken && end - at >= HEADER_BYTES) {
            int length = recordBytes(in, at);
            if (noHandshakes && in.getByte(at) == HANDSHAKE_RECORD) {
                in.release();
                ctx.close();
                return;
            }
            if (length > end - at) {
                break;
            }
            at += length;
        }
        if (!broken && at < end) {
            partial = begin(ctx, in, at, end);
            in.writerIndex(at);
        }
        if (in.isReadable()) {
            ctx.fireChannelRead(in);
        } else {
            in.release();
        }
    }

    private static ByteBuf begin(ChannelHandlerContext ctx, ByteBuf in, int from, int end) {
        int available = end - from;
        int capacity = available < HEADER_BYTES ? HEADER_BYTES : HEADER_BYTES + in.getUnsignedShort(from + 3);
        return ctx.alloc().directBuffer(capacity).writeBytes(in, from, available);
    }

    /**
     * Adds received bytes to the partial record.
     *
     * @return the record, or null if it is still incomplete
     */
    private @Nullable ByteBuf fill(ChannelHandlerContext ctx, ByteBuf begun, ByteBuf in) {
        ByteBuf record = begun;
        if (record.readableBytes() < HEADER_BYTES) {
            record.writeBytes(in, Math.min(HEADER_BYTES - record.readableBytes(), in.readableBytes()));
            if (record.readableBytes() < HEADER_BYTES) {
                return null;
            }
            int length = recordBytes(record, record.readerIndex());
            if (broken) {
                return record;
            }
            ByteBuf wide = ctx.alloc().directBuffer(length).writeBytes(record);
            record.release();
            record = wide;
            partial = record;
        }
        int missing = HEADER_BYTES + record.getUnsignedShort(record.readerIndex() + 3) - record.readableBytes();
        record.writeBytes(in, Math.min(missing, in.readableBytes()));
        return missing <= 0
                        || record.readableBytes() == HEADER_BYTES + record.getUnsignedShort(record.readerIndex() + 3)
                ? record
                : null;
    }

    private int recordBytes(ByteBuf in, int at) {
        int length = in.getUnsignedShort(at + 3);
        broken |= length > MAX_LENGTH;
        return HEADER_BYTES + length;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        ByteBuf held = partial;
        partial = null;
        if (held != null) {
            held.release();
        }
    }
}
