package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.Loop;
import org.jspecify.annotations.Nullable;

/**
 * The body and the trailer that a client sends on a stream. While the endpoint takes no more, the stream is not read, and QUIC's flow control
 * stops the client. Runs on the stream's event loop.
 */
final class H3StreamInput {
    /** A read mostly gets one packet. Netty's codec keeps the buffer of an incomplete frame, so the loop's shared one would be too large. */
    static final RecvByteBufAllocator READS = new AdaptiveRecvByteBufAllocator(512, 1024, 16 * 1024);

    private final Loop loop;
    private final QuicStreamChannel stream;

    /** Takes the body; null before it has begun and after it has ended. */
    private @Nullable Exchange exchange;

    /** What the endpoint does not take yet of the last read. */
    private ByteBuf held = Unpooled.EMPTY_BUFFER;

    private byte[] trailers = TrailerFields.NONE;
    private boolean ended;
    private boolean flushPlanned;
    private long bytesIn;
    private long dataBytes;

    /** Bytes of the buffers that Netty's codec may keep for an incomplete frame. */
    private long undecodedBytes;

    private int lastReadBytes;

    H3StreamInput(Loop loop, QuicStreamChannel stream) {
        this.loop = loop;
        this.stream = stream;
    }

    /** Bytes have arrived, and are about to be decoded. */
    void arrived(ByteBuf bytes) {
        bytesIn += bytes.readableBytes();
        lastReadBytes = bytes.capacity();
        undecodedBytes += lastReadBytes;
    }

    /** A frame is complete. */
    void decoded() {
        undecodedBytes = lastReadBytes;
    }

    /** @param to null if nobody wants the rest. That drops what is held */
    void forwardTo(@Nullable Exchange to) {
        exchange = to;
        readOn();
    }

    /** Forwards data, or keeps a copy. */
    void data(ByteBuf data) {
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

    void trailers(byte[] lines) {
        trailers = lines;
        loop.memory().charge(lines.length);
    }

    /** The client has ended its part of the stream. */
    void end() {
        ended = true;
        undecodedBytes = 0;
    }

    boolean hasEnded() {
        return ended;
    }

    /** Forwards what is held, as far as the endpoint takes it, and then the end. */
    void advance() {
        while (exchange != null && held.isReadable() && !exchange.endpointIsFull()) {
            // The exchange may end meanwhile, which drops the data.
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

    /** Drops the held data. Reads in a later task, since a read would call the exchange that is calling. */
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

    /** Each packet is a read of its own. One write to the endpoint takes all of this turn. */
    void flushSoon() {
        if (exchange != null && !flushPlanned) {
            flushPlanned = true;
            loop.executor().execute(() -> {
                flushPlanned = false;
                flush();
            });
        }
    }

    void flush() {
        if (exchange != null) {
            exchange.flushEndpoint();
        }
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
