package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.OutgoingRequest;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import io.scrimplb.proxy.transport.socket.TcpKeepAlive;
import io.scrimplb.proxy.upstream.ConnectionPools;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/2 connection to an endpoint, shared by the requests of one event loop. The first request is sent as soon as
 * the connection is established. Further requests wait for the endpoint's SETTINGS frame, which says how many
 * concurrent streams are allowed.
 *
 * <p>The connection closes when its idle timeout expires, or when the endpoint is removed, sends GOAWAY or is found to
 * be dead.
 *
 * <p>Detecting a dead endpoint is left to TCP. PING frames are unsuitable, because a gRPC server may react to them by
 * closing the connection, and a busy server answers them late.
 */
final class H2EndpointConnection extends H2Connection<H2EndpointStream> {
    /**
     * Maximum number of concurrent streams, even if the endpoint allows more. Further exchanges use another connection.
     */
    static final int MAX_STREAMS = 100;

    /**
     * A connection gets no new requests after 100 stream resets, or the server might suspect a Rapid Reset attack. Even
     * if all 100 open streams are then reset too, we stay within Netty's limit of 200.
     */
    private static final int MAX_RESETS = 100;

    /**
     * The connection's flow-control window has room for all stream windows together, so stalled streams cannot block
     * the others. It is doubled because we send a WINDOW_UPDATE only after half has been used.
     */
    private static final int CONNECTION_WINDOW_BYTES = 2 * MAX_STREAMS * WindowEstimator.MAX_BYTES;

    /**
     * Once this stream ID has been used, the connection opens no more streams. IDs cannot be reused, and this one is
     * just below the maximum (RFC 9113, 5.1.1).
     */
    private static final int LAST_STREAM = Integer.MAX_VALUE - 2;

    private static final Logger log = LoggerFactory.getLogger(H2EndpointConnection.class);

    private final H2ConnectionPool pool;
    private final Endpoint endpoint;
    private final Duration timeout;
    private final boolean secure;
    private final boolean single;
    private final WaitingExchange.Queue waiting;
    private boolean settingsReceived;
    private boolean closing;
    private int lastServed = Integer.MAX_VALUE;
    private long beganNanos;
    private long usedNanos;
    private int resets;

    /**
     * True from when we send a request until the endpoint sends anything back. {@link #askedNanos} records when the
     * silence began.
     */
    private boolean silent;

    private long askedNanos;

    /**
     * Creates a connection.
     *
     * @param timeout how long to wait for SETTINGS or a reply before we stop assigning requests to this connection
     * @param secure whether the connection uses TLS
     * @param single whether to serve only one request, as the PROXY protocol requires
     * @param elsewhere moves a waiting request to another connection
     */
    H2EndpointConnection(
            H2Resources h2,
            H2ConnectionPool pool,
            Endpoint endpoint,
            Duration timeout,
            boolean secure,
            boolean single,
            Consumer<WaitingExchange> elsewhere) {
        super(h2);
        this.pool = pool;
        this.endpoint = endpoint;
        this.timeout = timeout;
        this.waiting = new WaitingExchange.Queue(elsewhere);
        this.secure = secure;
        this.single = single;
        this.usedNanos = h2.loop().now();
    }

    // ---- Methods for exchanges

    /** Whether another exchange can use the connection, now or once it is ready. */
    boolean hasRoom() {
        // Take no new streams if the endpoint has been silent for too long after a request, because the connection may
        // be dead. Existing streams continue, in case the endpoint is just busy.
        if (closing || isOutdated() || (silent && h2().loop().now() - askedNanos > timeout.toNanos())) {
            return false;
        }
        // Use an estimate of the endpoint's stream limit until its SETTINGS frame arrives. Excess requests can then go
        // straight to another connection.
        return settingsReceived
                ? takesStream()
                : waiting.count() + (served() ? 1 : 0) < pool.expectedStreams(endpoint.state());
    }

    private boolean isOutdated() {
        return settingsReceived && endpoint.state().health().outdates(beganNanos);
    }

    /**
     * Returns the maximum number of concurrent streams, which is at least 1. Meaningful only once the connection is
     * ready.
     */
    int maxStreams() {
        return Math.max(1, Math.min(MAX_STREAMS, codec().connection().local().maxActiveStreams()));
    }

    /**
     * Returns whether the connection accepts a new stream. The socket must be writable. Otherwise HEADERS frames would
     * pile up, because flow control does not limit them.
     */
    boolean takesStream() {
        return mayOpen() && context().channel().isWritable();
    }

    /** Whether a stream can be opened now. */
    private boolean mayOpen() {
        if (closing || !isOpen()) {
            return false;
        }
        Http2Connection.Endpoint<?> own = codec().connection().local();
        return own.canOpenStream() && own.numActiveStreams() < MAX_STREAMS && own.lastStreamCreated() < LAST_STREAM;
    }

    /** Returns whether the endpoint's SETTINGS have arrived, so that its stream limit is known. */
    boolean isReady() {
        return settingsReceived;
    }

    /** Creates a stream for an exchange. The connection must be ready and have room. */
    H2EndpointStream serve(Exchange exchange) {
        return new H2EndpointStream(this, exchange, served());
    }

    /** Returns whether any stream has been opened on this connection. */
    boolean served() {
        return isStarted() && codec().connection().local().lastStreamCreated() > 0;
    }

    /** Lets an exchange wait until the connection is ready. */
    void await(WaitingExchange exchange) {
        waiting.add(exchange);
    }

    /** Fails all waiting exchanges because the connection could not be established or does not support HTTP/2. */
    void connectFailed(Throwable cause) {
        closing = true;
        pool.remove(this);
        waiting.failAll(cause);
    }

    /** Opens a stream and sends the head of its request. Returns null if no stream can be opened. */
    @Nullable
    Http2Stream open(OutgoingRequest request, H2EndpointStream by) {
        if (!mayOpen()) {
            return null;
        }
        H2Codec codec = codec();
        usedNanos = h2().loop().now();
        if (!silent) {
            silent = true;
            askedNanos = usedNanos;
        }
        codec.guard().forwarded();
        int id = codec.connection().local().incrementAndGetNextStreamId();
        EncodedFields head = h2().requestEncoder().head(request, secure);
        boolean ends =
                request.done() && request.first().length() == request.headLength() && request.trailers().length == 0;
        ChannelHandlerContext context = context();
        codec.encoder().writeHeaders(context, id, head, 0, ends, context.newPromise());
        Http2Stream created = codec.connection().stream(id);
        if (created != null) {
            streams().put(created, by);
            closing |= single;
        }
        return created;
    }

    /**
     * Reports that a stream could not be opened. The report is deferred to a later task, because the stream's exchange
     * is still in the middle of calling {@code send}.
     */
    void loseLater(H2EndpointStream stream) {
        h2().loop().executor().execute(() -> stream.lost(true));
    }

    // ---- Channel events

    @Override
    public void channelActive(ChannelHandlerContext context) throws Http2Exception {
        long now = h2().loop().tick();
        TcpKeepAlive.USUAL.enable(context.channel());
        beganNanos = now;
        usedNanos = now;
        H2Codec created = start(false);
        created.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onGoAwayReceived(int lastStreamId, long errorCode, ByteBuf debugData) {
                closing = true;
                lastServed = lastStreamId;
                pool.remove(H2EndpointConnection.this);
            }
        });
        created.output().reserve(Preface.BYTES.length).writeBytes(Preface.BYTES);
        created.open(
                new Http2Settings()
                        .pushEnabled(false)
                        .initialWindowSize(StreamInput.ENDPOINT_WINDOW_BYTES)
                        .maxHeaderListSize(snapshot().limits().headerBytes()),
                CONNECTION_WINDOW_BYTES);
        // A new stream window size normally takes effect when the peer acknowledges our SETTINGS frame. We can apply it
        // at once, because no stream is open yet, so the endpoint will read the frame before any request.
        created.receiving().initialWindowSize(StreamInput.ENDPOINT_WINDOW_BYTES);
        if (!waiting.beginFirst(this) && single) {
            end(Http2Error.NO_ERROR);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        h2().loop().tick();
        silent = false;
        ByteBuf in = (ByteBuf) message;
        try {
            if (isOpen()) {
                codec().read(in);
            }
        } finally {
            in.release();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        h2().loop().tick();
        shut();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == Dialer.Event.GOING_AWAY && settingsReceived) {
            closing = true;
            pool.remove(this);
        }
    }

    // ---- Incoming frames

    @Override
    void onHeaders(int streamId, FieldSection fields, boolean endsStream) {
        H2EndpointStream stream = streams().of(streamId);
        if (stream != null) {
            stream.onFields(fields, endsStream);
        }
    }

    @Override
    void resetByPeer(@Nullable H2EndpointStream stream, long errorCode) {
        if (stream != null) {
            stream.reset(errorCode);
        }
    }

    @Override
    void onSettings() {
        if (!settingsReceived) {
            settingsReceived = true;
            waiting.beginAll(this);
        }
    }

    @Override
    void streamClosed() {
        usedNanos = h2().loop().now();
    }

    /**
     * Returns whether the endpoint's GOAWAY frame has declared the stream unprocessed, which makes its request safe to
     * retry (RFC 9113, 6.8).
     */
    boolean refuses(@Nullable Http2Stream stream) {
        return stream != null && stream.id() > lastServed;
    }

    // ---- Methods for streams

    /** Does nothing. The traffic statistics already counted the request's bytes when they were read from the client. */
    @Override
    public void sent(int bytes) {}

    /**
     * Returns this connection's heap usage, or 0 while streams are open. Reporting 0 makes the proxy free memory by
     * aborting individual requests instead of this shared connection.
     */
    @Override
    public long heapBytes() {
        return isBusy() ? 0 : super.heapBytes();
    }

    @Override
    public long heldBytes() {
        return isBusy() ? 0 : bufferBytes();
    }

    @Override
    public boolean isBusy() {
        return codec().connection().numActiveStreams() > 0;
    }

    /** Returns the buffer memory that does not belong to a particular stream. */
    long bufferBytes() {
        Channel channel = context().channel();
        return LingeringClose.pendingBytes(channel) + HeldInput.of(channel) + codec().heldBytes();
    }

    /** Divides an amount of connection memory evenly among the open streams. */
    long perStream(long bytes) {
        return bytes / Math.max(1, codec().connection().numActiveStreams());
    }

    @Override
    public void evict() {
        h2().loop().removeFromSweep(this);
        LingeringClose.reset(context().channel());
    }

    /** Sends RST_STREAM. */
    void reset(Http2Stream stream, Http2Error code) {
        closing |= ++resets >= MAX_RESETS;
        codec().reset(stream, code);
    }

    EndpointState endpoint() {
        return endpoint.state();
    }

    // ---- Closing

    /**
     * Called when the proxy has finished sending a request. Does nothing, because the stream must stay open for the
     * response.
     */
    @Override
    public void localEnded(Http2Stream stream) {}

    @Override
    public void onConnectionError(Http2Exception fault, boolean expected) {
        if (expected) {
            log.debug(
                    "closing the connection to {}: {}{}",
                    context().channel().remoteAddress(),
                    settingsReceived ? "" : "it does not speak HTTP/2, ",
                    fault.getMessage());
        } else {
            h2().exchanges().reportUnexpectedFailure(fault);
        }
        end(fault.error());
    }

    /** Ends every stream and fails the exchanges that wait. */
    private void shut() {
        closing = true;
        h2().loop().removeFromSweep(this);
        if (isStarted()) {
            codec().close();
        }
        connectFailed(new IOException("the endpoint closed the connection before it was ready"));
    }

    /** Sends GOAWAY and closes. */
    private void end(Http2Error code) {
        H2Codec codec = codec();
        if (!codec.closed()) {
            codec.goAway(0, code);
            codec.output().flush();
        }
        shut();
        context().close();
    }

    @Override
    public void sweep(long nowNanos) {
        if (!isOpen()) {
            return;
        }
        if (!settingsReceived && nowNanos - beganNanos > timeout.toNanos()) {
            // Fail only the exchanges that are still waiting for the connection. An exchange that already has a stream
            // is covered by its own timeout.
            connectFailed(new ConnectTimeoutException("no HTTP/2 SETTINGS from " + endpoint + " in time"));
        }
        streams().forEach(H2EndpointStream::sweepWindow);
        H2Codec codec = codec();
        if (codec.connection().numActiveStreams() == 0) {
            boolean unwanted =
                    endpoint.state().retired() || h2().exchanges().context().draining();
            if (closing || unwanted || isOutdated() || nowNanos - usedNanos > ConnectionPools.MAX_IDLE_NANOS) {
                end(Http2Error.NO_ERROR);
            }
        }
    }

    /**
     * Does nothing. The periodic {@link #sweep} notices by itself that the proxy is draining, and closes the connection
     * once its streams have ended.
     */
    @Override
    public void drain() {}
}
