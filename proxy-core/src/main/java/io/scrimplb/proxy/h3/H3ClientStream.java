package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.http3.Http3HeadersValidationException;
import io.netty.handler.codec.quic.QuicException;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.h2.FieldSection;
import io.scrimplb.proxy.h2.Grpc;
import io.scrimplb.proxy.h2.MultiplexedStream;
import io.scrimplb.proxy.h2.RequestTranslator;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** An HTTP/3 stream of a client. */
final class H3ClientStream extends MultiplexedStream {

    private final H3ClientConnection connection;
    private final QuicStreamChannel stream;
    private final H3StreamInput input;
    private final H3StreamOutput output;

    private boolean headReceived;

    private boolean wantsTrailers;
    private boolean responded;

    private boolean closed;

    H3ClientStream(H3ClientConnection connection, QuicStreamChannel stream) {
        super(connection, connection.resources(), true);
        this.connection = connection;
        this.stream = stream;
        this.input = new H3StreamInput(resources.loop(), stream);
        this.output = new H3StreamOutput(connection, this, stream);
    }

    H3StreamOutput output() {
        return output;
    }

    // ---- The request

    /** Counts received bytes before they are decoded. */
    void arrived(ByteBuf bytes) {
        input.arrived(bytes);
        connection.received(bytes.readableBytes());
    }

    private FieldSection section(Http3HeadersFrame frame) {
        LimitSpec limits = snapshot().limits();
        FieldSection section = resources.section();
        section.begin(limits.headerBytes(), limits.headerCount());
        frame.headers().forEach(field -> section.add(field.getKey(), field.getValue()));
        return section;
    }

    private void request(FieldSection fields) {
        headReceived = true;
        if (fields.overflown()) {
            refuse(LocalReply.HEAD_TOO_LARGE);
            return;
        }
        RequestTranslator requests = resources.requestTranslator();
        String fault = requests.translate(fields, true, false);
        LocalReply refusal = requests.refusal();
        if (fault != null || requests.webSocketKey() != null) {
            // We do not advertise WebSocket support over HTTP/3, so an extended CONNECT counts as malformed. Browsers
            // use TCP for WebSockets instead.
            rejectMalformed(fault == null ? "an extended CONNECT" : fault);
        } else if (refusal != null) {
            refuse(refusal);
        } else {
            grpc = Grpc.isCall(fields);
            holdHead(requests, fields);
        }
    }

    /**
     * Starts the exchange, unless it has already started. The start is deferred past the HEADERS frame, because in
     * HTTP/3 that frame does not say whether a body follows.
     */
    private void begin() {
        RequestHead head = closed ? null : takeHeldHead();
        if (head == null) {
            return;
        }
        wantsTrailers = head.wantsTrailers;
        head.endsStream = input.hasEnded();
        Exchange begun = resources.exchangePool().take();
        exchange = begun;
        input.forwardTo(begun);
        begun.begin(this, head, Unpooled.EMPTY_BUFFER, begunNanos);
    }

    /** Returns whether reading is paused because the endpoint cannot accept more of the body. */
    boolean uploadWaits() {
        return input.isBlocked();
    }

    @Override
    public void advance() {
        input.advance();
    }

    private void rejectMalformed(String fault) {
        if (!closed && exchange == null && !responded) {
            recordMalformed(fault);
        }
        close(Http3ErrorCode.H3_MESSAGE_ERROR);
    }

    // ---- The response

    @Override
    public void sendInterim(ResponseHead head) {
        output.writeHead(head, null);
        output.send();
    }

    @Override
    protected void writeHead(ResponseHead head, @Nullable HeaderEdits edits, boolean last) {
        responded = true;
        output.writeHead(head, edits);
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        output.writeData(part);
    }

    /**
     * Sends trailers only to clients that expect them (RFC 9110, 6.5.1). Chromium would fail the response if trailers
     * arrived after it had read the body.
     */
    @Override
    public void endResponse(byte[] lines) {
        if (lines.length > 0 && (wantsTrailers || grpc)) {
            output.writeTrailers(lines);
        } else {
            output.end();
        }
    }

    @Override
    public void flush() {
        output.send();
    }

    @Override
    public boolean isWritable() {
        return output.isWritable();
    }

    /** Called when QUIC has accepted all queued output. */
    void onWritable() {
        if (exchange != null) {
            exchange.onClientWritable();
        } else {
            closeIfDone();
        }
    }

    /**
     * Never called, because HTTP/3 requests cannot ask for an upgrade and the exchange rejects unsolicited upgrades.
     */
    @Override
    public void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
        throw new IllegalStateException("HTTP/3 does not support upgrades");
    }

    // ---- Closing

    @Override
    public void forgetExchange() {
        exchange = null;
        input.forwardTo(null);
    }

    @Override
    public void exchangeEnded(boolean requestRead) {
        super.exchangeEnded(requestRead);
        unwanted.begin(now());
        closeIfDone();
    }

    private void closeIfDone() {
        if (output.isSent() && (input.hasEnded() || unwanted.over(now()))) {
            close(Http3ErrorCode.H3_NO_ERROR);
        }
    }

    @Override
    public void reset(Http2Error code) {
        output.send();
        close(code == Http2Error.CANCEL ? Http3ErrorCode.H3_REQUEST_CANCELLED : Http3ErrorCode.H3_INTERNAL_ERROR);
    }

    /** Closes the stream after the client cancelled the request or the connection ended. */
    void gone() {
        close(Http3ErrorCode.H3_REQUEST_CANCELLED);
    }

    void endIfCancelled() {
        if (!closed && !output.isSent() && QuicInternals.isCancelled(stream)) {
            gone();
        }
    }

    /**
     * Closes the stream and aborts its exchange, if one is running.
     *
     * @param code the error code sent to the client if the response is incomplete
     */
    private void close(Http3ErrorCode code) {
        if (closed) {
            return;
        }
        closed = true;
        connection.streamClosed(this);
        if (!responded) {
            endedUnanswered(!connection.isClosed());
        }
        output.close(code);
        input.forwardTo(null);
        if (exchange != null) {
            exchange.clientGone();
        }
    }

    void sweep(long nowNanos) {
        endIfCancelled();
        if (exchange != null) {
            exchange.sweep(nowNanos);
        } else if (isHeldHeadDue()) {
            begin();
        } else if (output.isSent()) {
            closeIfDone();
        } else if (output.hasEnded()
                ? stalls(nowNanos)
                : nowNanos - begunNanos > snapshot().deadlines().clientHeader()) {
            close(output.hasEnded() ? Http3ErrorCode.H3_REQUEST_CANCELLED : Http3ErrorCode.H3_REQUEST_INCOMPLETE);
        }
    }

    @Override
    public void evict() {
        super.evict();
        gone();
    }

    long heapBytes() {
        return Footprint.QUIC_STREAM
                + input.heapBytes()
                + heldHeadBytes()
                + (exchange == null ? 0 : exchange.heapBytes());
    }

    /** Returns the sum of the request body bytes received and the response bytes accepted by QUIC. */
    long movedBytes() {
        return input.dataBytes() + output.bytesTaken();
    }

    long heldBytes() {
        return input.heldBytes() + output.heldBytes() + (exchange == null ? 0 : exchange.heldBytes());
    }

    // ---- Accessors

    @Override
    public ByteBufAllocator alloc() {
        return stream.alloc();
    }

    @Override
    public long pendingMark() {
        return output.bytesTaken();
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

    /** The last handler of the stream, which receives the decoded frames. */
    final class Frames extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object frame) {
            input.decoded();
            try {
                if (closed) {
                    return;
                }
                if (frame instanceof Http3DataFrame data) {
                    if (data.content().isReadable()) {
                        begin();
                    }
                    unwanted.add(exchange == null ? data.content().readableBytes() : 0, now());
                    input.forwardData(data.content());
                } else if (frame instanceof Http3HeadersFrame fields && !headReceived) {
                    request(section(fields));
                } else if (frame instanceof Http3HeadersFrame fields
                        && fields.headers().contains(HttpHeaderNames.CONTENT_LENGTH)) {
                    // A field that determines the framing is not allowed in a trailer (RFC 9110, 6.5.1).
                    rejectMalformed("a content-length in the trailer");
                } else if (frame instanceof Http3HeadersFrame fields) {
                    begin();
                    input.storeTrailers(section(fields).trailerLines());
                }
            } catch (MalformedBodyException e) {
                rejectMalformed(String.valueOf(e.getMessage()));
            } finally {
                ReferenceCountUtil.release(frame);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            // If the input has ended, the event that follows starts the exchange.
            if (isHeldHeadDue() && !stream.isInputShutdown()) {
                begin();
            }
            input.flushSoon();
        }

        /**
         * Handles the end of the request. Netty's codec fires the end-of-input event only if the body matches its
         * declared length.
         */
        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event != ChannelInputShutdownReadComplete.INSTANCE || closed) {
                return;
            }
            if (QuicInternals.isInsideFrame(stream)) {
                rejectMalformed("a truncated frame");
                return;
            }
            input.end();
            if (!headReceived) {
                close(Http3ErrorCode.H3_REQUEST_INCOMPLETE);
                return;
            }
            begin();
            input.advance();
            input.flush();
            closeIfDone();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof IOException || cause instanceof QuicException) {
                gone();
            } else if (cause instanceof Http3Exception
                    || cause instanceof Http3HeadersValidationException
                    || cause instanceof DecoderException
                    || cause instanceof IllegalArgumentException) {
                rejectMalformed("an invalid HTTP/3 message");
            } else {
                resources.exchanges().reportUnexpectedFailure(cause);
                close(Http3ErrorCode.H3_INTERNAL_ERROR);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            gone();
        }
    }
}
