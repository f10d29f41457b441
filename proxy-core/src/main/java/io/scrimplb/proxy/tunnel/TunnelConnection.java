package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class for both sides of a tunnel connection. It handles data, flow control, resets and pings. Confined to
 * the tunnel thread.
 *
 * <p>A timer ticks twice a second to send pings and to detect a silent peer. A connection without streams may "rest",
 * which means that it suspends those ticks and pings only occasionally.
 */
abstract class TunnelConnection {
    /** Maximum number of streams per tunnel connection. */
    static final int MAX_STREAMS = 2_048;

    /**
     * The HTTP/2 setting with which a backend numbers its parallel tunnel connections. A new connection replaces the
     * old connection that has the same number. The setting ID is from the experimental range (RFC 7540, 11.3).
     */
    static final char SLOT_SETTING = 0xf5c0;

    /**
     * The request header with a number that stands for a stream's client. A backend that runs out of memory or streams
     * needs it to find the client that holds the most.
     */
    static final String CLIENT_FIELD = "client";

    /** The request header that is present if the backend must not connect from loopback; see {@code Dial#forStranger}. */
    static final String STRANGER_FIELD = "stranger";

    /**
     * Number of connections per tunnel. With several connections, a lost packet or large download delays only some of
     * the requests.
     */
    static final int SLOTS = 3;

    /**
     * Interval of the connection's timer. The peer's silence is measured by counting timer ticks rather than by the
     * clock, so that a pause of this process is not blamed on the peer.
     */
    static final long TICK_MILLIS = 500;

    /**
     * After five timer ticks (2.5 s) of silence, we suspect a broken connection and try another. A healthy connection
     * with open streams carries a ping every second.
     */
    private static final int UNRESPONSIVE_TICKS = 5;

    /** How long the peer may be silent, in timer ticks, before this side tests the connection with a ping. */
    private static final int QUIET_TICKS = UNRESPONSIVE_TICKS - 2;

    /** How many timer ticks the peer may stay silent before the connection is closed. */
    private static final int DEAD_TICKS = 30;

    /**
     * Number of timer ticks that a ping may remain unsent before the connection is closed. This detects a peer that
     * sends but does not read. The limit is high because a ping may be queued behind a lot of data on a slow link.
     */
    static final int UNREAD_TICKS = 240;

    /**
     * The flow-control window for the connection as a whole. It is so large that in practice only the per-stream
     * windows limit the sender, so stalled streams do not block the others.
     */
    static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    private static final Logger log = LoggerFactory.getLogger(TunnelConnection.class);

    final Channel channel;
    final TunnelWriter writer;
    private final TunnelReader reader;
    private final boolean backend;
    private final int pingTicks;
    private final IntObjectMap<WireStream> streams = new IntObjectHashMap<>();
    private final List<TunnelStream> withNewBytes = new ArrayList<>();
    private long recentBytes;

    /** A copy of {@link #recentBytes} for other threads, which is updated after each read and tick. */
    private volatile long publishedBytes;

    /** Bytes received since the last connection window update. */
    private int receivedBytes;

    private int ticks;
    private int silentTicks;
    private volatile boolean unresponsive;
    private boolean idle;
    private Future<?> timer;

    /** The value of {@code ticks} when the last ping was queued. */
    private int pingedAtTicks;

    private boolean goingAway;

    /**
     * Adds a handler to an active channel and sends the initial frames.
     *
     * @param backend whether this side is the backend
     * @param own settings to send in addition to the common settings
     * @param pingTicks the number of ticks between this side's pings
     */
    TunnelConnection(Channel channel, Loop loop, boolean backend, Http2Settings own, int pingTicks) {
        this.channel = channel;
        this.backend = backend;
        this.pingTicks = pingTicks;
        EventLoops.limitBuffers(channel);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            // Turn off the TLS handler's merging of small writes, because TunnelWriter already merges frames.
            tls.setWrapDataSize(0);
        }
        this.writer = new TunnelWriter(channel, loop.sendingTo(channel));
        this.reader = new TunnelReader(backend, new Frames(), this::onData, this::marked);
        channel.pipeline().addLast(new Events());
        this.timer = plan(TICK_MILLIS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
        if (!backend) {
            writer.writePreface();
        }
        writer.writeSettings(own.initialWindowSize(WireStream.INITIAL_WINDOW_BYTES)
                .maxFrameSize(TunnelWriter.MAX_FRAME_BYTES)
                .maxHeaderListSize(TunnelReader.MAX_CONTROL_BYTES));
        writer.writeWindowUpdate(0, CONNECTION_WINDOW_BYTES);
        ping();
    }

    /** Called when the peer sends SETTINGS. */
    abstract void onSettings(Http2Settings theirs);

    /** Called after the peer's ping has been acknowledged. */
    void pinged() {}

    /** Called when the peer sends a request or response head. */
    abstract void onHead(int streamId, Http2Headers head);

    /** Called once for each stream that closes. */
    void streamClosed(WireStream stream) {}

    /** Called when the peer announces that a stream now serves another client. */
    void clientChanged(WireStream stream, int clientNumber) {}

    /** Called when the peer announces that it will shut down. */
    abstract void goneAway();

    /**
     * Returns whether the peer has been silent for so long that the connection may be broken. May be called from any
     * thread.
     */
    final boolean isUnresponsive() {
        return unresponsive;
    }

    /** Returns the time of the tunnel thread's clock, in nanoseconds. */
    final long now() {
        return channel.eventLoop().ticker().nanoTime();
    }

    /** Returns the approximate number of bytes sent and received in the last second. Thread-safe. */
    final long recentBytes() {
        return publishedBytes;
    }

    /** Counts bytes that were sent or received. */
    final void count(int bytes) {
        recentBytes += bytes;
    }

    /** The open streams by id. */
    final IntObjectMap<WireStream> streams() {
        return streams;
    }

    final WireStream add(int streamId) {
        WireStream stream = new WireStream(streamId, this);
        streams.put(streamId, stream);
        wake();
        return stream;
    }

    /** Forgets a stream that has closed. Idempotent. */
    final void remove(WireStream stream) {
        if (streams.remove(stream.id) != null) {
            streamClosed(stream);
        }
    }

    final void abort(WireStream stream) {
        // The error code tells the peer what to do with the data that it has buffered. A backend sends CONNECT_ERROR
        // ("deliver it"), because the application's last bytes may still be useful to the client. A load balancer sends
        // CANCEL ("discard it"), because the client has gone.
        stream.reset(backend ? Http2Error.CONNECT_ERROR : Http2Error.CANCEL);
    }

    /**
     * Tells the peer that this side will shut down soon. Existing streams, including streams being opened, continue.
     */
    final void goAway() {
        if (!goingAway) {
            goingAway = true;
            writer.goAway(backend ? Integer.MAX_VALUE : 0);
        }
    }

    /** Closes the connection without waiting for anything. */
    final void cut() {
        reader.stop();
        LingeringClose.reset(channel);
    }

    /**
     * Returns the longer timer interval to use while the connection has no streams, or 0 to keep the normal interval.
     */
    abstract long idlePingMillis();

    private Future<?> plan(long millis) {
        return channel.eventLoop().schedule(this::onTimer, millis, TimeUnit.MILLISECONDS);
    }

    private void onTimer() {
        boolean wasIdle = idle;
        idle = !wasIdle && silentTicks == 0 && streams.isEmpty() && idlePingMillis() > 0;
        timer = plan(idle ? idlePingMillis() : TICK_MILLIS);
        if (wasIdle) {
            silentTicks = 1;
            pingUnlessOneWaits();
        } else {
            tick();
        }
    }

    /** Restarts the regular timer ticks if they were suspended because the connection was idle. */
    final void wake() {
        if (idle && channel.isActive()) {
            idle = false;
            timer.cancel(false);
            timer = plan(TICK_MILLIS);
        }
    }

    /**
     * Tests an idle connection with a ping, because the network may have failed. If the peer does not answer within a
     * second, the connection is treated as possibly broken.
     */
    final void verify() {
        if (idle) {
            wake();
            silentTicks = QUIET_TICKS;
            pingUnlessOneWaits();
        }
    }

    /**
     * Sends a ping if one is due, and closes the connection if the peer has stopped responding or reading. Called every
     * {@link #TICK_MILLIS}, except while the connection is idle.
     */
    void tick() {
        recentBytes = idle ? 0 : recentBytes / 2;
        publishedBytes = recentBytes;
        ticks++;
        for (WireStream stream : streams.values()) {
            stream.sweep();
        }
        unresponsive = ++silentTicks >= UNRESPONSIVE_TICKS;
        if (silentTicks >= DEAD_TICKS || (writer.pingWaits() && ticks - pingedAtTicks >= UNREAD_TICKS)) {
            cut();
        } else if (!idle && (ticks % pingTicks == 0 || silentTicks == QUIET_TICKS)) {
            pingUnlessOneWaits();
        }
    }

    private void pingUnlessOneWaits() {
        if (!writer.pingWaits()) {
            ping();
        }
    }

    /** Sends a ping, which also keeps NAT mappings alive. */
    private void ping() {
        pingedAtTicks = ticks;
        writer.ping(System.nanoTime());
    }

    /**
     * Handles a DATA frame. If the stream has been reset, we drop the frame without sending an error. Error replies
     * could pile up in memory if the peer never reads them.
     */
    private void onData(int streamId, ByteBuf bytes, int length, boolean ends) throws Http2Exception {
        receivedBytes += length;
        if (receivedBytes >= CONNECTION_WINDOW_BYTES / 2) {
            writer.writeWindowUpdate(0, receivedBytes);
            receivedBytes = 0;
        }
        WireStream stream = streams.get(streamId);
        if (stream == null) {
            return;
        }
        stream.consumeWindow(length);
        TunnelStream owner = stream.owner;
        if (owner == null || !owner.isConnected()) {
            return;
        }
        count(length);
        if (stream.isOverdrawn()) {
            // The peer has kept recalled credit. The memory budget would react too late, because another thread
            // enforces it, and might close the streams of other peers.
            abortForLackOfMemory(stream, owner);
            return;
        }
        try {
            if (length > 0 && owner.received(bytes, length)) {
                withNewBytes.add(owner);
            }
        } catch (OutOfMemoryError e) {
            // Fail only this stream rather than the whole connection.
            abortForLackOfMemory(stream, owner);
            return;
        }
        owner.pauseIfBuffersAreFull(channel.config());
        if (ends) {
            owner.inputEnded();
            stream.endInput();
        }
    }

    final void abortForLackOfMemory(WireStream stream, TunnelStream owner) {
        owner.ended(new TunnelException("not enough memory to buffer its data"), true);
        abort(stream);
    }

    private void marked(int streamId) {
        WireStream stream = streams.get(streamId);
        if (stream != null && stream.owner != null && (backend || stream.expectsMark)) {
            stream.expectsMark = false;
            stream.owner.marked();
        }
    }

    private final class Frames extends Http2FrameAdapter {
        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx, int streamId, Http2Headers head, int padding, boolean ends) {
            onHead(streamId, head);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext ctx,
                int streamId,
                Http2Headers head,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean ends) {
            onHead(streamId, head);
        }

        @Override
        public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int bytes) {
            WireStream stream = streams.get(streamId);
            if (stream != null) {
                stream.widen(bytes);
            } else if (streamId == 0) {
                writer.widen(bytes);
            }
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long code) {
            WireStream stream = streams.get(streamId);
            if (stream != null) {
                if (stream.owner != null) {
                    stream.owner.ended(
                            new TunnelException("connection reset at the other end of its tunnel"),
                            code == Http2Error.CANCEL.code());
                }
                stream.close();
            }
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings theirs) {
            writer.accept(theirs);
            streams.values().forEach(writer::schedule);
            onSettings(theirs);
        }

        @Override
        public void onPingRead(ChannelHandlerContext ctx, long data) {
            writer.answerPing(data);
            pinged();
        }

        @Override
        public void onUnknownFrame(
                ChannelHandlerContext ctx, byte type, int streamId, Http2Flags flags, ByteBuf payload) {
            WireStream stream = streams.get(streamId);
            if (stream == null || payload.readableBytes() != Integer.BYTES) {
                return;
            }
            int value = payload.readInt();
            if (type == TunnelWriter.CLIENT) {
                clientChanged(stream, value);
            } else if (type == TunnelWriter.RECALL_CREDIT && value > 0) {
                stream.returnCredit(value);
            } else if (type == TunnelWriter.RETURN_CREDIT && value > 0) {
                stream.creditReturned(value);
            }
        }

        @Override
        public void onGoAwayRead(ChannelHandlerContext ctx, int lastStreamId, long code, ByteBuf debugData) {
            goneAway();
        }
    }

    private final class Events extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Http2Exception {
            silentTicks = 0;
            unresponsive = false;
            ByteBuf bytes = (ByteBuf) message;
            try {
                reader.read(ctx, bytes);
            } finally {
                bytes.release();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            for (TunnelStream stream : withNewBytes) {
                stream.deliver();
            }
            withNewBytes.clear();
            publishedBytes = recentBytes;
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            if (channel.isWritable()) {
                writer.flushSoon();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            reader.stop();
            List.copyOf(streams.values()).forEach(WireStream::close);
        }

        /** Closes the connection on any error, because reconnecting is the fastest recovery. */
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("the tunnel with {} failed: {}", channel.remoteAddress(), cause.toString());
            cut();
        }
    }
}
