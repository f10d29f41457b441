package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.workaround.ClientDistance;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Receives one stream's body and trailers, and verifies the content length. Data is buffered until it can be forwarded.
 * Flow control holds back the sender in the meantime.
 */
final class StreamInput {
    /**
     * Maximum number of body bytes forwarded at once, so that forwarding can pause soon after the receiver's write
     * buffer fills up.
     */
    private static final int PART_BYTES = 64 * 1024;

    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private final boolean client;
    private @Nullable WideningWindow window;
    private @Nullable ClientDistance distance;
    private ByteBuf held = Unpooled.EMPTY_BUFFER;

    /**
     * All streams share the connection's flow-control window, so data buffered for this stream could use it up and
     * block the others. This is the number of bytes by which that window has been enlarged to compensate.
     */
    private int lentBytes;

    private byte[] trailers = TrailerFields.NONE;
    private boolean ended;
    private long expected = HeaderLines.NO_LENGTH;
    private long receivedBytes;
    private long bytesIn;

    /**
     * Creates the input side of a stream.
     *
     * <p>A stalled stream could fill the connection's flow-control window and block other streams. On client
     * connections, this class enlarges the window to compensate, if memory allows.
     *
     * @param client whether the peer is a client
     */
    StreamInput(H2Connection<?> connection, Http2Stream stream, boolean client) {
        this.connection = connection;
        this.stream = stream;
        this.client = client;
    }

    /** Records the arrival of the message head. */
    void head(int bytes, boolean endsStream) {
        bytesIn += bytes;
        ended = endsStream;
    }

    /** @param length announced size of the body, or {@link HeaderLines#NO_LENGTH} */
    void expect(long length) {
        expected = length;
    }

    /**
     * Records a DATA frame. Returns an error message if the body does not match its declared length (RFC 9113, 8.1.1),
     * otherwise null.
     */
    @Nullable
    String received(int bytes, int padding, boolean endsStream) {
        bytesIn += bytes + padding + FrameInput.HEADER_BYTES;
        receivedBytes += bytes;
        String fault = lengthFault(endsStream);
        ended |= endsStream && fault == null;
        if (fault == null && !endsStream) {
            adaptWindow(bytes, padding);
        }
        return fault;
    }

    private void adaptWindow(int bytes, int padding) {
        WideningWindow present = window;
        if (present == null) {
            present = new WideningWindow(connection, stream, client);
            window = present;
            distance = client ? new ClientDistance() : null;
        }
        boolean waits = connection.codec().receiving().unconsumedBytes(stream) > bytes + padding;
        long rest = expected == HeaderLines.NO_LENGTH ? Long.MAX_VALUE : expected - receivedBytes;
        if (distance != null) {
            int open = connection.codec().receiving().windowSize(stream);
            distance.received(
                    bytes + padding,
                    open,
                    connection.roundTripNanos(),
                    connection.h2().loop().now());
        }
        boolean near = distance != null && !distance.isFar();
        present.received(bytes, waits || near, rest);
    }

    /** Stores the trailers, which end the stream. Returns an error message, or null if they are valid. */
    @Nullable
    String trailers(FieldSection fields) {
        bytesIn += fields.length;
        String fault = lengthFault(true);
        if (fault != null) {
            return fault;
        }
        try {
            trailers = fields.trailerLines();
        } catch (MalformedBodyException e) {
            return String.valueOf(e.getMessage());
        }
        ended = true;
        return null;
    }

    private @Nullable String lengthFault(boolean last) {
        return expected != HeaderLines.NO_LENGTH && (last ? receivedBytes != expected : receivedBytes > expected)
                ? "the content-length does not match the data"
                : null;
    }

    boolean hasEnded() {
        return ended;
    }

    byte[] trailers() {
        return trailers;
    }

    /** Bytes received so far. */
    long bytesIn() {
        return bytesIn;
    }

    /** Bytes of the body received so far. */
    long receivedBytes() {
        return receivedBytes;
    }

    // ---- held data

    boolean isEmpty() {
        return !held.isReadable();
    }

    int size() {
        return held.readableBytes();
    }

    /** Returns the memory allocated for buffered data. */
    int heldBytes() {
        return held.capacity();
    }

    /** Appends a copy of the readable bytes. */
    void hold(ByteBuf data) {
        int size = data.readableBytes();
        if (size == 0) {
            return;
        }
        if (held.writableBytes() < size) {
            int needed = held.readableBytes() + size;
            // Allocate spare capacity, or each tiny frame would copy the whole buffer. Double the size if memory is
            // plentiful, and otherwise add only an eighth.
            int room = connection.h2().hasSpareMemory() ? needed * 2 : needed + needed / 8;
            ByteBuf joined = connection.context().alloc().directBuffer(room).writeBytes(held);
            held.release();
            held = joined;
        }
        held.writeBytes(data);
        connection.holdInput(size);
        if (client && connection.h2().hasSpareMemory()) {
            lentBytes += size;
            widen(size);
        }
    }

    /** Forwards buffered data for as long as the endpoint accepts it and {@code goesOn} returns true. */
    void forward(Exchange to, BooleanSupplier goesOn) {
        while (goesOn.getAsBoolean() && !isEmpty() && !to.endpointIsFull()) {
            ByteBuf part = held.slice(held.readerIndex(), Math.min(PART_BYTES, held.readableBytes()));
            int before = part.readableBytes();
            to.forwardBody(part);
            int taken = before - part.readableBytes();
            if (taken == 0 || isEmpty()) {
                return;
            }
            held.skipBytes(taken);
            if (!held.isReadable()) {
                release();
            }
            free(taken);
            consume(taken);
        }
    }

    /** Passes all held data to an upgraded connection. */
    void drain(UpgradedStream to) {
        if (!isEmpty() || ended) {
            ByteBuf all = takeAll();
            try {
                consume(to.fromClient(all, ended));
            } finally {
                all.release();
            }
        }
    }

    /** Removes and returns all data. The caller releases it and calls {@link #consume}. */
    ByteBuf takeAll() {
        ByteBuf all = held;
        held = Unpooled.EMPTY_BUFFER;
        if (all.isReadable()) {
            free(all.readableBytes());
        }
        return all;
    }

    /** Returns bytes to the flow-control window, so that the peer may send more. */
    void consume(int bytes) {
        H2Codec codec = connection.codec();
        if (bytes == 0 || codec.closed()) {
            return;
        }
        try {
            codec.receiving().consumeBytes(stream, bytes);
        } catch (Http2Exception e) {
            codec.failed(e);
        }
    }

    /** Discards the buffered data, and lets the peer send the same amount again. */
    void drop() {
        int size = held.readableBytes();
        close();
        consume(size);
    }

    /** Releases the memory that was reserved for enlarging this stream's flow-control window. */
    void closeWindow() {
        WideningWindow present = window;
        if (present != null) {
            present.close();
        }
    }

    /**
     * Discards the buffered data of a closed stream. There is no need to return the bytes to the flow-control window,
     * because Netty does that when a stream closes.
     */
    void close() {
        closeWindow();
        int size = held.readableBytes();
        release();
        if (size > 0) {
            free(size);
        }
    }

    private void free(int bytes) {
        connection.holdInput(-bytes);
        int back = Math.min(lentBytes, bytes);
        if (back > 0) {
            lentBytes -= back;
            widen(-back);
        }
    }

    private void widen(int bytes) {
        H2Codec codec = connection.codec();
        if (codec.closed()) {
            return;
        }
        try {
            codec.receiving().incrementWindowSize(codec.connection().connectionStream(), bytes);
        } catch (Http2Exception e) {
            codec.failed(e);
        }
    }

    private void release() {
        ByteBuf last = held;
        held = Unpooled.EMPTY_BUFFER;
        last.release();
    }
}
