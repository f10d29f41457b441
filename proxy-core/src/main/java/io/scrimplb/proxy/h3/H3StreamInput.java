package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.loop.Loop;
import org.jspecify.annotations.Nullable;

/**
 * Receives a request's body and trailers. While the endpoint cannot accept more data, reading is paused and QUIC flow
 * control stops the client. Runs on the stream's event loop.
 */
final class H3StreamInput {
    /**
     * Allocates small read buffers. A read usually returns only one packet, and Netty's codec keeps each buffer until
     * the whole frame has arrived. Large buffers would therefore pile up while mostly empty.
     */
    static final RecvByteBufAllocator READS = new AdaptiveRecvByteBufAllocator(512, 1024, 16 * 1024);

    /** The size from which a body is read once for each iteration of the loop, rather than for each packet. */
    private static final int BULK_BYTES = 16 * 1024;

    private final Loop loop;
    private final QuicStreamChannel stream;

    /** The exchange that receives the body. Null before the exchange starts and after it ends. */
    private @Nullable Exchange exchange;

    /** Data from the last read that the endpoint has not accepted yet. */
    private ByteBuf held = Unpooled.EMPTY_BUFFER;

    private byte[] trailers = TrailerFields.NONE;
    private boolean ended;
    private boolean flushPlanned;
    private long bytesIn;
    private long dataBytes;

    /** Upper bound on the memory that Netty's codec holds for a partially received frame. */
    private long undecodedBytes;

    private int lastReadBytes;

    H3StreamInput(Loop loop, QuicStreamChannel stream) {
        this.loop = loop;
        this.stream = stream;
    }

    /** Counts received bytes before they are decoded. */
    void arrived(ByteBuf bytes) {
        bytesIn += bytes.readableBytes();
        lastReadBytes = bytes.capacity();
        undecodedBytes += lastReadBytes;
    }

    /** Records that a complete frame has been decoded. */
    void decoded() {
        undecodedBytes = lastReadBytes;
    }

    /**
     * Sets the destination of the request body, and discards any buffered data.
     *
     * @param to the exchange that receives the body, or null to discard the rest of the body
     */
    void forwardTo(@Nullable Exchange to) {
        exchange = to;
        readOn();
    }

    /** Forwards body data, and buffers whatever the endpoint cannot accept yet. */
    void forwardData(ByteBuf data) {
        dataBytes += data.readableBytes();
        if (exchange != null && !held.isReadable() && !exchange.endpointIsFull()) {
            exchange.forwardBody(data);
        }
        if (exchange != null && data.isReadable()) {
            if (held.capacity() == 0) {
                held = stream.alloc().directBuffer(data.readableBytes());
            }
            held.writeBytes(data);
            stream.config().setAutoRead(false);
        }
    }

    void storeTrailers(byte[] lines) {
        trailers = lines;
        loop.memory().charge(lines.length);
    }

    /** Records that the client has ended its side of the stream. */
    void end() {
        ended = true;
        undecodedBytes = 0;
    }

    boolean hasEnded() {
        return ended;
    }

    /**
     * Forwards as much buffered data as the endpoint accepts. Once the whole body has been forwarded, signals the end
     * of the body.
     */
    void advance() {
        while (exchange != null && held.isReadable() && !exchange.endpointIsFull()) {
            // Take an extra reference. forwardBody() may end the exchange, which releases the buffer.
            ByteBuf waiting = held.retain();
            int before = waiting.readableBytes();
            try {
                exchange.forwardBody(waiting);
                if (waiting.readableBytes() == before) {
                    return;
                }
            } finally {
                waiting.release();
            }
        }
        if (exchange != null && !held.isReadable()) {
            readOn();
            if (ended) {
                exchange.endBody(trailers);
            }
        }
    }

    /**
     * Drops the buffered data and resumes reading. Reading resumes in a later task, to avoid a reentrant call into the
     * exchange.
     */
    private void readOn() {
        held.release();
        held = Unpooled.EMPTY_BUFFER;
        if (!stream.config().isAutoRead()) {
            loop.executor().execute(() -> {
                loop.tick();
                stream.config().setAutoRead(!held.isReadable());
            });
        }
    }

    /**
     * Schedules a flush, so that all packets read in this loop iteration go to the endpoint in one write. A large body
     * is left in the library until then, because reading each packet through the codec costs more than decrypting it.
     */
    void flushSoon() {
        if (exchange == null || flushPlanned) {
            return;
        }
        flushPlanned = true;
        boolean collects = dataBytes >= BULK_BYTES && stream.config().isAutoRead();
        if (collects) {
            stream.config().setAutoRead(false);
        }
        loop.executor().execute(() -> {
            if (collects) {
                stream.config().setAutoRead(!held.isReadable());
            }
            flushPlanned = false;
            flush();
        });
    }

    void flush() {
        if (exchange != null) {
            exchange.flushEndpoint();
        }
    }

    /** Returns whether reading is paused because the endpoint cannot accept more of the body. */
    boolean isBlocked() {
        return held.isReadable();
    }

    long bytesIn() {
        return bytesIn;
    }

    /** Bytes of the body that have arrived, without frame headers and reserved frames. */
    long dataBytes() {
        return dataBytes;
    }

    long heapBytes() {
        return trailers.length;
    }

    long heldBytes() {
        return undecodedBytes + held.capacity();
    }
}
