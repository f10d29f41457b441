package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.transport.Http2Frames;
import io.scrimplb.proxy.transport.LingeringClose;
import io.scrimplb.proxy.transport.TunnelException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends the frames of a connection. All that is due leaves in one buffer, so it costs one encryption and one system call. Streams take
 * turns, and their bytes stay with them until the socket has room. Used on the thread of the tunnels.
 */
final class TunnelWriter {
    /** The longest frame of data that this side accepts. */
    static final int MAX_FRAME_BYTES = 64 * 1024;

    /** Frames without data that may wait for a side that does not read. Enough to open, widen and reset all streams at once. */
    static final int MAX_WAITING_CONTROL_BYTES = 128 * TunnelConnection.MAX_STREAMS;

    /** The flag of the first DATA frame after a stream was reused; see the package description. HTTP/2 does not use this bit. */
    static final short REUSE_MARK = 0x40;

    private static final int HEAD_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    private final Channel channel;
    private final Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final ArrayDeque<WireStream> turns = new ArrayDeque<>();
    private final Runnable scheduledFlush = () -> {
        this.flushScheduled = false;
        flush();
    };

    /** Bytes of one stream before the next one has its turn. */
    private final int turnBytes;

    /** The frames without data that wait, in the heap. They leave before any data. */
    private @Nullable ByteBuf control;

    /** The write with the last ping; null while that ping is still in {@link #control}. */
    private @Nullable ChannelFuture pingWrite;

    private boolean flushScheduled;

    // What the other side allows.
    private long connectionWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private int firstWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private int frameBytes = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

    TunnelWriter(Channel channel) {
        this.channel = channel;
        this.turnBytes = Math.min(MAX_FRAME_BYTES, channel.config().getWriteBufferHighWaterMark());
        this.pingWrite = channel.newSucceededFuture();
    }

    void preface() {
        control().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    }

    void settings(Http2Settings own) {
        Http2Frames.settings(control(), own);
    }

    /** Follows the settings of the other side, and confirms them. */
    void accept(Http2Settings theirs) {
        firstWindow = Objects.requireNonNullElse(theirs.initialWindowSize(), firstWindow);
        frameBytes = Objects.requireNonNullElse(theirs.maxFrameSize(), frameBytes);
        Http2Frames.settingsAck(control());
    }

    void head(int streamId, Http2Headers head, boolean ends) {
        try {
            Http2Frames.headers(control(), encoder, streamId, head, ends);
        } catch (Http2Exception e) {
            channel.pipeline().fireExceptionCaught(e);
        }
    }

    /** Only after all bytes of the stream have had their turn. */
    void end(int streamId) {
        Http2Frames.begin(control(), 0, Http2FrameTypes.DATA, Http2Flags.END_STREAM, streamId);
    }

    void reset(int streamId, Http2Error code) {
        Http2Frames.reset(control(), streamId, code.code());
    }

    /** @param streamId 0 for the connection */
    void windowUpdate(int streamId, int bytes) {
        Http2Frames.windowUpdate(control(), streamId, bytes);
    }

    void ping(long data) {
        Http2Frames.ping(control(), false, data);
        pingWrite = null;
    }

    /** Whether the socket has not taken the last ping yet. */
    boolean pingWaits() {
        return pingWrite == null || !pingWrite.isDone();
    }

    /** Whether the socket has taken all frames. A stream counts as closed before that. */
    boolean isDrained() {
        return control == null && LingeringClose.pendingBytes(channel) == 0;
    }

    void answerPing(long data) {
        Http2Frames.ping(control(), true, data);
    }

    void goAway(int lastStreamId) {
        Http2Frames.goAway(control(), lastStreamId, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER);
    }

    private ByteBuf control() {
        if (control == null) {
            control = Unpooled.buffer(64);
        }
        flushSoon();
        return control;
    }

    /** The other side allows so many more bytes in the connection. */
    void widen(int bytes) {
        connectionWindow += bytes;
        flushSoon();
    }

    /** Gives a stream a turn, if it can use one. */
    void schedule(WireStream stream) {
        if (!stream.scheduled && stream.sendable(firstWindow) > 0) {
            stream.scheduled = true;
            turns.add(stream);
            flushSoon();
        }
    }

    /** After the tasks that wait now, so that the frames of many streams leave together. */
    void flushSoon() {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(scheduledFlush);
        }
    }

    /** Sends as much as the channel takes. */
    void flush() {
        try {
            while (channel.isWritable() && (control != null || (!turns.isEmpty() && connectionWindow > 0))) {
                ByteBuf out = gather();
                if (pingWrite == null) {
                    pingWrite = channel.writeAndFlush(out).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
                } else {
                    channel.writeAndFlush(out, channel.voidPromise());
                }
            }
        } catch (OutOfMemoryError e) {
            channel.pipeline().fireExceptionCaught(e);
        }
        if (control != null && control.readableBytes() > MAX_WAITING_CONTROL_BYTES) {
            channel.pipeline()
                    .fireExceptionCaught(new TunnelException("the other process is not reading from the connection"));
        }
    }

    /** Counts first, so that the buffer has just the size that it needs. */
    private ByteBuf gather() {
        long room = channel.bytesBeforeUnwritable();
        long window = connectionWindow;
        int size = control == null ? 0 : control.readableBytes();
        int streams = 0;
        for (Iterator<WireStream> next = turns.iterator(); next.hasNext() && size < room && window > 0; streams++) {
            int bytes = turnOf(next.next(), window);
            window -= bytes;
            size += bytes + HEAD_BYTES * ((bytes + frameBytes - 1) / frameBytes);
        }
        ByteBuf out = channel.alloc().directBuffer(size);
        if (control != null) {
            out.writeBytes(control);
            control.release();
            control = null;
        }
        for (; streams > 0; streams--) {
            WireStream stream = turns.remove();
            stream.scheduled = false;
            int bytes = turnOf(stream, connectionWindow);
            connectionWindow -= bytes;
            for (; bytes > 0; bytes -= frameBytes) {
                int length = Math.min(bytes, frameBytes);
                int flags = stream.marksNextFrame ? REUSE_MARK : 0;
                stream.marksNextFrame = false;
                stream.moveTo(Http2Frames.begin(out, length, Http2FrameTypes.DATA, flags, stream.id), length);
            }
            stream.proceed();
        }
        return out;
    }

    private int turnOf(WireStream stream, long window) {
        return (int) Math.min(Math.min(stream.sendable(firstWindow), turnBytes), window);
    }
}
