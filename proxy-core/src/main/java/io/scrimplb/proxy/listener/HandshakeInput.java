package io.scrimplb.proxy.listener;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.scrimplb.proxy.tls.ClientHelloReader;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Watches the complete records that a client sends to the TLS library, until it is removed after the handshake. It
 * charges them to the memory budget, and applies the limits of the first ClientHello to the one that follows a
 * HelloRetryRequest (RFC 8446, 4.1.4).
 */
final class HandshakeInput extends ChannelInboundHandlerAdapter {
    private static final int HEADER_BYTES = 5;
    private static final int HANDSHAKE_RECORD = 22;

    private final MemoryLedger memory;
    private final int firstHelloBytes;
    private final boolean mayRetry;
    private final ClientHelloReader reader = new ClientHelloReader();
    private @Nullable ByteBuf secondHello;
    private long receivedBytes;

    /** @param firstHello the reader that has accepted the first ClientHello */
    HandshakeInput(MemoryLedger memory, ClientHelloReader firstHello) {
        this.memory = memory;
        this.firstHelloBytes = firstHello.recordBytes();
        this.mayRetry = firstHello.hello().version13();
    }

    /** Returns the memory that the TLS library may be using for the input so far. */
    long memoryBytes() {
        return Footprint.ofHandshakeInput(receivedBytes);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf records = (ByteBuf) message;
        if (mayRetry && !acceptsSecondHello(records)) {
            records.release();
            throw new DecoderException(new SSLException("the second ClientHello is malformed or too large"));
        }
        long before = memoryBytes();
        receivedBytes += records.readableBytes();
        memory.charge(memoryBytes() - before);
        ctx.fireChannelRead(records);
    }

    /** TLS 1.3 disguises all other handshake messages as application data. */
    private boolean acceptsSecondHello(ByteBuf records) {
        int at = records.readerIndex() + (int) Math.max(0, firstHelloBytes - receivedBytes);
        while (records.writerIndex() - at >= HEADER_BYTES) {
            int length = HEADER_BYTES + records.getUnsignedShort(at + 3);
            if (length > records.writerIndex() - at) {
                return false;
            }
            if (records.getByte(at) == HANDSHAKE_RECORD) {
                if (secondHello == null) {
                    secondHello = Unpooled.buffer(length);
                }
                ClientHelloReader.State state = reader.read(secondHello.writeBytes(records, at, length));
                if (state != ClientHelloReader.State.INCOMPLETE && state != ClientHelloReader.State.COMPLETE) {
                    return false;
                }
            }
            at += length;
        }
        return true;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (secondHello != null) {
            secondHello.release();
        }
    }
}
