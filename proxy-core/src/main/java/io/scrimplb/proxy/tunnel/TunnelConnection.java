package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslHandler;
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
    static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    private static final Logger log = LoggerFactory.getLogger(TunnelConnection.class);

    final Channel channel;
    final TunnelWriter writer;
    private final TunnelReader reader;
    private final boolean backend;
    private final StreamWindow.Budget budget;
    private final int pingTicks;
    private final IntObjectMap<WireStream> streams = new IntObjectHashMap<>();
    private final List<TunnelStream> withNewBytes = new ArrayList<>();
    private long roundTripNanos = Long.MAX_VALUE;
    private long recentBytes;

    /** Since the window of the connection was last renewed. */
    private int receivedBytes;

    private int ticks;
    private int silentTicks;
    private volatile boolean doubtful;
    private boolean resting;
    private Future<?> timer;

    /** When the last ping was written. */
    private int pingedAtTicks;

    private boolean goingAway;

    /**
     * Adds its handler to an active channel, and sends the first frames.
     *
     * @param backend whether this side is the backend
     * @param own settings besides those that both sides send
     * @param pingTicks between two pings of this side
     */
    TunnelConnection(Channel channel, boolean backend, Http2Settings own, int pingTicks, StreamWindow.Budget budget) {
        this.channel = channel;
        this.backend = backend;
        this.budget = budget;
        this.pingTicks = pingTicks;
        EventLoops.limitBuffers(channel);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            // The writer has gathered the frames already.
            tls.setWrapDataSize(0);
        }
        this.writer = new TunnelWriter(channel);
        this.reader = new TunnelReader(backend, new Frames(), this::data, this::marked);
        channel.pipeline().addLast(new Events());
        this.timer = plan(TICK_MILLIS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
        if (!backend) {
            writer.preface();
        }
        writer.settings(own.initialWindowSize(StreamWindow.FIRST_BYTES)
                .maxFrameSize(TunnelWriter.MAX_FRAME_BYTES)
                .maxHeaderListSize(TunnelReader.MAX_CONTROL_BYTES));
        writer.windowUpdate(0, CONNECTION_WINDOW_BYTES);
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

    /** Whether nothing has arrived for so long that the connection may be broken. Any thread. */
    final boolean isDoubtful() {
        return doubtful;
    }

    /** Shortest time for a ping; 0 before the first one. The shortest, since the others include queues that a wider window only fills. */
    final long roundTripNanos() {
        return roundTripNanos == Long.MAX_VALUE ? 0 : roundTripNanos;
    }

    /** About the bytes of the last second, in both directions. */
    final long recentBytes() {
        return recentBytes;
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
        WireStream stream = new WireStream(streamId, this, new StreamWindow(budget, System.nanoTime()));
        streams.put(streamId, stream);
        wake();
        return stream;
    }

    final void abort(WireStream stream) {
        // An endpoint's last words are worth reading; those of a client that is gone are not.
        stream.reset(backend ? Http2Error.CONNECT_ERROR : Http2Error.CANCEL);
    }

    /** Tells the other side that this one stops soon. Streams go on, also those that are on their way. */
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
        doubtful = ++silentTicks >= DOUBTFUL_TICKS;
        if (silentTicks >= DEAD_TICKS || (writer.pingWaits() && ticks - pingedAtTicks >= UNREAD_TICKS)) {
            cut();
        } else if (!resting && (ticks % pingTicks == 0 || silentTicks == QUIET_TICKS)) {
            pingUnlessOneWaits();
        }
    }

    private void pingUnlessOneWaits() {
        if (!writer.pingWaits()) {
            ping();
        }
    }

    /** Also keeps a NAT from forgetting the connection. */
    private void ping() {
        pingedAtTicks = ticks;
        writer.ping(System.nanoTime());
    }

    /** Frames of a stream that was reset are still on their way. They get no answer, which a side that does not read could pile up. */
    private void data(int streamId, ByteBuf bytes, int length, boolean ends) throws Http2Exception {
        receivedBytes += length;
        if (receivedBytes >= CONNECTION_WINDOW_BYTES / 2) {
            writer.windowUpdate(0, receivedBytes);
            receivedBytes = 0;
        }
        WireStream stream = streams.get(streamId);
        if (stream == null) {
            return;
        }
        stream.receives(length);
        TunnelStream owner = stream.owner;
        if (owner == null || !owner.isConnected()) {
            return;
        }
        count(length);
        try {
            if (length > 0 && owner.received(bytes, length)) {
                withNewBytes.add(owner);
            }
        } catch (OutOfMemoryError e) {
            // Only this stream fails, not all that share its connection.
            owner.ended(new TunnelException("not enough memory to buffer its data"), true);
            abort(stream);
            return;
        }
        if (ends) {
            owner.inputEnded();
            stream.endInput();
        }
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
            head(streamId, head);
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
            settings(theirs);
        }

        @Override
        public void onPingRead(ChannelHandlerContext ctx, long data) {
            writer.answerPing(data);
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

    private final class Events extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Http2Exception {
            silentTicks = 0;
            doubtful = false;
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
                stream.passOn();
            }
            withNewBytes.clear();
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

        /** After any fault, a new connection is quickest. */
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("the tunnel with {} failed: {}", channel.remoteAddress(), cause.toString());
            cut();
        }
    }
}
