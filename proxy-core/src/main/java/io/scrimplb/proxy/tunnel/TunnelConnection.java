package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.TunnelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection of a tunnel, as far as both sides do the same: data, windows, resets and pings. Used on the thread of the tunnels. */
abstract class TunnelConnection {
    /** Connections to endpoints in one connection of a tunnel. */
    static final int MAX_STREAMS = 2_048;

    /**
     * The setting in which a backend says which of its connections this is, by any number, so that a new one replaces the right one.
     * From the range for experiments (RFC 7540, 11.3).
     */
    static final char SLOT_SETTING = 0xf5c0;

    /** The setting by which a backend says that it needs no pings while a connection has no streams. */
    static final char RESTS_SETTING = 0xf5c8;

    /** Connections of one tunnel. With several, a lost packet or a large download delays only a part of the requests. */
    static final int SLOTS = 3;

    /** Silence is counted in ticks, not by the clock, so that a pause of this process is not blamed on the other side. */
    static final long TICK_MILLIS = 500;

    /** The load balancer sends a ping every second while there are streams. After this silence, another connection is tried. */
    private static final int DOUBTFUL_TICKS = 5;

    /** After this silence a side sends a ping in any case, because the other one may rest. */
    private static final int QUIET_TICKS = DOUBTFUL_TICKS - 2;

    /** After this silence, the connection and what it carries is given up. */
    private static final int DEAD_TICKS = 30;

    /** The same if the other side talks, but does not read. Longer, since a ping may wait behind much data on a slow line. */
    static final int UNREAD_TICKS = 240;

    /** Far more than the windows of all streams together, so that stalled streams never hold up the others. */
    private static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    private static final Logger log = LoggerFactory.getLogger(TunnelConnection.class);

    final Channel channel;
    final TunnelCodec codec;
    final ChannelHandlerContext context;
    private final StreamWindow.Budget budget;
    private final Http2Error abortCode;
    private final int pingTicks;
    private final IntObjectMap<TunnelStream> streams = new IntObjectHashMap<>();
    private final List<TunnelStream> withNewBytes = new ArrayList<>();
    private long roundTripNanos = Long.MAX_VALUE;
    private long recentBytes;
    private int ticks;
    private int silentTicks;
    private boolean resting;
    private Future<?> timer;

    /** When the last ping was written. */
    private int pingedAtTicks;

    private boolean pingWaits;
    private boolean flushScheduled;

    /**
     * Adds the handlers to an active channel, and sends the first frames.
     *
     * @param backend whether this side is the backend
     * @param pingTicks between two pings of this side
     */
    TunnelConnection(Channel channel, boolean backend, Http2Settings own, int pingTicks, StreamWindow.Budget budget) {
        this.channel = channel;
        this.budget = budget;
        this.pingTicks = pingTicks;
        // An endpoint's last words are worth reading; those of a client that is gone are not.
        this.abortCode = backend ? Http2Error.CONNECT_ERROR : Http2Error.CANCEL;
        this.codec = TunnelCodec.of(backend, own, new Frames());
        EventLoops.limitBuffers(channel);
        channel.pipeline().addLast(new Reads(), codec, new Faults());
        this.context = channel.pipeline().context(codec);
        codec.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                TunnelStream gone = streams.remove(stream.id());
                if (gone != null) {
                    gone.ended(TunnelException.missing("its tunnel was lost"), false);
                }
            }
        });
        this.timer = plan(TICK_MILLIS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
        consume(codec.connection().connectionStream(), 0, CONNECTION_WINDOW_BYTES);
        ping();
    }

    /** The other side has sent settings. */
    abstract void settings(Http2Settings theirs);

    /** The other side has sent a ping, which is answered already. */
    void pinged() {}

    /** The other side has sent the head of a request or of a response. */
    abstract void head(int streamId, Http2Headers head);

    /** The other side stops soon. */
    abstract void goneAway();

    /** Whether nothing has arrived for so long that the connection may be broken. */
    final boolean isDoubtful() {
        return silentTicks >= DOUBTFUL_TICKS;
    }

    /** Shortest time for a ping; 0 before the first one. The shortest, since the others include queues that a wider window only fills. */
    final long roundTripNanos() {
        return roundTripNanos == Long.MAX_VALUE ? 0 : roundTripNanos;
    }

    /** About the bytes of the last second, in both directions. */
    final long recentBytes() {
        return recentBytes;
    }

    /** The open streams by id. */
    final IntObjectMap<TunnelStream> streams() {
        return streams;
    }

    final void add(TunnelStream own, Http2Stream stream) {
        streams.put(stream.id(), own);
        wake();
        own.begin(this, stream, new StreamWindow(budget, System.nanoTime()));
    }

    final void writeHead(int streamId, Http2Headers head, boolean ends) {
        codec.encoder().writeHeaders(context, streamId, head, 0, ends, context.newPromise());
        flushSoon();
    }

    /** Takes ownership of the bytes. */
    final ChannelFuture write(Http2Stream stream, ByteBuf bytes, boolean ends) {
        recentBytes += bytes.readableBytes();
        flushSoon();
        return codec.encoder().writeData(context, stream.id(), bytes, 0, ends, context.newPromise());
    }

    /** Lets the other side send as many bytes as were read, and {@code more}. */
    final void consume(Http2Stream stream, int bytes, int more) {
        Http2LocalFlowController windows = codec.connection().local().flowController();
        try {
            boolean sent = windows.consumeBytes(stream, bytes);
            if (more > 0) {
                windows.incrementWindowSize(stream, more);
            }
            if (sent || more > 0) {
                flushSoon();
            }
        } catch (Http2Exception e) {
            codec.onError(context, true, e);
        }
    }

    final void abort(Http2Stream stream) {
        reset(stream, abortCode);
    }

    final void reset(Http2Stream stream, Http2Error code) {
        codec.resetStream(context, stream.id(), code.code(), context.newPromise());
        flushSoon();
    }

    /** Tells the other side that this one stops soon. Streams go on, also those that are on their way. */
    final void goAway() {
        Http2Connection state = codec.connection();
        if (!state.goAwaySent()) {
            int last = state.isServer() ? Integer.MAX_VALUE : 0;
            codec.goAway(context, last, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise());
            flushSoon();
        }
    }

    /** Closes the connection without waiting for anything. */
    final void cut() {
        LingeringClose.reset(channel);
    }

    /** After the tasks that wait now, so that the frames of many streams leave together. */
    private void flushSoon() {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(() -> {
                flushScheduled = false;
                flushNow();
            });
        }
    }

    final void flushNow() {
        codec.flush(context);
    }

    /** How long the connection may go without ticks and pings while it has no streams, ms; 0 if it may not. */
    abstract long restMillis();

    private Future<?> plan(long millis) {
        return channel.eventLoop().schedule(this::onTimer, millis, TimeUnit.MILLISECONDS);
    }

    private void onTimer() {
        boolean rested = resting;
        resting = !rested && silentTicks == 0 && streams.isEmpty() && restMillis() > 0;
        timer = plan(resting ? restMillis() : TICK_MILLIS);
        if (rested) {
            silentTicks = 1;
            pingUnlessOneWaits();
        } else {
            tick();
        }
    }

    /** Ends a rest. */
    final void wake() {
        if (resting && channel.isActive()) {
            resting = false;
            timer.cancel(false);
            timer = plan(TICK_MILLIS);
        }
    }

    /** Something points to a fault of the network. A connection that rests has a second to answer a ping. */
    final void verify() {
        if (resting) {
            wake();
            silentTicks = QUIET_TICKS;
            pingUnlessOneWaits();
        }
    }

    /** Called every {@link #TICK_MILLIS}, except during a rest. */
    void tick() {
        recentBytes = resting ? 0 : recentBytes / 2;
        ticks++;
        if (++silentTicks >= DEAD_TICKS || (pingWaits && ticks - pingedAtTicks >= UNREAD_TICKS)) {
            cut();
        } else if (!resting && (ticks % pingTicks == 0 || silentTicks == QUIET_TICKS)) {
            pingUnlessOneWaits();
        }
    }

    private void pingUnlessOneWaits() {
        if (!pingWaits) {
            ping();
        }
    }

    /** Also keeps a NAT from forgetting the connection. */
    private void ping() {
        pingWaits = true;
        pingedAtTicks = ticks;
        codec.encoder()
                .writePing(context, false, System.nanoTime(), context.newPromise())
                .addListener(sent -> pingWaits = false);
        flushSoon();
    }

    private final class Frames extends Http2FrameAdapter {
        @Override
        public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean ends) {
            TunnelStream stream = streams.get(streamId);
            if (stream == null || !stream.isConnected() || stream.isClosed()) {
                return data.readableBytes() + padding;
            }
            recentBytes += data.readableBytes();
            int length = data.readableBytes();
            try {
                // Not pooled: a pool would keep what stalled streams once took, and lack it for everything else.
                if (length > 0 && stream.received(data, UnpooledByteBufAllocator.DEFAULT)) {
                    withNewBytes.add(stream);
                }
            } catch (OutOfMemoryError e) {
                // Only this stream fails, not all that share its connection.
                stream.ended(new TunnelException("there is no memory for its bytes"), true);
                abort(codec.connection().stream(streamId));
                return length + padding;
            }
            if (ends) {
                stream.inputEnded();
            }
            return padding;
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
            head(streamId, head);
        }

        @Override
        public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long code) {
            TunnelStream stream = streams.get(streamId);
            if (stream != null) {
                stream.ended(new TunnelException("reset behind its tunnel"), code == Http2Error.CANCEL.code());
            }
        }

        @Override
        public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings theirs) {
            settings(theirs);
        }

        @Override
        public void onPingRead(ChannelHandlerContext ctx, long data) {
            pinged();
        }

        @Override
        public void onPingAckRead(ChannelHandlerContext ctx, long sentNanos) {
            roundTripNanos = Math.min(roundTripNanos, Math.max(0, System.nanoTime() - sentNanos));
        }

        @Override
        public void onGoAwayRead(ChannelHandlerContext ctx, int lastStreamId, long code, ByteBuf debugData) {
            goneAway();
        }
    }

    /** Before the codec. */
    private final class Reads extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            silentTicks = 0;
            ctx.fireChannelRead(message);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            withNewBytes.forEach(TunnelStream::passOn);
            withNewBytes.clear();
            ctx.fireChannelReadComplete();
        }
    }

    /** Behind the codec. */
    private final class Faults extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("the tunnel with {} failed: {}", channel.remoteAddress(), cause.toString());
            cut();
        }
    }
}
