package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import io.scrimplb.proxy.transport.stream.ByteQueue;
import io.scrimplb.proxy.workaround.ClientDistance;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Receives one stream's body and trailers, and verifies the content length. Data is buffered until it can be forwarded.
 * Flow control holds back the sender in the meantime.
 */
final class StreamInput {
    /** The initial window for a response from an endpoint: one frame of the default size. */
    static final int ENDPOINT_WINDOW_BYTES = 16 * 1024;

    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private final boolean client;
    private final long clientKey;
    private @Nullable WindowEstimator window;
    private @Nullable ClientDistance distance;

    /** The buffered data, or null if the stream has never had any. */
    private @Nullable ByteQueue held;

    /** How much the stream's window in the codec exceeds its initial size. */
    private int growthBytes;

    /** The size of the window's loan, as last reported to the connection. */
    private int borrowedBytes;

    /**
     * Data buffered for this stream uses up the connection's flow-control window, which can block other streams. To
     * compensate, we enlarge that window. This field holds the number of bytes added.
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
     * @param clientKey the client whose share of memory the window uses
     */
    StreamInput(H2Connection<?> connection, Http2Stream stream, boolean client, long clientKey) {
        this.clientKey = clientKey;
        this.connection = connection;
        this.stream = stream;
        this.client = client;
    }

    /** Records the arrival of the message head. */
    void recordHead(int bytes, boolean endsStream) {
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
            adaptWindow(bytes + padding);
        }
        return fault;
    }

    private int initialWindowBytes() {
        return client ? H2Limits.STREAM_WINDOW_BYTES : ENDPOINT_WINDOW_BYTES;
    }

    private void adaptWindow(int bytes) {
        WindowEstimator estimator = window;
        if (estimator == null) {
            if (receivedBytes < initialWindowBytes() / 8 || remainingBytes() <= initialWindowBytes()) {
                return;
            }
            estimator = new WindowEstimator(
                    connection.h2().loop().memory().budget().lender(), clientKey, initialWindowBytes());
            window = estimator;
            distance = client && ClientDistance.matters(connection.codec().announcedWindowBytes())
                    ? new ClientDistance(1_000
                            * KernelSocket.roundTripMicros(connection.context().channel()))
                    : null;
        }
        long now = connection.now();
        int credit = connection.codec().receiving().windowSize(stream);
        if (distance != null) {
            distance.received(bytes, credit, connection.roundTripNanos(), now);
        }
        estimator.received(bytes, credit, now);
        reportConsumed(estimator);
        applyWindow(estimator);
    }

    private long remainingBytes() {
        return expected == HeaderLines.NO_LENGTH ? Long.MAX_VALUE : expected - receivedBytes;
    }

    /** Tells the estimator how much has been consumed since the last call, according to the codec. */
    private void reportConsumed(WindowEstimator estimator) {
        int bytes = estimator.waitingBytes() - connection.codec().receiving().unconsumedBytes(stream);
        boolean near = distance != null && !distance.isFar();
        estimator.consumed(Math.max(0, bytes), near ? 0 : Math.max(estimator.bytes(), remainingBytes()));
    }

    /** Takes back the enlarged window of a transfer that has paused. Call this periodically. */
    void sweepWindow() {
        WindowEstimator estimator = window;
        if (estimator != null && borrowedBytes > 0) {
            reportConsumed(estimator);
            estimator.sweep(connection.now());
            applyWindow(estimator);
        }
    }

    private void applyWindow(WindowEstimator estimator) {
        H2Codec codec = connection.codec();
        int growth = estimator.bytes() - initialWindowBytes() - growthBytes;
        int borrowed = estimator.borrowedBytes() - borrowedBytes;
        growthBytes += growth;
        borrowedBytes += borrowed;
        if (codec.closed()) {
            return;
        }
        try {
            if (borrowed != 0) {
                connection.borrowed(borrowed);
            }
            if (growth != 0 && stream.state().remoteSideOpen()) {
                codec.receiving().incrementWindowSize(stream, growth);
                codec.receiving().windowUpdateRatio(stream, 1 - (float) estimator.updateBytes() / estimator.bytes());
            }
        } catch (Http2Exception e) {
            codec.failed(e);
        }
    }

    /** Stores the trailers, which end the stream. Returns an error message, or null if they are valid. */
    @Nullable
    String storeTrailers(FieldSection fields, boolean grpcResponse) {
        bytesIn += fields.length;
        String fault = lengthFault(true);
        if (fault != null) {
            return fault;
        }
        try {
            trailers = grpcResponse ? fields.grpcResponseTrailerLines() : fields.trailerLines();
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
        return size() == 0;
    }

    int size() {
        return held == null ? 0 : held.bytes();
    }

    /** Returns the memory allocated for buffered data. */
    int heldBytes() {
        return held == null ? 0 : held.capacity();
    }

    /** Appends a copy of the readable bytes. */
    void hold(ByteBuf data) {
        int size = data.readableBytes();
        if (size == 0) {
            return;
        }
        if (held == null) {
            held = new ByteQueue();
        }
        held.copy(data, size);
        connection.holdInput(size);
        if (client && connection.h2().hasSpareMemory()) {
            lentBytes += size;
            widen(size);
        }
    }

    /** Forwards buffered data for as long as the endpoint accepts it and {@code goesOn} returns true. */
    void forward(Exchange to, BooleanSupplier goesOn) {
        while (goesOn.getAsBoolean() && !isEmpty() && !to.endpointIsFull()) {
            ByteQueue queue = Objects.requireNonNull(held);
            ByteBuf part = queue.peek();
            int before = part.readableBytes();
            to.forwardBody(part);
            int taken = before - part.readableBytes();
            if (taken == 0 || isEmpty()) {
                return;
            }
            queue.skip(taken);
            free(taken);
            consume(taken);
        }
    }

    /** Passes all held data to an upgraded connection. */
    void drain(UpgradedStream to) {
        if (isEmpty() && ended) {
            to.forwardToEndpoint(Unpooled.EMPTY_BUFFER, true);
        }
        while (!isEmpty()) {
            ByteBuf part = take();
            try {
                consume(to.forwardToEndpoint(part, ended && isEmpty()));
            } finally {
                part.release();
            }
        }
    }

    /** Removes and returns the oldest buffer, which must exist. The caller releases it and calls {@link #consume}. */
    ByteBuf take() {
        ByteBuf part = Objects.requireNonNull(Objects.requireNonNull(held).poll());
        free(part.readableBytes());
        if (ended) {
            closeWindow();
        }
        return part;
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

    /**
     * Lets the peer send the rest of a body of known length without waiting for further window updates. The caller is
     * about to discard that data, so no memory is borrowed for it.
     */
    void admitRest() {
        H2Codec codec = connection.codec();
        if (ended
                || expected == HeaderLines.NO_LENGTH
                || codec.closed()
                || !stream.state().remoteSideOpen()) {
            return;
        }
        try {
            for (Http2Stream level : List.of(codec.connection().connectionStream(), stream)) {
                // Enlarging the window grants the credit. Restoring its size keeps the credit from being renewed.
                codec.receiving().incrementWindowSize(level, BodyDiscarder.MAX_BYTES);
                codec.receiving().incrementWindowSize(level, -BodyDiscarder.MAX_BYTES);
            }
        } catch (Http2Exception e) {
            codec.failed(e);
        }
    }

    /** Discards the buffered data, and lets the peer send the same amount again. */
    void drop() {
        int size = size();
        close();
        consume(size);
    }

    /** Repays the window's loan, except for the part that holds data. Call this when no more data is expected. */
    void closeWindow() {
        WindowEstimator present = window;
        if (present != null) {
            present.close(size());
            applyWindow(present);
        }
    }

    /**
     * Discards the buffered data of a closed stream. There is no need to return the bytes to the flow-control window,
     * because Netty does that when a stream closes.
     */
    void close() {
        int size = size();
        if (held != null && size > 0) {
            held.release();
            free(size);
        }
        closeWindow();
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
}
