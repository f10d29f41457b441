package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.cache.BodyCursor;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.HostSilence;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a {@link Responder}, which answers requests inside the proxy, act as the endpoint of an exchange.
 *
 * <p>The exchange expects responses to arrive asynchronously, as they do from a socket. The responder therefore runs in
 * separate event loop tasks, called turns, and never responds from inside a call that the exchange makes.
 */
public final class ResponderStream implements EndpointStream {
    /** Maximum number of request bytes buffered for the responder before backpressure is applied to the client. */
    private static final int MAX_UNREAD_BYTES = 64 * 1024;

    /** Replaces {@link #MAX_UNREAD_BYTES} while buffer memory is scarce. */
    private static final int SCARCE_UNREAD_BYTES = 1024;

    /** Number of bytes that a responder may write before it yields to other connections on the loop. */
    private static final int TURN_BYTES = 256 * 1024;

    /** Estimated heap use per header of a {@link RequestInfo}. */
    private static final int HEADER_FOOTPRINT = 128;

    private final ExchangeResources resources;
    private final SocketApi socketApi;
    private final Responder responder;

    /**
     * The endpoint that the balancer picked, such as a directory served by the proxy itself. Null if a filter or
     * listener is answering the request.
     */
    private final @Nullable Endpoint endpoint;

    /**
     * Removes the chunked encoding from the request body. The exchange may have prepared the body for an HTTP/1.1
     * connection, but a responder needs the plain data. Null if the body is not chunked.
     */
    private @Nullable MessageBody chunks;

    private final RequestInfo info;
    private final long infoBytes;
    private final MessageBody response = new MessageBody();

    /** The exchange that is being answered, or null once the response has completed or been aborted. */
    private @Nullable Exchange exchange;

    private ByteBuf unread = Unpooled.EMPTY_BUFFER;
    private boolean requestEnded;
    private boolean continueDue;
    private boolean headSent;
    private boolean clientReads = true;
    private long responderBytes;
    private long responderBufferBytes;
    private @Nullable StoredBody storedBody;

    // The responder's pending callbacks.
    private @Nullable Consumer<ByteBuffer> reader;
    private @Nullable Runnable writer;
    private @Nullable Runnable cleanup;

    private boolean inTurn;
    private boolean scheduled;
    private long turnBytes;

    public ResponderStream(ExchangeResources resources, SocketApi socketApi, Exchange exchange) {
        this.socketApi = socketApi;
        this.resources = resources;
        this.exchange = exchange;
        this.responder = Objects.requireNonNull(exchange.facts().responder);
        // The responder must see the headers that an endpoint would receive, including the proxy's changes. So parse
        // the head that was written for the endpoint, instead of using the client's original.
        OutgoingRequest request = exchange.request();
        RequestHead head = resources.outgoingHead();
        int length = request.headLength();
        LocalReply fault = head.parse(request.first().array(), length, new LimitSpec(length, Integer.MAX_VALUE, 1));
        if (fault != null) {
            throw new IllegalStateException(fault.message());
        }
        info = exchange.describe(head);
        infoBytes = 2L * length + (long) HEADER_FOOTPRINT * head.lines.count;
        continueDue = head.expectsContinue;
        endpoint = exchange.search().attempt().endpoint();
        if (head.lines.chunked && !request.unframed()) {
            chunks = new MessageBody();
            chunks.expectChunked(false, false, false);
        }
    }

    private void turn(Runnable task) {
        resources.loop().tick();
        inTurn = true;
        try {
            task.run();
        } catch (Throwable e) {
            if (exchange == null) {
                resources.reportUnexpectedFailure(e);
            } else {
                exchange.extensionFailed(e);
            }
        }
        if (exchange != null) {
            exchange.charge();
            exchange.flushResponse();
        }
        inTurn = false;
        settle();
        resources.loop().memory().enforce();
    }

    /**
     * Schedules the responder's callbacks if reading or writing has become possible. If the request has ended, runs the
     * responder's cleanup instead.
     */
    private void settle() {
        if (inTurn) {
            return;
        }
        if (exchange == null) {
            Runnable last = cleanup;
            cleanup = null;
            if (last != null) {
                resources.runGuarded(last);
            }
        } else if (!scheduled
                && ((reader != null && isReadable()) || (writer != null && clientReads) || turnBytes >= TURN_BYTES)) {
            scheduled = true;
            // Netty polls the sockets before running a scheduled task, so schedule() gives other connections a turn.
            resources.loop().executor().schedule(() -> turn(this::runCallbacks), 0, TimeUnit.NANOSECONDS);
        }
    }

    private boolean isReadable() {
        return unread.isReadable() || requestEnded;
    }

    private void runCallbacks() {
        scheduled = false;
        turnBytes = 0;
        Runnable writing = writer;
        if (exchange != null && writing != null && clientReads) {
            writer = null;
            writing.run();
        }
        Consumer<ByteBuffer> reading = reader;
        if (exchange != null && reading != null && isReadable()) {
            ByteBuf data = unread;
            unread = Unpooled.EMPTY_BUFFER;
            reader = null;
            try {
                reading.accept(data.nioBuffer().asReadOnlyBuffer());
            } finally {
                data.release();
            }
            if (exchange != null) {
                exchange.onEndpointWritable();
            }
        }
    }

    // ---- For the exchange

    @Override
    public void send(OutgoingRequest request) {
        HeadBuffer first = request.first();
        sendBody(
                Unpooled.wrappedBuffer(first.array(), request.headLength(), first.length() - request.headLength()),
                request.done());
        if (endpoint == null) {
            request.drop();
        }
        LoopCall call = new ResponderCall();
        call.execute(() -> {
            if (exchange != null) {
                responder.respond(call);
            }
        });
    }

    @Override
    public void sendBody(ByteBuf received, boolean last) {
        ByteBuf part = chunks == null ? received : decode(chunks, received);
        try {
            if (part.isReadable()) {
                if (unread.capacity() == 0) {
                    unread = TightAllocator.INSTANCE.directBuffer(part.readableBytes());
                }
                unread.writeBytes(part);
            }
        } finally {
            part.release();
        }
        requestEnded = last;
        settle();
    }

    private static ByteBuf decode(MessageBody chunks, ByteBuf encoded) {
        try {
            return Objects.requireNonNullElse(chunks.take(encoded, TightAllocator.INSTANCE), Unpooled.EMPTY_BUFFER);
        } catch (MalformedBodyException e) {
            throw new IllegalStateException("the exchange has forwarded an invalid chunk", e);
        } finally {
            encoded.release();
        }
    }

    @Override
    public void endBody(byte[] trailers) {
        sendBody(Unpooled.EMPTY_BUFFER, true);
    }

    @Override
    public void flush() {}

    @Override
    public boolean isSent() {
        return !unread.isReadable();
    }

    @Override
    public long unsentBytes() {
        return unread.readableBytes();
    }

    @Override
    public long heldBytes() {
        return unread.capacity() + responderBufferBytes;
    }

    @Override
    public long codecBytes() {
        return infoBytes + responderBytes + (storedBody == null ? 0 : storedBody.readerBytes());
    }

    @Override
    public boolean isWritable() {
        return unread.readableBytes() < (resources.loop().memory().isScarce() ? SCARCE_UNREAD_BYTES : MAX_UNREAD_BYTES);
    }

    @Override
    public void setReading(boolean on) {
        clientReads = on;
        settle();
    }

    @Override
    public void release(boolean reusable) {
        abandon();
    }

    @Override
    public void abandon() {
        exchange = null;
        unread.release();
        unread = Unpooled.EMPTY_BUFFER;
        settle();
    }

    /**
     * Returns true if the request cannot be retried on another endpoint. A retry is impossible once the response has
     * begun. It is also impossible when a filter or listener answers the request directly.
     */
    @Override
    public boolean answering() {
        return endpoint == null || headSent;
    }

    /**
     * Reports the connection as reused, so that a slow response is not mistaken for a failure to connect. A responder
     * runs inside the proxy and needs no real connection.
     */
    @Override
    public boolean reused() {
        return true;
    }

    @Override
    public HostSilence hostSilence() {
        return HostSilence.NONE;
    }

    @Override
    public EndpointState endpoint() {
        return Objects.requireNonNull(endpoint, "the responder is not an endpoint of an upstream")
                .state();
    }

    /** The view of this stream that is passed to the responder. */
    private final class ResponderCall implements LoopCall {
        @Override
        public RequestInfo request() {
            return info;
        }

        @Override
        public EventLoop eventLoop() {
            return resources.loop().executor();
        }

        @Override
        public SocketApi socketApi() {
            return socketApi;
        }

        @Override
        public boolean isClosed() {
            return exchange == null;
        }

        @Override
        public void read(Consumer<ByteBuffer> next) {
            checkTurn();
            reader = next;
            if (exchange != null && continueDue && !headSent) {
                continueDue = false;
                resources.responseHead().setContinue();
                exchange.onInterimResponse(resources.responseHead());
            }
        }

        @Override
        public void reply(LocalReply reply) {
            checkTurn();
            Objects.requireNonNull(reply);
            if (exchange != null) {
                if (endpoint != null && !headSent) {
                    exchange.search()
                            .attempt()
                            .responded(reply.status(), exchange.request().endNanos(), info.client());
                }
                exchange.fail(reply);
            }
        }

        @Override
        public void sendHead(EncodedHead encoded) {
            checkTurn();
            check(!headSent, "the response head has already been sent");
            ResponseHead head = resources.responseHead();
            head.set(encoded);
            headSent = true;
            if (exchange != null) {
                exchange.onResponseHead(head, response);
                forward(null);
            }
        }

        @Override
        public ObjectStore store() {
            return resources.context().store();
        }

        @Override
        public boolean mayCompress() {
            ResponsePipeline stages = exchange == null ? null : exchange.facts().stages;
            return stages != null && stages.mayCompress();
        }

        @Override
        public void sendStored(EncodedHead head, StoredBody body) {
            Exchange current = exchange;
            if (current == null) {
                return;
            }
            body.pin(resources.loop());
            storedBody = body;
            onClose(body::unpin);
            byte[] content = current.withCopies(body.copies(), () -> sendHead(head));
            discardRequestBody();
            writeAll(new BodyCursor(content, 0, content.length));
        }

        private void writeAll(BodyCursor cursor) {
            while (isWritable() && cursor.hasNext()) {
                write(cursor.next(resources.loop()));
            }
            if (!isClosed()) {
                runWhenWritable(() -> writeAll(cursor));
            }
        }

        @Override
        public void discardRequestBody() {
            if (takesBody() && !requestEnded) {
                unread.release();
                unread = Unpooled.EMPTY_BUFFER;
                Exchange current = Objects.requireNonNull(exchange);
                current.request().startDiscarding();
                current.onEndpointWritable();
            }
        }

        @Override
        public void write(ByteBuffer data) {
            write(TightAllocator.INSTANCE.directBuffer(data.remaining()).writeBytes(data.duplicate()));
        }

        @Override
        public void write(ByteBuf data) {
            try {
                if (!takesBody()) {
                    return;
                }
                turnBytes += data.readableBytes();
                ByteBuf part = response.take(data, TightAllocator.INSTANCE);
                if (data.isReadable()) {
                    ReferenceCountUtil.release(part);
                    throw new IllegalStateException("the body is longer than its declared length");
                }
                forward(part);
            } catch (MalformedBodyException e) {
                // Cannot happen: only a chunked body can be malformed, and responders do not write chunked encoding.
                throw new IllegalStateException(e);
            } finally {
                data.release();
            }
        }

        @Override
        public boolean mayWriteFile() {
            return exchange != null && response.remaining() > 0 && exchange.fileTarget() != null;
        }

        @Override
        public void writeFile(FileChannel file, long position, int length, IntConsumer done) {
            if (!takesBody()) {
                execute(() -> done.accept(0));
                return;
            }
            // The last byte ends the exchange at once. If it were sent here, a client could close its connection before
            // we have noticed the end, and would be logged as having given up.
            check(length < response.remaining(), "the last byte of the body must be written from a buffer");
            Objects.requireNonNull(Objects.requireNonNull(exchange).fileTarget())
                    .sendFile(
                            file,
                            position,
                            length,
                            sent -> execute(() -> {
                                if (exchange != null) {
                                    response.skip(sent);
                                    exchange.onClientWritable();
                                }
                                done.accept(sent);
                            }));
        }

        @Override
        public void end() {
            if (takesBody()) {
                check(response.awaitsEnd(), "the body is shorter than its declared length");
                forward(response.end(TrailerFields.NONE, TightAllocator.INSTANCE));
            }
        }

        private void forward(@Nullable ByteBuf part) {
            if (part != null) {
                Objects.requireNonNull(exchange).onResponseBody(part, response.done());
            }
            if (exchange != null && response.done()) {
                exchange.onResponseEnd(ResponderStream.this, false, TrailerFields.NONE);
            }
        }

        @Override
        public boolean isWritable() {
            checkTurn();
            return exchange != null && clientReads && turnBytes < TURN_BYTES;
        }

        @Override
        public void runWhenWritable(Runnable task) {
            checkTurn();
            writer = task;
        }

        @Override
        public void holdMemory(long bytes) {
            checkTurn();
            responderBytes = Math.max(0, bytes);
        }

        @Override
        public void holdBuffers(long bytes) {
            checkTurn();
            responderBufferBytes = Math.max(0, bytes);
        }

        @Override
        public void onClose(Runnable task) {
            checkTurn();
            Runnable earlier = cleanup;
            cleanup = earlier == null
                    ? task
                    : () -> {
                        resources.runGuarded(earlier);
                        task.run();
                    };
        }

        @Override
        public void execute(Runnable task) {
            resources.loop().executor().execute(() -> turn(task));
        }

        private boolean takesBody() {
            checkTurn();
            check(headSent, "the response head must be sent first");
            return exchange != null;
        }

        private void checkTurn() {
            check(
                    resources.loop().executor().inEventLoop() && (inTurn || exchange == null),
                    "use Call.execute outside the call's callbacks");
        }

        private static void check(boolean holds, String fault) {
            if (!holds) {
                throw new IllegalStateException(fault);
            }
        }
    }
}
