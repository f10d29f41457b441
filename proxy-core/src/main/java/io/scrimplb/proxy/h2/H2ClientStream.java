package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.exchange.ClientStream;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeResources;
import io.scrimplb.proxy.exchange.RequestFacts;
import io.scrimplb.proxy.exchange.UpgradedExchange;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ByteRelay;
import io.scrimplb.proxy.transport.Footprint;
import io.scrimplb.proxy.transport.RequestPacer;
import io.scrimplb.proxy.transport.Sweepable;
import java.net.InetAddress;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** One stream of a client's connection: a request and its response. */
final class H2ClientStream implements ClientStream, H2Stream {
    private final H2ClientConnection connection;
    private final Http2Stream stream;
    private final StreamInput input;
    private final BodyDiscarder unwanted = new BodyDiscarder();
    private final StreamOutput output;
    private final StreamReplies replies;
    private @Nullable Exchange exchange;
    private @Nullable UpgradedStream upgrade;
    private byte @Nullable [] webSocketKey;
    private long begunNanos;
    private boolean grpc;
    private boolean reset;
    private boolean closed;

    H2ClientStream(H2ClientConnection connection, Http2Stream stream) {
        this.connection = connection;
        this.stream = stream;
        this.input = new StreamInput(connection, stream, true);
        this.output = new StreamOutput(connection, stream);
        this.replies = new StreamReplies(connection, output);
    }

    // ---- the request

    /** The head of the request came. */
    void request(FieldSection fields, boolean endsStream) throws Http2Exception {
        ExchangeResources exchanges = connection.h2().exchanges();
        long now = connection.h2().loop().now();
        input.head(fields.length, endsStream);
        begunNanos = now;
        grpc = !endsStream && Grpc.isCall(fields);
        if (fields.overflown()) {
            replies.refuse(this, LocalReply.HEAD_TOO_LARGE, false, true);
            return;
        }
        RequestTranslator requests = connection.h2().requestTranslator();
        String fault = requests.translate(fields, connection.secure(), endsStream);
        if (fault != null) {
            replies.malformed(this, fault);
            throw malformed(fault);
        }
        RequestHead head = exchanges.requestHead();
        LocalReply refusal = requests.refusal();
        if (refusal == null) {
            refusal = head.parse(
                    requests.form().array(),
                    requests.form().length(),
                    connection.snapshot().limits());
        } else {
            head.begin();
        }
        if (refusal != null) {
            replies.refuse(this, refusal, head.complete && head.prefersJson(), !head.methodIs("HEAD"));
            return;
        }
        head.http2 = true;
        connection.timing().identify(head);
        webSocketKey = requests.webSocketKey();
        // What follows an extended CONNECT is not a body.
        head.endsStream = endsStream || webSocketKey != null;
        input.expect(requests.contentLength());
        Exchange begun = exchanges.takeExchange();
        exchange = begun;
        begun.begin(this, head, Unpooled.EMPTY_BUFFER, now);
    }

    /** The trailer came, which ends the request. */
    void trailers(FieldSection fields) throws Http2Exception {
        if (unwanted.begun()) {
            return;
        }
        String fault = input.trailers(fields);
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
        if (unwanted.begun()) {
            unwanted.add(size, connection.h2().loop().now());
            endUnwanted();
            return size + padding;
        }
        String fault = input.received(size, padding, endsStream);
        if (fault != null) {
            throw malformed(fault);
        }
        UpgradedStream through = upgrade;
        if (through != null) {
            return padding + through.fromClient(data, endsStream);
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

    /** The error that resets this stream. */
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
        Exchange current = exchange;
        if (current != null) {
            current.flushEndpoint();
        }
    }

    // ---- the response

    @Override
    public void interim(ResponseHead head) {
        output.fields(connection.h2().responseEncoder().head(head, null), false);
    }

    /** The client would take a normal response for an upgraded connection (RFC 8441, 5). */
    @Override
    public boolean mustUpgrade() {
        return webSocketKey != null;
    }

    @Override
    public void responseHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist) {
        connection.answered();
        body.contentOf(head, facts.isHead);
        body.editTrailers(facts.responseEdits());
        output.fields(connection.h2().responseEncoder().head(head, facts.responseEdits()), body.done());
    }

    @Override
    public void responseBody(ByteBuf part, boolean last) {
        output.data(part, last);
    }

    @Override
    public void responseEnd(byte[] trailers) {
        if (output.closed()) {
            return;
        }
        if (trailers.length == 0) {
            responseBody(Unpooled.EMPTY_BUFFER, true);
        } else {
            output.fields(connection.h2().responseEncoder().trailer(trailers), true);
        }
    }

    @Override
    public void reply(LocalReply reply, RequestFacts facts, boolean mayPersist) {
        replies.send(grpc ? Grpc.reply(reply) : reply, facts.prefersJson, facts.requestId(), !facts.isHead);
    }

    @Override
    public void refuseNewStreams() {
        connection.beginShutdown();
    }

    @Override
    public void flush() {
        // The connection flushes at the end of the turn.
    }

    @Override
    public void written(int bytes) {
        output.written(bytes);
    }

    /** Data after the end of a response is dropped, so it never has to wait. */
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
            current.clientWritable();
        } else if (through != null) {
            through.clientWritable();
        }
    }

    // ---- the end

    /** The response is complete. */
    void localEnded() {
        if (!input.hasEnded()) {
            unwanted.begin(connection.h2().loop().now());
        }
    }

    /** Whether a reset by the client is no rapid reset, because it has waited for an answer, or for some time. */
    boolean mayBeCancelled() {
        return stream.isHeadersSent() || connection.h2().loop().now() - begunNanos >= AbuseGuard.PATIENT_NANOS;
    }

    private void endUnwanted() {
        if (unwanted.over(connection.h2().loop().now())) {
            connection.codec().reset(stream, Http2Error.NO_ERROR);
        }
    }

    /** Other clients than those of gRPC can do more with an error page. */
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
        connection.h2().loop().memory().charge(-Footprint.STREAM);
        connection.keepProgress(forwardedBytes(), output.queuedBytes() + input.size());
        output.close();
        input.close();
        if (!reset && !stream.isResetSent()) {
            connection.codec().guard().served();
        }
        long patience = reset ? AbuseGuard.PATIENT_NANOS : AbandonedStreams.PATIENT_NANOS;
        if (!stream.isHeadersSent() && connection.h2().loop().now() - begunNanos < patience) {
            connection.abandoned();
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
    public void forget(Exchange ended) {
        if (exchange == ended) {
            exchange = null;
            input.drop();
        }
    }

    @Override
    public void exchangeEnded(boolean requestRead) {
        output.finishing(connection.h2().loop().now());
    }

    @Override
    public void cut(boolean clientStalls) {
        if (grpc && !clientStalls) {
            responseEnd(Grpc.lostTrailers());
            exchangeEnded(false);
        } else {
            reset(clientStalls ? Http2Error.CANCEL : Http2Error.INTERNAL_ERROR);
        }
    }

    @Override
    public void upgraded(
            ResponseHead head, UpgradedExchange joined, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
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
        output.fields(connection.h2().responseEncoder().upgrade(head), false);
        UpgradedStream through = new UpgradedStream(
                this, joined, endpoint.detach(), connection.h2().loop(), idleNanos);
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

    /** Bytes of heap that the stream takes, with its exchange. */
    long heapBytes() {
        return Footprint.STREAM + input.trailers().length + atEndpoint(Exchange::heapBytes, UpgradedStream::heapBytes);
    }

    /** The connection is about to close to keep the memory budget. */
    void evict() {
        Exchange current = exchange;
        if (current != null) {
            current.evict();
        }
    }

    /** Bytes of memory that this stream holds beyond its waiting data: unused parts of buffers, and what is at its endpoint. */
    long extraBytes() {
        long unused = input.heldBytes() - input.size() + output.heldBytes() - output.queuedBytes();
        return unused + atEndpoint(Exchange::heldBytes, UpgradedStream::heldBytes);
    }

    /** Bytes of the client's data that have gone on to the endpoint. Padding does not count. */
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

    void forEachEndpoint(Consumer<Channel> action) {
        if (exchange != null) {
            exchange.forEachEndpoint(action);
        } else if (upgrade != null) {
            action.accept(upgrade.endpoint());
        }
    }

    void endForwarded(Predicate<InetAddress> banned) {
        if (exchange != null) {
            exchange.endForwarded(banned);
        } else if (upgrade != null) {
            upgrade.endForwarded(banned);
        }
    }

    void sweep(long nowNanos) {
        Exchange current = exchange;
        UpgradedStream through = upgrade;
        if (current != null) {
            current.sweep(nowNanos);
        } else if (through != null) {
            through.sweep(nowNanos);
        } else if (unwanted.begun()) {
            endUnwanted();
        } else if (output.stalls(nowNanos, connection.snapshot().deadlines())) {
            reset(Http2Error.CANCEL);
        }
    }

    // ---- what it is

    @Override
    public long pendingMark() {
        return output.pendingMark();
    }

    @Override
    public ListenerHandle listener() {
        return connection.listener();
    }

    @Override
    public @Nullable RequestPacer pacer() {
        return connection.pacer();
    }

    @Override
    public Sweepable holder() {
        return connection;
    }

    @Override
    public ClientPeer peer() {
        return connection.peer();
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
