package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http3.DefaultHttp3GoAwayFrame;
import io.netty.handler.codec.http3.DefaultHttp3SettingsFrame;
import io.netty.handler.codec.http3.DefaultHttp3UnknownFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ControlStreamFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3ServerConnectionHandler;
import io.netty.handler.codec.http3.Http3Settings;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicPathEvent;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamType;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.h2.Cancellations;
import io.scrimplb.proxy.h2.H2Limits;
import io.scrimplb.proxy.h2.H2Resources;
import io.scrimplb.proxy.h2.MultiplexedStream;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.tls.QuicContexts;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import io.scrimplb.proxy.workaround.GoAwayTiming;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's QUIC connection, including its handshake. Each request is a stream. Runs on the socket's event loop.
 *
 * <p>A client that changes its address or port has to reconnect. This ensures that access rules, bans and limits apply
 * to the new address.
 */
final class H3ClientConnection extends SweepableHandler
        implements MultiplexedStream.Connection, NativeMemoryGuard.Suspect {
    /**
     * The maximum number of unidirectional streams over a connection's lifetime. A limit is needed because Netty keeps
     * every such stream in memory. A normal client opens three.
     */
    static final int MAX_UNIDIRECTIONAL_STREAMS = 16;

    /**
     * The maximum number of network paths (client address and port) that quiche tracks per connection. Packets from
     * further paths are ignored.
     */
    static final int MAX_PATHS = 4;

    /**
     * Maximum number of bytes that a client may send during the handshake, including retransmissions. See {@link
     * NativeMemoryGuard} for their memory cost.
     */
    static final int MAX_HANDSHAKE_BYTES = 24 * 1024;

    /** Memory still used by each finished stream, because the quiche library keeps the stream's ID. */
    private static final int ENDED_STREAM_BYTES = 16;

    /**
     * The hard limit on a request head, as a multiple of the configured limit. Exceeding only the configured limit
     * results in status 431. Exceeding the hard limit closes the connection.
     */
    private static final int HEAD_FACTOR = 2;

    /** Overhead that QPACK counts per field, in addition to its name and value (RFC 9114, 4.2.2). */
    private static final int FIELD_BYTES = 32;

    /**
     * Interval between keep-alive frames while a request is in progress. Without these frames, a client or NAT could
     * drop the connection as idle during a slow request. Browsers do so after 30 s.
     */
    private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Idle timeout that applies while there is no memory for new connections. */
    private static final long LOW_MEMORY_IDLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * A frame type that clients ignore (RFC 9114, 7.2.8). It is used as a keep-alive because Netty does not expose
     * PING.
     */
    private static final long RESERVED_FRAME = 0x40;

    /**
     * The highest possible request stream ID. A GOAWAY with this ID announces a shutdown without rejecting requests
     * that are in transit (RFC 9114, 5.2).
     */
    private static final long ALL_STREAMS = (1L << 62) - 4;

    private static final int STREAM_ID_STEP = 4;
    private static final Logger log = LoggerFactory.getLogger(H3ClientConnection.class);

    /** Discards messages and errors at the end of a pipeline. Otherwise a client could make Netty log warnings. */
    static final ChannelHandler LAST = new Discarding();

    private final Http3Port port;
    private final H2Resources resources;
    private final Loop loop;
    private final QuicChannel channel;
    private final ClientPeer peer;
    private final ProvedAddresses addresses;
    private final Runnable proved;
    private final QuicProgress progress;
    private final Cancellations cancellations;
    private final GoAwayTiming timing = new GoAwayTiming();
    private final List<H3ClientStream> streams = new ArrayList<>();

    private boolean established;
    private boolean closed;
    private int unidirectional;
    private long handshakeInputBytes;

    /**
     * The start of the current idle period. It is reset when the handshake completes, a stream ends, or shutdown
     * begins.
     */
    private long idleSinceNanos;

    private long nextStreamId;

    /** Total bytes transferred by streams that have closed. */
    private long movedBytes;

    private long updatedNanos;

    /** Whether the client has changed its address or port during a request. */
    private boolean interrupted;

    private long interruptedNanos;
    private boolean goingAway;
    private long goAwayNanos;
    private long firstRefusedId = ALL_STREAMS;

    /** @param proved called when the handshake ends, whether or not it succeeded */
    H3ClientConnection(
            Http3Port port, H2Resources resources, QuicChannel channel, ProvedAddresses addresses, Runnable proved) {
        this.port = port;
        this.resources = resources;
        this.loop = resources.loop();
        this.channel = channel;
        this.peer = ClientPeer.of(channel, new TlsSession("TLSv1.3", QuicContexts.HTTP_3, null));
        this.addresses = addresses;
        this.proved = proved;
        this.cancellations = new Cancellations(resources);
        this.progress = new QuicProgress(loop.now());
        this.idleSinceNanos = loop.now();
    }

    /** Returns the connections of all ports on the calling event loop. */
    static List<H3ClientConnection> allOn(Loop loop) {
        List<H3ClientConnection> all = new ArrayList<>();
        loop.forEachSweepable(sweepable -> {
            if (sweepable instanceof H3ClientConnection connection) {
                all.add(connection);
            }
        });
        return all;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        loop.memory().charge(heapBytes());
        loop.addToSweep(this);
        channel.closeFuture().addListener(done -> ended(HandshakeResult.ABORTED));
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (closed) {
            return;
        }
        established = true;
        proved.run();
        addresses.add(peer.inet());
        idleSinceNanos = loop.now();
        listener().counters().countHandshake(loop.index(), HandshakeResult.OK);

        if (context().bans().contains(peer.inet()) || !port.admission().admit(channel, peer.inet(), loop)) {
            closeSoon(Http3ErrorCode.H3_REQUEST_REJECTED);
            return;
        }
        LimitSpec limits = context().snapshot().limits();
        long headBytes = (long) HEAD_FACTOR * limits.headerBytes() + (long) FIELD_BYTES * limits.headerCount();
        var settings = new DefaultHttp3SettingsFrame(new Http3Settings().maxFieldSectionSize(headBytes));
        // The codec opens a control stream as soon as it is added, which fails if the client does not allow one. The
        // failure handler must already be in the pipeline by then.
        ctx.pipeline()
                .addLast(new Failures())
                .addAfter(
                        ctx.name(), null, new Http3ServerConnectionHandler(new Requests(), LAST, null, settings, true));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        QuicStreamChannel stream = (QuicStreamChannel) message;
        if (stream.type() == QuicStreamType.UNIDIRECTIONAL) {
            stream.pipeline().addFirst(new UnidirectionalInput());
            if (++unidirectional > MAX_UNIDIRECTIONAL_STREAMS) {
                closeSoon(Http3ErrorCode.H3_EXCESSIVE_LOAD);
            }
        }
        // Netty starts reading a stream once it is passed down the pipeline. Avoid that if the connection has closed.
        if (closed) {
            // The stream has no handler, so Netty would log a warning if it later found that the client had reset it.
            QuicInternals.forget(stream);
        } else {
            loop.memory().charge(Footprint.QUIC_STREAM);
            ctx.fireChannelRead(stream);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof QuicPathEvent.Validated path) {
            addresses.add(path.remote().getAddress());
        } else if (event instanceof QuicPathEvent.New path) {
            addresses.allowChallenge(path.remote().getAddress());
            if (isBusy() && !interrupted) {
                interrupted = true;
                interruptedNanos = loop.now();
            }
            beginShutdown();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        log.debug("the QUIC connection from {} failed: {}", peer.inet(), cause.toString());
        if (!established) {
            ended(cause instanceof SSLException ? HandshakeResult.REFUSED : HandshakeResult.MALFORMED);
            closeSoon(Http3ErrorCode.H3_GENERAL_PROTOCOL_ERROR);
        } else if (cause instanceof RuntimeException || cause instanceof Error) {
            resources.exchanges().reportUnexpectedFailure(cause);
            closeSoon(Http3ErrorCode.H3_INTERNAL_ERROR);
        }
    }

    /** Returns whether a new request is accepted. The client may retry a rejected request. */
    private boolean admits(QuicStreamChannel stream) {
        nextStreamId = Math.max(nextStreamId, stream.streamId() + STREAM_ID_STEP);
        if (streams.size() >= H2Limits.MAX_STREAMS) {
            // The QUIC library enforces the same stream limit, yet it has accepted this stream. Our list must therefore
            // contain streams that the client has cancelled without our noticing. Close them.
            forEachStream(H3ClientStream::endIfCancelled);
        }
        if (cancellations.isFlood(peer)) {
            closeSoon(Http3ErrorCode.H3_EXCESSIVE_LOAD);
        }
        boolean throttled = streams.size() >= H2Limits.THROTTLED_STREAMS
                && loop.memory().isThrottled(ClientAddresses.clientKey(peer.inet()));
        return !closed && !throttled && stream.streamId() < firstRefusedId && streams.size() < H2Limits.MAX_STREAMS;
    }

    // ---- Methods for streams

    H2Resources resources() {
        return resources;
    }

    ProxyContext context() {
        return resources.exchanges().context();
    }

    @Override
    public ListenerHandle listener() {
        return port.listener();
    }

    @Override
    public ClientPeer peer() {
        return peer;
    }

    void received(int bytes) {
        progress.read(bytes);
        listener().counters().received(loop.index(), bytes);
    }

    void sent(int bytes) {
        progress.written(bytes, loop.now());
        loop.memory().passedToLibrary(bytes);
        listener().counters().sent(loop.index(), bytes);
    }

    @Override
    public void answered() {
        cancellations.answered();
        if (port.drains() && timing.precedesResponse(streams.size())) {
            beginShutdown();
        }
    }

    @Override
    public Cancellations cancellations() {
        return cancellations;
    }

    boolean isClosed() {
        return closed || !channel.isActive();
    }

    void streamClosed(H3ClientStream stream) {
        if (streams.remove(stream)) {
            movedBytes += stream.movedBytes();
            idleSinceNanos = loop.now();
            loop.memory().charge(-Footprint.QUIC_STREAM);
        }
    }

    /** Asks the client to send further requests on a new connection. Requests already in transit are still served. */
    @Override
    public void beginShutdown() {
        if (!goingAway && established && !closed) {
            goingAway = true;
            goAwayNanos = loop.now();
            idleSinceNanos = loop.now();
            writeControl(new DefaultHttp3GoAwayFrame(ALL_STREAMS));
        }
    }

    private void writeControl(Http3ControlStreamFrame frame) {
        QuicStreamChannel control = Http3.getLocalControlStream(channel);
        if (control == null) {
            ReferenceCountUtil.release(frame);
        } else {
            var unused = control.writeAndFlush(frame);
            progress.written(0, loop.now());
        }
    }

    private void forEachStream(Consumer<H3ClientStream> action) {
        if (!streams.isEmpty()) {
            List.copyOf(streams).forEach(action);
        }
    }

    // ---- Deadlines and memory

    @Override
    public void sweep(long nowNanos) {
        Snapshot.Deadlines deadlines = context().snapshot().deadlines();
        if (!established) {
            if (nowNanos - idleSinceNanos > deadlines.clientHeader()) {
                ended(HandshakeResult.TIMEOUT);
                abort();
            }
            return;
        }
        // quiche does not resend all that was lost on an old path, so a transfer could hang instead of failing. The
        // client can be notified only after it has had time to validate its new path.
        if (interrupted && isBusy() && nowNanos - interruptedNanos > progress.reactionNanos()) {
            abort();
            return;
        }
        forEachStream(stream -> stream.sweep(nowNanos));
        updateProgress();
        drain();
        // Close an idle connection when it times out. Also close it if aborted uploads seem to have left much unread
        // data. That data counts against the memory budget for as long as the connection is open.
        if (streams.isEmpty()
                && (nowNanos - idleSinceNanos
                                > (QuicSocket.hasRoom(loop) ? deadlines.clientIdle() : LOW_MEMORY_IDLE_NANOS)
                        || progress.unreadBytes() > H2Limits.CONNECTION_WINDOW_BYTES)) {
            beginShutdown();
        }
        // Stalled uploads may have filled the connection's flow-control window. New requests could not get through, so
        // ask the client to reconnect.
        if (isBacklogged()) {
            beginShutdown();
        }
        if (goingAway && firstRefusedId == ALL_STREAMS && nowNanos - goAwayNanos > progress.reactionNanos()) {
            firstRefusedId = nextStreamId;
            writeControl(new DefaultHttp3GoAwayFrame(firstRefusedId));
        }
        if (!streams.isEmpty() && progress.quietNanos(nowNanos) > KEEP_ALIVE_NANOS) {
            QuicStreamChannel control = Http3.getLocalControlStream(channel);
            if (control != null && control.isWritable()) {
                writeControl(new DefaultHttp3UnknownFrame(RESERVED_FRAME, Unpooled.EMPTY_BUFFER));
            }
        }
        if (streams.isEmpty() && firstRefusedId != ALL_STREAMS && hasLingered(nowNanos)) {
            close(Http3ErrorCode.H3_NO_ERROR);
        }
    }

    /** Returns whether the client seems to have received the last responses, or has had enough time to do so. */
    private boolean hasLingered(long nowNanos) {
        return progress.mayClose(idleSinceNanos, nowNanos) || idleNanos() > LingeringClose.SENDING_NANOS;
    }

    private boolean isBacklogged() {
        return streams.stream().anyMatch(H3ClientStream::uploadWaits)
                && unexplainedBytes() >= QuicSocket.GUARANTEED_WINDOW_BYTES;
    }

    /**
     * Returns the client's address if much of its data waits for an application. Netty reports the sender of the latest
     * datagram, which may be forged, so any IP address other than that of the handshake is ignored.
     */
    Optional<SocketAddress> backloggedSender() {
        return isBacklogged()
                        && channel.remoteSocketAddress() instanceof InetSocketAddress sender
                        && sender.getAddress().equals(peer.inet())
                ? Optional.of(sender)
                : Optional.empty();
    }

    private void updateProgress() {
        if (established && !closed) {
            updatedNanos = loop.now();
            progress.update(channel, !streams.stream().allMatch(H3ClientStream::isWritable), loop.now());
        }
    }

    @Override
    public void drain() {
        long idleNanos = streams.isEmpty() ? loop.now() - idleSinceNanos : 0;
        if (port.drains() && timing.isOverdue(context(), nextStreamId > 0, idleNanos, loop.now())) {
            beginShutdown();
        }
    }

    @Override
    public Channel clientChannel() {
        return channel;
    }

    @Override
    public long heapBytes() {
        long bytes = Footprint.QUIC
                + (established
                        ? nextStreamId / STREAM_ID_STEP * ENDED_STREAM_BYTES
                        : Footprint.QUIC_HANDSHAKE + Footprint.ofHandshakeInput(handshakeInputBytes));
        for (H3ClientStream stream : streams) {
            bytes += stream.heapBytes();
        }
        return bytes;
    }

    @Override
    public long heldBytes() {
        if (updatedNanos != loop.now()) {
            updateProgress();
        }
        long bytes = progress.heldBytes();
        for (H3ClientStream stream : streams) {
            bytes += stream.heldBytes();
        }
        return bytes;
    }

    @Override
    public long unexplainedBytes() {
        return progress.unexplainedBytes(channel);
    }

    boolean isInHandshake() {
        return !established && !closed;
    }

    long idleNanos() {
        return loop.now() - idleSinceNanos;
    }

    /** Updates the memory estimate of an unfinished handshake, and aborts it if the client has sent too many bytes. */
    void measureHandshake() {
        if (isInHandshake()) {
            handshakeInputBytes = unexplainedBytes();
            if (handshakeInputBytes > MAX_HANDSHAKE_BYTES) {
                ended(HandshakeResult.MALFORMED);
                abort();
            }
        }
    }

    @Override
    public long progressMark() {
        long bytes = movedBytes;
        for (H3ClientStream stream : streams) {
            bytes += stream.movedBytes();
        }
        return bytes;
    }

    @Override
    public long stalledBytes() {
        return streams.stream().mapToLong(H3ClientStream::stalledBytes).sum();
    }

    @Override
    public boolean isBusy() {
        return !streams.isEmpty();
    }

    @Override
    public void endForwarded(Predicate<InetAddress> banned) {
        forEachStream(stream -> stream.endForwarded(banned));
    }

    // ---- Closing

    @Override
    public void evict() {
        boolean busy = isBusy();
        forEachStream(H3ClientStream::evict);
        ended(HandshakeResult.CROWDED_OUT);
        close(busy ? Http3ErrorCode.H3_EXCESSIVE_LOAD : Http3ErrorCode.H3_NO_ERROR);
    }

    @Override
    public void abort() {
        close(isBusy() ? Http3ErrorCode.H3_REQUEST_CANCELLED : Http3ErrorCode.H3_NO_ERROR);
    }

    /**
     * Closes the connection in a later task. Use this inside Netty's codec callbacks, because the codec still accesses
     * the native connection afterwards.
     */
    private void closeSoon(Http3ErrorCode code) {
        ended(HandshakeResult.ABORTED);
        loop.executor().execute(() -> close(code));
    }

    private void close(Http3ErrorCode code) {
        if (channel.isOpen()) {
            var unused = established ? channel.close(true, code.code(), Unpooled.EMPTY_BUFFER) : channel.close();
        }
        ended(HandshakeResult.ABORTED);
    }

    /**
     * Cleans up when the connection ends. Repeated calls do nothing.
     *
     * @param result the handshake outcome to record if the handshake was still in progress
     */
    private void ended(HandshakeResult result) {
        if (closed) {
            return;
        }
        closed = true;
        loop.removeFromSweep(this);
        if (!established) {
            listener().counters().countHandshake(loop.index(), result);
        }
        // This method may be called from inside a stream's write. Close the streams in a later task, after that write
        // has returned.
        loop.executor().execute(() -> forEachStream(H3ClientStream::gone));
        channel.closeFuture().addListener(done -> {
            proved.run();
            addresses.clear();
            port.release();
        });
    }

    /** Sets up the stream of each request. */
    private final class Requests extends ChannelInitializer<QuicStreamChannel> {
        @Override
        protected void initChannel(QuicStreamChannel stream) {
            if (admits(stream)) {
                H3ClientStream begun = new H3ClientStream(H3ClientConnection.this, stream);
                streams.add(begun);
                ChannelPipeline pipeline = stream.pipeline().addFirst(begun.output());
                pipeline.addBefore(pipeline.context(LAST).name(), null, begun.new Frames());
            } else {
                loop.memory().charge(-Footprint.QUIC_STREAM);
                H3StreamOutput.reset(stream, Http3ErrorCode.H3_REQUEST_REJECTED);
            }
        }
    }

    private static class Failures extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("{} fails: {}", ctx.channel(), cause.toString());
        }
    }

    @ChannelHandler.Sharable
    private static final class Discarding extends Failures {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
        }
    }

    /**
     * Forwards only the first {@code MAX_BYTES} of an HTTP/3 client's unidirectional stream. This bounds memory use, since
     * Netty's decoders buffer input without limit after an error.
     *
     * <p>Discarding the rest is safe. We need only the stream type and the settings, which come first, because server push
     * and the QPACK dynamic table are disabled.
     */
    private static final class UnidirectionalInput extends ChannelInboundHandlerAdapter {
        static final int MAX_BYTES = 512;

        private int leftBytes = MAX_BYTES;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            int wanted = Math.min(leftBytes, bytes.readableBytes());
            leftBytes -= wanted;
            if (wanted == 0) {
                bytes.release();
            } else {
                ctx.fireChannelRead(bytes.writerIndex(bytes.readerIndex() + wanted));
            }
        }
    }
}
