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
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import io.scrimplb.proxy.transport.stream.Http2Frames;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes the frames of a tunnel connection. Pending frames are combined into one buffer, so that they need only one
 * encryption call and one system call. Streams are served round-robin, and each stream buffers its own data until the
 * socket is writable. Confined to the tunnel thread.
 */
final class TunnelWriter {
    /** The maximum size of a DATA frame that this side accepts. */
    static final int MAX_FRAME_BYTES = 64 * 1024;

    /**
     * The maximum total size of control frames queued for a peer that is not reading. It is enough to send HEADERS,
     * WINDOW_UPDATE and RST_STREAM for all streams at once.
     */
    static final int MAX_WAITING_CONTROL_BYTES = 128 * TunnelConnection.MAX_STREAMS;

    /**
     * A custom DATA frame flag that marks a new request or response on a reused stream. It lets the load balancer
     * recognize leftover bytes from the previous response. See the package description.
     */
    static final short REUSE_MARK = 0x40;

    /**
     * A custom frame type that asks the peer to give up some of a stream's unused flow-control credit. HTTP/2 has no way
     * to do this, and an idle stream would otherwise keep the large window of its last transfer.
     */
    static final byte RECALL_CREDIT = (byte) 0xf0;

    /** The answer to {@link #RECALL_CREDIT}, which states how many bytes of credit were given up. */
    static final byte RETURN_CREDIT = (byte) 0xf1;

    /** A custom frame type that replaces the {@link TunnelConnection#CLIENT_FIELD} when another client reuses a stream. */
    static final byte CLIENT = (byte) 0xf2;

    private static final int HEAD_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    private final Channel channel;
    private final SendBuffer sending;
    private final Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final ArrayDeque<WireStream> turns = new ArrayDeque<>();
    private final Runnable scheduledFlush = () -> {
        this.flushScheduled = false;
        flush();
    };

    /** The number of bytes that a stream may send before the next stream gets its turn. */
    private final int turnBytes;

    /** A heap buffer with the queued control frames. They are sent before any stream data. */
    private @Nullable ByteBuf control;

    /**
     * Completes when the latest ping has been written to the socket. Null while that ping is still queued in {@link
     * #control}.
     */
    private @Nullable ChannelFuture pingWrite;

    private boolean flushScheduled;
    private boolean flushing;

    // Limits set by the peer.
    private long connectionWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private int firstWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private int frameBytes = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

    TunnelWriter(Channel channel, SendBuffer sending) {
        this.sending = sending;
        this.channel = channel;
        this.turnBytes = Math.min(MAX_FRAME_BYTES, channel.config().getWriteBufferHighWaterMark());
        this.pingWrite = channel.newSucceededFuture();
    }

    void writePreface() {
        control().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    }

    void writeSettings(Http2Settings own) {
        Http2Frames.writeSettings(control(), own);
    }

    /** Applies the peer's settings and acknowledges them. */
    void accept(Http2Settings theirs) {
        firstWindow = Objects.requireNonNullElse(theirs.initialWindowSize(), firstWindow);
        frameBytes = Objects.requireNonNullElse(theirs.maxFrameSize(), frameBytes);
        Http2Frames.writeSettingsAck(control());
    }

    void writeHead(int streamId, Http2Headers head, boolean ends) {
        try {
            Http2Frames.writeHeaders(control(), encoder, streamId, head, ends);
        } catch (Http2Exception e) {
            channel.pipeline().fireExceptionCaught(e);
        }
    }

    /** Queues END_STREAM for a stream. Must only be called after all of the stream's data has been written. */
    void end(int streamId) {
        Http2Frames.begin(control(), 0, Http2FrameTypes.DATA, Http2Flags.END_STREAM, streamId);
    }

    void reset(int streamId, Http2Error code) {
        Http2Frames.reset(control(), streamId, code.code());
    }

    /** @param streamId the stream, or 0 for the connection-level window */
    void writeWindowUpdate(int streamId, int bytes) {
        Http2Frames.writeWindowUpdate(control(), streamId, bytes);
    }

    /** @param type {@link #RECALL_CREDIT} or {@link #RETURN_CREDIT} */
    void credit(byte type, int streamId, int bytes) {
        Http2Frames.begin(control(), Integer.BYTES, type, 0, streamId).writeInt(bytes);
    }

    void writeClient(int streamId, int client) {
        Http2Frames.begin(control(), Integer.BYTES, CLIENT, 0, streamId).writeInt(client);
    }

    void ping(long data) {
        Http2Frames.ping(control(), false, data);
        pingWrite = null;
    }

    /** Returns whether the last ping has yet to be written to the socket. */
    boolean pingWaits() {
        return pingWrite == null || !pingWrite.isDone();
    }

    /**
     * Returns whether all frames have been written to the socket. This can be false even after all streams have closed,
     * because their last frames may still be queued.
     */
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

    /** Increases the connection's send window after a WINDOW_UPDATE from the peer. */
    void widen(int bytes) {
        connectionWindow += bytes;
        flushSoon();
    }

    /** Queues a stream for sending if it has data and its flow-control window is open. */
    void schedule(WireStream stream) {
        if (!stream.scheduled && stream.sendable(firstWindow) > 0) {
            stream.scheduled = true;
            turns.add(stream);
            flushSoon();
        }
    }

    /**
     * Schedules a flush after the tasks already queued on the event loop, so that the frames of many streams are sent
     * together.
     */
    void flushSoon() {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(scheduledFlush);
        }
    }

    /** Writes pending frames for as long as the channel is writable. */
    void flush() {
        // Sending can run the handlers of another channel, which may close one of our streams.
        if (flushing) {
            return;
        }
        flushing = true;
        try {
            while (channel.isWritable() && (control != null || (!turns.isEmpty() && connectionWindow > 0))) {
                sending.sendNow(channel, gather());
                if (pingWrite == null) {
                    pingWrite = channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                            .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
                }
            }
        } catch (OutOfMemoryError e) {
            channel.pipeline().fireExceptionCaught(e);
        } finally {
            flushing = false;
        }
        if (control != null && control.readableBytes() > MAX_WAITING_CONTROL_BYTES) {
            channel.pipeline()
                    .fireExceptionCaught(new TunnelException("the other process is not reading from the connection"));
        }
    }

    /**
     * Collects pending frames into one buffer. Their size is computed first, so that the buffer is no larger than
     * necessary.
     */
    private ByteBuf gather() {
        long room = channel.bytesBeforeUnwritable();
        long window = connectionWindow;
        int size = control == null ? 0 : control.readableBytes();
        int streams = 0;
        for (Iterator<WireStream> next = turns.iterator(); next.hasNext() && size < room && window > 0; streams++) {
            int bytes = turnOf(next.next(), window);
            int framed = bytes + HEAD_BYTES * ((bytes + frameBytes - 1) / frameBytes);
            if (size > 0 && size + framed > SendBuffer.BATCH_BYTES) {
                break;
            }
            window -= bytes;
            size += framed;
        }
        ByteBuf out = size <= SendBuffer.BATCH_BYTES
                ? sending.borrowBatch(channel, size)
                : channel.alloc().directBuffer(size);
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
