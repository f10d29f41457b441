package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.exchange.PauseAllowance;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.HeldInput;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.workaround.GitPushDetector;
import io.scrimplb.proxy.workaround.GoAwayTiming;
import java.net.InetAddress;
import java.util.Objects;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's HTTP/2 connection. Each request is a stream. The connection ends when it was idle for too long, when its listener
 * is closed, or when the client breaks a rule of the protocol.
 */
public final class H2ClientConnection extends H2Connection<H2ClientStream>
        implements MultiplexedStream.Connection, FairReads.Reader {
    private static final Logger log = LoggerFactory.getLogger(H2ClientConnection.class);

    private final ListenerHandle listener;
    private final @Nullable TlsSession tls;
    private final Preface preface;
    private final Cancellations cancellations;
    private final ConnectionDeadlines deadlines = new ConnectionDeadlines();
    private final GracefulShutdown shutdown = new GracefulShutdown();
    private final GoAwayTiming timing = new GoAwayTiming();
    private @Nullable ClientPeer peer;

    /**
     * How long the client may pause a download. We keep this after the stream closes, because the last bytes may still
     * be in our send buffer.
     */
    private @Nullable PauseAllowance pause;

    private boolean settingsReceived;

    /**
     * Whether to delay the first input by one loop iteration, to detect an early TCP reset. This avoids wasting work on
     * attackers who send plaintext requests and disconnect at once.
     */
    private boolean mayBeReset;

    /** Identifies the client for fair scheduling and memory limits; see {@link ClientAddresses#clientKey}. */
    private long client;

    /** Input that waits for its turn in {@link FairReads}. */
    private @Nullable ByteBuf deferred;

    /**
     * Number of streams that the client has opened. It cannot be derived from the stream IDs, because a client may skip
     * IDs.
     */
    private long begunStreams;

    /** Body bytes buffered in this connection's streams. */
    private long waitingBytes;

    /**
     * A count of body bytes that this connection has finished handling. It is used to detect stalls, so only changes in
     * the value matter.
     */
    private long releasedBytes;

    /** The number of request body bytes buffered in this connection's streams. */
    private long heldInputBytes;

    /** The memory that this connection's streams have borrowed for their windows. */
    private long borrowedBytes;

    private H2ClientConnection(H2Resources h2, ListenerHandle listener, @Nullable TlsSession tls, Preface preface) {
        super(h2);
        this.listener = listener;
        this.tls = tls;
        this.preface = preface;
        this.cancellations = new Cancellations(h2);
        this.mayBeReset = tls == null;
    }

    /** A TLS connection on which the client chose HTTP/2 by ALPN (RFC 9113, 3.2). */
    public static H2ClientConnection agreed(H2Resources h2, ListenerHandle listener, TlsSession tls) {
        return new H2ClientConnection(h2, listener, tls, new Preface(0));
    }

    /**
     * Creates a plaintext connection for a client that uses HTTP/2 from the start (RFC 9113, 3.3). The HTTP/1.1
     * parser has already consumed the first two lines of the HTTP/2 preface.
     */
    public static H2ClientConnection priorKnowledge(H2Resources h2, ListenerHandle listener) {
        return new H2ClientConnection(h2, listener, null, new Preface(Preface.HEAD_BYTES));
    }

    // ---- Channel events

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Http2Exception {
        super.handlerAdded(context);
        if (context.channel().isActive()) {
            begin();
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) throws Http2Exception {
        if (!isStarted()) {
            begin();
        }
        context.fireChannelActive();
    }

    private void begin() throws Http2Exception {
        deadlines.begin(h2().loop().tick());
        client = ClientAddresses.clientKey(context().channel());
        start(true).open(H2Limits.settings(snapshot().limits()), H2Limits.CONNECTION_WINDOW_BYTES);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        deadlines.read(h2().loop().tick());
        ByteBuf in = (ByteBuf) message;
        try {
            listener.counters().received(h2().loop().index(), in.readableBytes());
            if (!isOpen() || !readPreface(in)) {
                return;
            }
            if (mayBeReset || deferred != null || h2().reads().mustWait(client)) {
                mayBeReset = false;
                defer(in);
            } else {
                codec().read(in);
            }
        } finally {
            in.release();
        }
    }

    private void defer(ByteBuf in) {
        if (deferred == null) {
            deferred = TightAllocator.INSTANCE.directBuffer(in.readableBytes());
            h2().reads().add(client, this);
        }
        deferred.writeBytes(in);
        updateReading(context().channel());
    }

    @Override
    public void readDeferred() {
        ByteBuf in = Objects.requireNonNull(deferred);
        deferred = null;
        try {
            deadlines.read(h2().loop().tick());
            // Check the channel itself, because Netty notifies the pipeline of a close only in a later task.
            if (isOpen() && context().channel().isActive()) {
                codec().read(in);
                channelReadComplete(context());
            }
        } catch (RuntimeException | Error e) {
            // Our caller is a loop over many connections, not Netty's pipeline. Pass the exception to our handler
            // ourselves, so that it does not abort that loop.
            exceptionCaught(context(), e);
        } finally {
            in.release();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (deferred != null) {
            h2().reads().remove(client, this);
            deferred.release();
            deferred = null;
        }
    }

    /** Returns whether the preface is complete, so that frames follow. */
    private boolean readPreface(ByteBuf in) {
        if (!preface.read(in)) {
            onConnectionError(
                    Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, "invalid connection preface"), true);
        }
        return preface.isComplete() && isOpen();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        super.channelReadComplete(context);
        if (isOpen()) {
            if (settingsReceived) {
                deadlines.readCompleted(codec(), h2().loop().now());
            }
            updateReading(context.channel());
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        super.channelWritabilityChanged(context);
        if (isOpen() && context.channel().isWritable()) {
            updateReading(context.channel());
        }
    }

    private void updateReading(Channel channel) {
        boolean read = channel.bytesBeforeWritable() <= H2Limits.MAX_UNSENT_BYTES && !inputFull();
        if (channel.config().isAutoRead() != read) {
            if (read) {
                deadlines.resumed(h2().loop().now());
            }
            channel.config().setAutoRead(read);
        }
    }

    /**
     * Returns whether to pause reading because too much of this client's input is waiting to be processed. Unsent
     * responses are no reason to pause, since they may be waiting for a WINDOW_UPDATE from the client.
     */
    private boolean inputFull() {
        return deferred != null || (heldInputBytes > H2Limits.FAIR_BYTES + borrowedBytes && h2().full());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        h2().loop().tick();
        h2().loop().removeFromSweep(this);
        if (isStarted()) {
            codec().close();
        }
        context.fireChannelInactive();
    }

    // ---- Incoming frames

    @Override
    void onHeaders(int streamId, FieldSection fields, boolean endsStream) throws Http2Exception {
        Http2Stream stream = codec().connection().stream(streamId);
        H2ClientStream known = streams().of(stream);
        if (known != null) {
            h2().loop().memory().charge(fields.length);
            known.onTrailers(fields);
        } else if (cancellations.isFlood(peer())) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too many streams were abandoned");
        } else if (codec().connection().remote().numActiveStreams() > H2Limits.MAX_STREAMS) {
            // The client has opened too many streams, perhaps before receiving our SETTINGS. Refuse this stream
            // ourselves, because Netty might close the whole connection.
            codec().guard().countUseless(1, h2().loop().now());
            codec().reset(stream, Http2Error.REFUSED_STREAM);
        } else if (codec().connection().remote().numActiveStreams() > H2Limits.THROTTLED_STREAMS
                && h2().loop().memory().isThrottled(client)) {
            // This client is being throttled to save memory, so refuse the stream. The refusal does not count as abuse,
            // because the client has not exceeded our advertised stream limit.
            codec().reset(stream, Http2Error.REFUSED_STREAM);
        } else if (streamId == 1 && secure() && GitPushDetector.needsHttp1(fields::firstValue)) {
            codec().reset(stream, Http2Error.HTTP_1_1_REQUIRED);
        } else {
            h2().loop().memory().charge(Footprint.STREAM);
            h2().reads().streamBegun();
            begunStreams++;
            H2ClientStream begun = new H2ClientStream(this, stream);
            streams().put(stream, begun);
            begun.request(fields, endsStream);
        }
    }

    @Override
    void resetByPeer(@Nullable H2ClientStream stream, long errorCode) {
        if (stream != null) {
            // A browser sends control frames for each request, also for one that it cancels.
            codec().guard().forwarded();
            stream.resetByClient();
        }
    }

    @Override
    void onSettings() {
        settingsReceived = true;
    }

    /**
     * Disables Netty's limit on concurrent streams, because this class enforces the limit itself. Netty has just
     * enabled its limit in response to the SETTINGS acknowledgement.
     */
    @Override
    void settingsAcknowledged() {
        codec().connection().remote().maxActiveStreams(Integer.MAX_VALUE);
    }

    @Override
    void pingAcknowledged() {
        shutdown.complete(codec(), true, h2().loop().now());
    }

    @Override
    void streamClosed() {
        deadlines.restartIdleTimeout(h2().loop().now());
    }

    // ---- Methods for streams

    @Override
    public void sent(int bytes) {
        listener.counters().sent(h2().loop().index(), bytes);
    }

    @Override
    void hold(int bytes) {
        waitingBytes += bytes;
        releasedBytes -= Math.min(0, bytes);
        super.hold(bytes);
    }

    /**
     * Adds a closing stream's byte count to the connection's total. Stall detection watches the sum over all streams,
     * so that sum must not fall when a stream goes away.
     *
     * @param forwardedBytes the bytes that the stream has forwarded to its endpoint
     * @param droppedBytes the discarded bytes, which do not count as progress
     */
    void keepProgress(long forwardedBytes, long droppedBytes) {
        releasedBytes += forwardedBytes - droppedBytes;
    }

    @Override
    void holdInput(int bytes) {
        heldInputBytes += bytes;
        hold(bytes);
        if (isOpen()) {
            updateReading(context().channel());
        }
    }

    /** Changes the connection's window by twice the amount, because it is only refilled when half of it is consumed. */
    @Override
    void borrowed(int bytes) throws Http2Exception {
        borrowedBytes += bytes;
        codec().receiving().incrementWindowSize(codec().connection().connectionStream(), 2 * bytes);
    }

    long clientKey() {
        return client;
    }

    @Override
    public void answered() {
        cancellations.answered();
        if (drains() && timing.precedesResponse(codec().connection().numActiveStreams())) {
            beginShutdown();
        }
    }

    @Override
    public Cancellations cancellations() {
        return cancellations;
    }

    GoAwayTiming timing() {
        return timing;
    }

    @Override
    public ListenerHandle listener() {
        return listener;
    }

    boolean secure() {
        return tls != null;
    }

    @Override
    public ClientPeer peer() {
        ClientPeer known = peer;
        if (known == null) {
            known = ClientPeer.of(context().channel(), tls);
            peer = known;
        }
        return known;
    }

    // ---- Closing

    @Override
    public void localEnded(Http2Stream stream) {
        H2ClientStream ended = streams().of(stream);
        if (ended != null) {
            ended.localEnded();
        }
    }

    @Override
    public void onConnectionError(Http2Exception fault, boolean expected) {
        if (expected) {
            log.debug("closing the connection of {}: {}", peer().inet(), fault.getMessage());
        } else {
            h2().exchanges().reportUnexpectedFailure(fault);
        }
        end(fault.error(), true);
    }

    /** Sends GOAWAY and any pending output, then closes the connection. */
    private void end(Http2Error code, boolean linger) {
        H2Codec codec = codec();
        if (codec.closed()) {
            return;
        }
        Channel channel = context().channel();
        codec.goAway(codec.connection().remote().lastStreamCreated(), code);
        codec.output().flush();
        codec.close();
        h2().loop().removeFromSweep(this);
        if (context().isRemoved()) {
            return;
        }
        context().pipeline().remove(this);
        LongPredicate mayPause = pause != null && code == Http2Error.NO_ERROR ? pause::permits : null;
        LingeringClose.start(
                h2().loop(), channel, linger, snapshot().deadlines().clientIdle(), mayPause);
    }

    @Override
    public long heldBytes() {
        Channel channel = context().channel();
        return waitingBytes
                + (deferred == null ? 0 : deferred.capacity())
                + streams().sum(H2ClientStream::extraBytes)
                + codec().heldBytes()
                + HeldInput.of(channel)
                + LingeringClose.pendingBytes(channel);
    }

    @Override
    public long stalledBytes() {
        return Footprint.ofStalledOutput(context().channel()) + streams().sum(H2ClientStream::stalledBytes);
    }

    @Override
    public long progressMark() {
        // If this number stops changing, the connection looks stalled. Count the transferred bytes too, because a
        // steady download can keep the send buffer at a constant size.
        return releasedBytes
                + begunStreams
                + streams().sum(H2ClientStream::forwardedBytes)
                - LingeringClose.pendingBytes(context().channel());
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        streams().forEach(stream -> stream.endForwarded(banned));
    }

    @Override
    public Channel clientChannel() {
        return context().channel();
    }

    @Override
    public long heapBytes() {
        return super.heapBytes() + streams().sum(H2ClientStream::heapBytes);
    }

    @Override
    public boolean isBusy() {
        return hasRequests() || !SendBuffer.isSent(context().channel());
    }

    private boolean hasRequests() {
        return deferred != null || codec().connection().numActiveStreams() > 0;
    }

    @Override
    public void evict() {
        if (!isBusy()) {
            end(Http2Error.NO_ERROR, false);
            return;
        }
        h2().loop().removeFromSweep(this);
        streams().forEach(H2ClientStream::evict);
        codec().output().flush();
        LingeringClose.reset(context().channel());
        codec().close();
    }

    /** Starts a graceful shutdown, which lets requests in progress finish. */
    @Override
    public void beginShutdown() {
        if (isOpen() && !shutdown.hasBegun()) {
            shutdown.begin(codec(), context(), h2().loop().now());
        }
    }

    /** Returns whether the connection must drain but has not sent GOAWAY yet. */
    private boolean drains() {
        return h2().exchanges().context().drains(listener) && isOpen() && !shutdown.hasBegun();
    }

    @Override
    public void drain() {
        if (!drains()) {
            return;
        }
        long now = h2().loop().now();
        boolean used = codec().connection().remote().lastStreamCreated() > 0;
        long idleNanos = used && hasRequests() ? 0 : deadlines.idleNanos(now);
        if (timing.isOverdue(h2().exchanges().context(), used, idleNanos, now)) {
            beginShutdown();
            if (!hasRequests() && !settingsReceived) {
                end(Http2Error.NO_ERROR, false);
            }
        }
    }

    void allowPause(PauseAllowance allowance) {
        pause = allowance;
    }

    private boolean isUnreadForTooLong(long nowNanos, Snapshot.Deadlines allowed) {
        long unreadNanos = deadlines.unreadNanos(context().channel(), nowNanos);
        if (unreadNanos <= allowed.clientIdle()) {
            return false;
        }
        // A client may get extra time to read, for example for a paused video. Deny this to a client that keeps sending
        // us data without reading our replies.
        if (!deadlines.isSilent(nowNanos, allowed)) {
            return true;
        }
        return streams().sum(stream -> stream.mayStayPaused(unreadNanos) ? 1 : 0) == 0
                && (pause == null || !pause.permits(unreadNanos));
    }

    @Override
    public void sweep(long nowNanos) {
        // If the listener closed while this connection was being accepted, we may have missed the signal to drain.
        // Check again now.
        drain();
        if (!isOpen()) {
            return;
        }
        // Reconsider whether to read, because other connections may have freed memory.
        updateReading(context().channel());
        Snapshot.Deadlines allowed = snapshot().deadlines();
        streams().forEach(stream -> stream.sweep(nowNanos));
        if (!isOpen()) {
            return;
        }
        if (isUnreadForTooLong(nowNanos, allowed)) {
            LingeringClose.reset(context().channel());
            return;
        }
        H2Codec codec = codec();
        shutdown.complete(codec, false, nowNanos);
        boolean active = hasRequests();
        boolean idle = !active && deadlines.idle(nowNanos, allowed);
        if (idle
                || (!inputFull() && deadlines.slow(codec, settingsReceived, nowNanos, allowed))
                || (shutdown.isComplete() && !active)) {
            end(Http2Error.NO_ERROR, !idle);
        }
    }
}
