package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import java.net.InetAddress;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** An HTTP/2 stream of a client. It can also carry a WebSocket (RFC 8441). */
final class H2ClientStream extends MultiplexedStream implements H2Stream {
    private final H2ClientConnection connection;
    private final Http2Stream stream;
    private final StreamInput input;
    private final StreamOutput output;
    private @Nullable UpgradedStream upgrade;
    private byte @Nullable [] webSocketKey;
    private boolean successful;
    private boolean unknownResponseLength;
    private int responseTrailerBytes;
    private boolean reset;
    private boolean closed;

    H2ClientStream(H2ClientConnection connection, Http2Stream stream) {
        super(connection, connection.h2(), false);
        this.connection = connection;
        this.stream = stream;
        this.input = new StreamInput(connection, stream, true, connection.clientKey());
        this.output = new StreamOutput(connection, stream);
    }

    // ---- the request

    /** Validates the request head and starts an exchange for it. */
    void request(FieldSection fields, boolean endsStream) throws Http2Exception {
        input.recordHead(fields.length, endsStream);
        grpc = !endsStream && Grpc.isCall(fields);
        if (fields.overflown()) {
            refuse(LocalReply.HEAD_TOO_LARGE);
            return;
        }
        RequestTranslator requests = resources.requestTranslator();
        String fault = requests.translate(fields, connection.secure(), endsStream);
        if (fault != null) {
            recordMalformed(fault);
            throw malformed(fault);
        }
        LocalReply refusal = requests.refusal();
        if (refusal != null) {
            refuse(refusal);
            return;
        }
        byte[] key = requests.webSocketKey();
        long length = requests.contentLength();
        if (!endsStream && !grpc && key == null && length == HeaderLines.NO_LENGTH) {
            holdHead(requests, fields);
            connection.streams().touch(this);
            return;
        }
        RequestHead head = parse(requests.form().array(), requests.form().length());
        if (head != null) {
            webSocketKey = key;
            input.expect(length);
            begin(head);
        }
    }

    /** Starts the exchange if its head is still held. */
    private void beginHeld() {
        RequestHead head = closed ? null : takeHeldHead();
        if (head != null) {
            begin(head);
        }
    }

    private void begin(RequestHead head) {
        connection.timing().identify(head);
        // Treat a WebSocket request (extended CONNECT) as having no body. Its DATA frames carry WebSocket traffic.
        head.endsStream = input.hasEnded() || webSocketKey != null;
        exchange = resources.exchangePool().take();
        exchange.begin(this, head, Unpooled.EMPTY_BUFFER, begunNanos);
    }

    /** Handles the trailers, which end the request. */
    void onTrailers(FieldSection fields) throws Http2Exception {
        beginHeld();
        if (unwanted.begun()) {
            return;
        }
        String fault = input.storeTrailers(fields, false);
        if (fault != null) {
            throw malformed(fault);
        }
        if (upgrade != null) {
            upgrade.clientEnded();
        }
        advance();
        connection.streams().touch(this);
    }

    @Override
    public int data(ByteBuf data, int padding, boolean endsStream) throws Http2Exception {
        int size = data.readableBytes();
        if (size > 0) {
            beginHeld();
        }
        if (unwanted.begun()) {
            unwanted.add(size, now());
            endUnwanted();
            if (endsStream && unknownResponseLength && !grpc) {
                // If curl 7.88 ends its request after a response without a Content-Length, it does not notice that the
                // stream has closed until another frame arrives.
                connection.wakePeer();
            }
            return size + padding;
        }
        String fault = input.received(size, padding, endsStream);
        if (fault != null) {
            throw malformed(fault);
        }
        if (endsStream) {
            beginHeld();
        }
        UpgradedStream through = upgrade;
        if (through != null) {
            return padding + through.forwardToEndpoint(data, endsStream);
        }
        Exchange current = exchange;
        if (current == null) {
            return size + padding;
        }
        boolean held = webSocketKey != null;
        if (!held && input.isEmpty() && !current.endpointIsFull()) {
            current.forwardBody(data);
        }
        int left = data.readableBytes();
        if (left > 0 && exchange == current) {
            input.hold(data);
        } else {
            left = 0;
        }
        if (endsStream && !held) {
            advance();
        }
        connection.streams().touch(this);
        return size - left + padding;
    }

    /** Creates the stream error for a malformed request. */
    private Http2Exception malformed(String fault) {
        return Http2Exception.streamError(stream.id(), Http2Error.PROTOCOL_ERROR, "%s", fault);
    }

    @Override
    public void advance() {
        Exchange current = exchange;
        if (current == null || webSocketKey != null) {
            return;
        }
        input.forward(current, () -> exchange == current);
        if (exchange == current && input.isEmpty() && input.hasEnded()) {
            current.endBody(input.trailers());
        }
    }

    @Override
    public void flushOther() {
        // All frames that have arrived so far have been read.
        if (isHeldHeadDue()) {
            beginHeld();
        }
        Exchange current = exchange;
        if (current != null) {
            current.flushEndpoint();
        }
    }

    // ---- the response

    @Override
    public void sendInterim(ResponseHead head) {
        output.writeFields(resources.responseEncoder().head(head, null), false);
    }

    /**
     * Returns whether this is a WebSocket request. Such a request must not get an ordinary 2xx response, because an
     * HTTP/2 client would mistake that for a successful upgrade (RFC 8441, 5).
     */
    @Override
    public boolean mustUpgrade() {
        return webSocketKey != null;
    }

    @Override
    protected void writeHead(ResponseHead head, @Nullable HeaderEdits edits, boolean last) {
        successful = head.status < 300;
        unknownResponseLength = head.lines.contentLength == HeaderLines.NO_LENGTH;
        beforeResponsePart(last);
        output.writeFields(resources.responseEncoder().head(head, edits), last);
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        beforeResponsePart(last);
        output.writeData(part, last);
    }

    /**
     * After a complete, successful response, curl 7.88 continues its upload but no longer reads from the connection. It
     * would never see a later window update or reset, so it must get its credit before the response ends.
     */
    private void beforeResponsePart(boolean last) {
        if (last && successful) {
            input.admitRest();
        }
    }

    @Override
    public void endResponse(byte[] trailers) {
        if (output.closed()) {
            return;
        }
        if (trailers.length == 0) {
            sendBody(Unpooled.EMPTY_BUFFER, true);
        } else {
            responseTrailerBytes = trailers.length;
            output.writeFields(resources.responseEncoder().trailer(trailers), true);
        }
    }

    @Override
    public void flush() {
        // The connection flushes at the end of the event loop iteration.
    }

    @Override
    public void written(int bytes) {
        output.written(bytes);
    }

    /**
     * Returns whether the caller may write more response data without waiting. Once the response has ended, writes are
     * simply discarded, so there is never a need to wait.
     */
    @Override
    public boolean isWritable() {
        return output.closed() || output.isWritable();
    }

    @Override
    public void resume() {
        Exchange current = exchange;
        UpgradedStream through = upgrade;
        if (!output.unblocked()) {
            return;
        }
        if (current != null) {
            current.onClientWritable();
        } else if (through != null) {
            through.onClientWritable();
        }
    }

    // ---- Closing

    /** Called when the response is complete. Starts discarding any remaining request body. */
    void localEnded() {
        if (!input.hasEnded()) {
            unwanted.begin(now());
        }
    }

    private void endUnwanted() {
        if (unwanted.over(now())) {
            connection.codec().reset(stream, Http2Error.NO_ERROR);
        }
    }

    /**
     * Returns whether to forward an endpoint's stream reset instead of sending an error page. An error page is useless
     * to gRPC clients, and impossible once the response has started.
     */
    @Override
    public boolean takesReset() {
        return grpc || stream.isHeadersSent();
    }

    @Override
    public void reset(Http2Error code) {
        reset = true;
        connection.codec().reset(stream, code);
    }

    void resetByClient() {
        reset = true;
    }

    @Override
    public void closed() {
        if (closed) {
            return;
        }
        closed = true;
        resources.loop().memory().charge(-Footprint.STREAM - heldHeadBytes());
        connection.keepProgress(forwardedBytes(), output.queuedBytes() + input.size());
        output.close();
        input.close();
        if (!reset && !stream.isResetSent()) {
            connection.codec().guard().served();
            if (pause != null) {
                connection.allowPause(pause);
            }
        }
        if (!stream.isHeadersSent()) {
            endedUnanswered(reset);
        }
        Exchange current = exchange;
        UpgradedStream through = upgrade;
        if (through != null) {
            upgrade = null;
            through.clientGone(reset || !output.ended());
        } else if (current != null && (reset || !output.ended())) {
            current.clientGone();
        }
    }

    @Override
    public void forgetExchange() {
        exchange = null;
        input.drop();
    }

    @Override
    public void upgraded(
            ResponseHead head, ByteRelay.Events joined, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
        exchange = null;
        byte[] key = webSocketKey;
        webSocketKey = null;
        if (key == null || !WebSocketKey.accepted(key, head)) {
            endpoint.abandon();
            joined.ended(ByteRelay.Ending.ENDPOINT_RESET);
            reset(Http2Error.INTERNAL_ERROR);
            return;
        }
        connection.answered();
        output.writeFields(resources.responseEncoder().upgrade(head), false);
        UpgradedStream through = new UpgradedStream(this, joined, endpoint.detach(), resources.loop(), idleNanos);
        upgrade = through;
        through.start(afterHead);
        input.drain(through);
    }

    void consumed(int bytes) {
        input.consume(bytes);
    }

    void upgradeEnded() {
        upgrade = null;
    }

    /** Returns the heap used by this stream, including its exchange. */
    long heapBytes() {
        return Footprint.STREAM
                + heldHeadBytes()
                + input.trailers().length
                + responseTrailerBytes
                + atEndpoint(Exchange::heapBytes, UpgradedStream::heapBytes);
    }

    /**
     * Returns the bytes taken by this stream's unused buffer space and by its connection to the endpoint. The stream's
     * queued data is excluded, because the client connection already counts that data.
     */
    long extraBytes() {
        long unused = input.heldBytes() - input.size() + output.heldBytes() - output.queuedBytes();
        return unused + atEndpoint(Exchange::heldBytes, UpgradedStream::heldBytes);
    }

    /** Returns the number of client bytes forwarded to the endpoint, excluding padding. */
    long forwardedBytes() {
        return input.receivedBytes() - input.size() - atEndpoint(Exchange::unsentBytes, UpgradedStream::unsentBytes);
    }

    private long atEndpoint(ToLongFunction<Exchange> ofExchange, ToLongFunction<UpgradedStream> ofUpgrade) {
        Exchange current = exchange;
        UpgradedStream through = upgrade;
        if (current != null) {
            return ofExchange.applyAsLong(current);
        }
        return through == null ? 0 : ofUpgrade.applyAsLong(through);
    }

    @Override
    public long stalledBytes() {
        return atEndpoint(Exchange::stalledBytes, UpgradedStream::stalledBytes);
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        super.endForwarded(banned);
        if (upgrade != null) {
            upgrade.endForwarded(banned);
        }
    }

    void sweep(long nowNanos) {
        input.sweepWindow();
        Exchange current = exchange;
        UpgradedStream through = upgrade;
        if (current != null) {
            current.sweep(nowNanos);
        } else if (through != null) {
            through.sweep(nowNanos);
        } else if (isHeldHeadDue()) {
            beginHeld();
        } else if (unwanted.begun()) {
            endUnwanted();
        } else if (heldHeadBytes() == 0 && stalls(nowNanos)) {
            reset(Http2Error.CANCEL);
        }
    }

    // ---- Accessors

    @Override
    public long pendingMark() {
        return output.pendingMark();
    }

    @Override
    public ByteBufAllocator alloc() {
        return connection.context().alloc();
    }

    @Override
    public long bytesIn() {
        return input.bytesIn();
    }

    @Override
    public long bytesOut() {
        return output.bytesOut();
    }

    @Override
    public long bytesTaken() {
        return output.bytesTaken();
    }
}
