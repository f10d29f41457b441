package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.OutgoingRequest;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.socket.HostSilence;
import org.jspecify.annotations.Nullable;

/** An HTTP/2 stream to an endpoint. It carries one request and its response. */
final class H2EndpointStream implements EndpointStream, H2Stream {
    /** How far the response has come. */
    private enum Response {
        /** No frame has arrived yet. */
        AWAITED,
        /** The stream ended before the endpoint processed the request, which is therefore safe to retry. */
        REFUSED,
        /** A frame has arrived, but not the final head. */
        STARTED,
        /** The final head has arrived. */
        BODY
    }

    private final H2EndpointConnection connection;
    private final boolean reused;
    private final MessageBody body = new MessageBody();
    private @Nullable Exchange exchange;
    private @Nullable Http2Stream stream;
    private @Nullable StreamInput input;
    private @Nullable StreamOutput output;
    private boolean reading = true;
    private Response response = Response.AWAITED;
    private boolean grpc;
    private boolean callFailed;
    private boolean closed;

    H2EndpointStream(H2EndpointConnection connection, Exchange exchange, boolean reused) {
        this.connection = connection;
        this.exchange = exchange;
        this.reused = reused;
    }

    // ---- the request

    @Override
    public void send(OutgoingRequest request) {
        Http2Stream created = connection.open(request, this);
        if (created == null) {
            // No stream could be opened. Nothing was sent, so the request is safe to retry.
            response = Response.REFUSED;
            connection.loseLater(this);
            return;
        }
        stream = created;
        input = new StreamInput(connection, created, false, exchange == null ? 0 : exchange.clientKey());
        output = new StreamOutput(connection, created);
        HeadBuffer first = request.first();
        int head = request.headLength();
        boolean last = request.done() && request.trailers().length == 0;
        if (first.length() > head) {
            sendBody(Unpooled.wrappedBuffer(first.array(), head, first.length() - head), last);
        }
        if (request.done() && request.trailers().length > 0) {
            endBody(request.trailers());
        }
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        StreamOutput to = output;
        if (to == null) {
            part.release();
            return;
        }
        to.writeData(part, last);
    }

    @Override
    public void endBody(byte[] lines) {
        StreamOutput to = output;
        if (to == null) {
            return;
        }
        if (lines.length == 0) {
            to.writeData(Unpooled.EMPTY_BUFFER, true);
        } else {
            to.writeFields(connection.h2().responseEncoder().trailer(lines), true);
        }
    }

    @Override
    public void written(int bytes) {
        StreamOutput to = output;
        if (to != null) {
            to.written(bytes);
        }
    }

    @Override
    public void flush() {
        // Nothing to do: the connection flushes all its streams at the end of the event loop iteration.
    }

    @Override
    public boolean isSent() {
        StreamOutput to = output;
        return to == null || to.isSent();
    }

    @Override
    public long unsentBytes() {
        StreamOutput to = output;
        return to == null ? 0 : to.queuedBytes();
    }

    @Override
    public long heldBytes() {
        StreamOutput to = output;
        StreamInput in = input;
        return (to == null ? 0 : to.heldBytes())
                + (in == null ? 0 : in.heldBytes())
                + (closed ? 0 : connection.perStream(connection.bufferBytes()));
    }

    @Override
    public long codecBytes() {
        return connection.perStream(Footprint.HTTP2) + (input == null ? 0 : input.trailers().length);
    }

    @Override
    public boolean isWritable() {
        StreamOutput to = output;
        return to != null && to.isWritable();
    }

    @Override
    public void resume() {
        StreamOutput to = output;
        Exchange current = exchange;
        if (to != null && to.unblocked() && current != null) {
            current.onEndpointWritable();
        }
    }

    // ---- the response

    /** Handles an interim response head, the final response head or the trailers. */
    void onFields(FieldSection fields, boolean endsStream) {
        frameArrived();
        Exchange current = exchange;
        StreamInput in = input;
        if (current == null || in == null) {
            return;
        }
        callFailed = endsStream && Grpc.isServerError(fields);
        if (response == Response.BODY) {
            onTrailers(current, in, fields, endsStream);
            return;
        }
        ResponseHead head = connection.h2().exchanges().responseHead();
        String fault = connection.h2().responseTranslator().translate(fields, head, current.facts().isHead, endsStream);
        if (fault != null) {
            refuse(current, fault);
            return;
        }
        connection.streams().touch(this);
        if (head.status < 200) {
            current.onInterimResponse(head);
            return;
        }
        response = Response.BODY;
        grpc = Grpc.isCall(fields);
        in.recordHead(fields.length, endsStream);
        in.expect(head.lines.contentLength);
        current.onResponseHead(head, body);
        if (body.done()) {
            // The response to a HEAD request announces a length but has no body.
            in.expect(0);
        }
        if (endsStream && exchange == current) {
            finish(current, in);
        }
    }

    private void frameArrived() {
        if (!answering()) {
            response = Response.STARTED;
        }
    }

    private void onTrailers(Exchange current, StreamInput in, FieldSection fields, boolean endsStream) {
        String fault = endsStream ? in.storeTrailers(fields, grpc) : "a second response header";
        if (fault != null) {
            refuse(current, fault);
            return;
        }
        connection.streams().touch(this);
        deliver(current);
    }

    @Override
    public int data(ByteBuf data, int padding, boolean endsStream) {
        frameArrived();
        int size = data.readableBytes();
        Exchange current = exchange;
        StreamInput in = input;
        if (current == null || in == null) {
            return size + padding;
        }
        String fault =
                response == Response.BODY ? in.received(size, padding, endsStream) : "data before the response header";
        if (fault != null) {
            refuse(current, fault);
            return size + padding;
        }
        connection.streams().touch(this);
        if (!reading || !in.isEmpty()) {
            in.hold(data);
            return padding;
        }
        pass(current, in, data);
        return size + padding;
    }

    @Override
    public void setReading(boolean on) {
        reading = on;
        Exchange current = exchange;
        if (on && current != null) {
            deliver(current);
            if (exchange == current) {
                current.flushResponse();
            }
        }
    }

    /** Delivers buffered response data to the exchange. */
    private void deliver(Exchange current) {
        StreamInput in = input;
        if (in == null || !reading) {
            return;
        }
        if (in.isEmpty()) {
            if (in.hasEnded()) {
                finish(current, in);
            }
            return;
        }
        while (reading && exchange == current && !in.isEmpty()) {
            ByteBuf part = in.take();
            in.consume(part.readableBytes());
            try {
                pass(current, in, part);
            } finally {
                part.release();
            }
        }
    }

    void sweepWindow() {
        if (input != null) {
            input.sweepWindow();
        }
    }

    private void pass(Exchange current, StreamInput in, ByteBuf data) {
        try {
            ByteBuf part = body.take(data, connection.context().alloc());
            boolean last = in.hasEnded() && in.isEmpty() && in.trailers().length == 0 && !body.endsInChunk();
            if (part != null) {
                current.onResponseBody(part, last);
            }
        } catch (MalformedBodyException e) {
            // Cannot happen: only a chunked body can be malformed, and HTTP/2 has no chunked encoding.
            throw new IllegalStateException(e);
        }
        if (in.hasEnded() && in.isEmpty() && exchange == current) {
            finish(current, in);
        }
    }

    /** Ends the exchange after the whole response was forwarded. */
    private void finish(Exchange current, StreamInput in) {
        if (callFailed) {
            current.callFailed();
        }
        byte[] rest = body.edited(in.trailers());
        if (body.awaitsEnd()) {
            ByteBuf chunk = body.end(rest, connection.context().alloc());
            if (chunk != null) {
                rest = TrailerFields.NONE;
                current.onResponseBody(chunk, true);
            }
        }
        if (exchange == current) {
            exchange = null;
            current.onResponseEnd(this, true, rest);
        }
    }

    @Override
    public void flushOther() {
        Exchange current = exchange;
        if (current != null) {
            current.flushResponse();
        }
    }

    private void refuse(Exchange current, String fault) {
        exchange = null;
        reset(Http2Error.PROTOCOL_ERROR);
        current.failBadResponse(fault, "");
    }

    // ---- Closing

    /**
     * Handles a reset from the endpoint. A response that was received completely is still delivered to a slow client.
     */
    void reset(long errorCode) {
        Exchange current = exchange;
        if (hasEnded() || current == null) {
            return;
        }
        exchange = null;
        Http2Error code = Http2Error.valueOf(errorCode);
        setRefused(code == Http2Error.REFUSED_STREAM);
        // Do not forward misleading codes. NO_ERROR would make the client consider the response complete.
        // REFUSED_STREAM would make it retry, which is wrong if the request has been processed.
        boolean misleading = code == Http2Error.NO_ERROR || (code == Http2Error.REFUSED_STREAM && answering());
        current.endpointReset(this, code == null || misleading ? Http2Error.INTERNAL_ERROR : code);
    }

    private void setRefused(boolean refused) {
        if (!answering()) {
            response = refused ? Response.REFUSED : Response.AWAITED;
        }
    }

    /** Tells the exchange that the stream ended before the response was complete. */
    void lost(boolean refused) {
        setRefused(refused);
        Exchange current = exchange;
        exchange = null;
        if (current != null) {
            current.endpointLost(this);
        }
    }

    @Override
    public void closed() {
        if (closed) {
            return;
        }
        closed = true;
        StreamOutput to = output;
        if (to != null) {
            to.close();
        }
        StreamInput in = input;
        if (in != null) {
            in.closeWindow();
        }
        Http2Stream opened = stream;
        if (hasEnded() && opened != null && !opened.isResetSent()) {
            connection.codec().guard().served();
        }
        if (exchange == null || !hasEnded()) {
            drop();
            lost(connection.refuses(stream));
        }
    }

    @Override
    public void release(boolean reusable) {
        drop();
        Http2Stream opened = stream;
        if (opened != null && opened.state().localSideOpen()) {
            // The endpoint finished its response before we finished sending the request. It does not need the rest, so
            // cancel the stream.
            reset(Http2Error.CANCEL);
        }
    }

    @Override
    public void abandon() {
        exchange = null;
        reset(Http2Error.CANCEL);
        drop();
    }

    /** Returns whether the whole response has been received. */
    private boolean hasEnded() {
        StreamInput in = input;
        return in != null && in.hasEnded();
    }

    /** Discards buffered response data. */
    private void drop() {
        StreamInput in = input;
        if (in != null) {
            in.close();
        }
    }

    private void reset(Http2Error code) {
        Http2Stream opened = stream;
        if (opened != null && !closed) {
            connection.reset(opened, code);
        }
    }

    // ---- Accessors

    @Override
    public EndpointState endpoint() {
        return connection.endpoint();
    }

    @Override
    public boolean reused() {
        return reused;
    }

    @Override
    public boolean untouched() {
        return response == Response.REFUSED;
    }

    @Override
    public boolean answering() {
        return response == Response.STARTED || response == Response.BODY;
    }

    @Override
    public HostSilence hostSilence() {
        return HostSilence.of(connection.context().channel());
    }
}
