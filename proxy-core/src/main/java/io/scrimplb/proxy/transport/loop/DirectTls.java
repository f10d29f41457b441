package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/**
 * Encrypts data into a buffer that an event loop reuses, and writes it straight to the socket. Netty's TLS handler
 * would allocate a buffer for each record and pass it through two queues. That handler remains responsible for
 * handshakes, alerts, and any data that cannot be sent in this way. Confined to one event loop.
 */
final class DirectTls {
    /** The largest amount of data in one TLS record (RFC 8446, 5.1). */
    private static final int RECORD_BYTES = 16 * 1024;

    /** The space needed to encrypt a record, including its header and the largest overhead (RFC 5246, 6.2.3). */
    private static final int RECORD_SPACE_BYTES = RECORD_BYTES + 2048 + 5;

    /** The buffer size, which is enough for a full batch of HTTP/2 frames. */
    private static final int BYTES = SendBuffer.BATCH_BYTES + RECORD_SPACE_BYTES;

    private final ByteBufAllocator memory;
    private ByteBuf records = Unpooled.EMPTY_BUFFER;

    DirectTls(ByteBufAllocator memory) {
        this.memory = memory;
    }

    /**
     * Encrypts and sends as much as possible of {@code first} and then {@code second}, advancing their reader indexes.
     * Nothing is sent during the handshake or while the channel has queued output.
     *
     * @return true if everything was sent. Otherwise, the caller must write any remaining data to the channel and
     *     always flush, because encrypted data may be queued there
     */
    boolean send(EpollSocketChannel channel, ByteBuf first, ByteBuf second) {
        ChannelHandlerContext context = channel.pipeline().context(SslHandler.class);
        // Guard against reentrant calls. queueUnsent() can trigger another send() while "records" still holds data.
        if (context == null || records.isReadable() || !DirectSocket.canWrite(channel)) {
            return false;
        }
        SslHandler tls = (SslHandler) context.handler();
        if (!tls.handshakeFuture().isSuccess() || !prepareBuffer()) {
            return false;
        }
        try {
            boolean encrypted = encrypt(tls.engine(), first) && encrypt(tls.engine(), second);
            DirectSocket.write(channel, records);
            boolean sent = encrypted && !records.isReadable();
            queueUnsent(context);
            return sent;
        } catch (SSLException | OutOfMemoryError e) {
            // We may have encrypted data without sending it. TLS cannot continue after such a gap, so reset the
            // connection.
            context.fireExceptionCaught(e);
            LingeringClose.reset(channel);
            return false;
        } finally {
            records.clear();
        }
    }

    /** Allocates the buffer on first use, and returns whether it is usable. */
    private boolean prepareBuffer() {
        if (records.capacity() == 0) {
            try {
                records = memory.directBuffer(BYTES, BYTES);
            } catch (OutOfMemoryError e) {
                // The TLS handler needs less memory. If the error propagated, the caller would drop the data and leave
                // a gap in the output of an open connection.
                return false;
            }
        }
        return records.hasMemoryAddress();
    }

    /**
     * Encrypts {@code data} into our buffer. Returns false if Netty's TLS handler must take over, for example because
     * the buffer is full.
     */
    private boolean encrypt(SSLEngine engine, ByteBuf data) throws SSLException {
        while (data.isReadable()) {
            if (records.writableBytes() < RECORD_SPACE_BYTES || data.nioBufferCount() != 1) {
                return false;
            }
            ByteBuffer from = data.internalNioBuffer(data.readerIndex(), Math.min(data.readableBytes(), RECORD_BYTES));
            SSLEngineResult result =
                    engine.wrap(from, records.internalNioBuffer(records.writerIndex(), records.writableBytes()));
            data.skipBytes(result.bytesConsumed());
            records.writerIndex(records.writerIndex() + result.bytesProduced());
            if (result.bytesConsumed() == 0
                    || result.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING) {
                return false;
            }
        }
        return true;
    }

    /**
     * Queues the encrypted bytes that did not fit into the socket.
     *
     * <p>Progress is only noticed when a whole buffer has been sent. We therefore use small buffers, so that a slow
     * client does not look stalled.
     *
     * <p>This can make the channel unwritable between two pieces. Handlers must not write in response to that event.
     */
    private void queueUnsent(ChannelHandlerContext tls) {
        while (records.isReadable()) {
            int length = Math.min(records.readableBytes(), RECORD_BYTES);
            tls.write(tls.alloc().directBuffer(length).writeBytes(records, length), tls.voidPromise());
        }
    }

    /** Releases the buffer. Call this after the event loop has stopped. */
    void close() {
        records.release();
        records = Unpooled.EMPTY_BUFFER;
    }
}
