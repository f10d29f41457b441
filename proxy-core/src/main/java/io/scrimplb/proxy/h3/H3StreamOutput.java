package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.handler.codec.http3.Http3RequestStreamFrame;
import io.netty.handler.codec.quic.DefaultQuicStreamFrame;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.h2.ResponseFields;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.ResponseHead;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends headers, data and trailers on an HTTP/3 stream. Each write to QUIC produces at least one packet, so this
 * handler combines the frames from Netty's codec into fewer writes. Input passes through this handler too, and its
 * bytes are counted here. Runs on the stream's event loop.
 */
final class H3StreamOutput extends ChannelDuplexHandler implements ResponseFields.Sink {
    /** The buffer size at which data is passed to QUIC without waiting for a flush. */
    private static final int BATCH_BYTES = 16 * 1024;

    /** Initial buffer size: large enough for a short response, including headers, but small enough to be pooled. */
    private static final int FIRST_BYTES = 1024;

    /**
     * An HTTP/3 DATA frame with no payload (RFC 9114, 7.2.1). Its two header bytes serve as filler, so that QUIC's
     * end-of-stream flag never travels alone. The quiche library may fail to retransmit a lost packet that carries only
     * the flag.
     *
     * <p>Remove this workaround when Netty has the fix for quiche issue 2525.
     */
    private static final byte[] EMPTY_DATA_FRAME = {0, 0};

    private enum State {
        OPEN,
        /** The response is complete, but its end has not been passed to QUIC. */
        ENDED,
        FIN_WRITTEN
    }

    private final H3ClientConnection connection;
    private final H3ClientStream owner;
    private final QuicStreamChannel stream;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Http3Headers section;

    /** Frames that have not been passed to QUIC yet. */
    private ByteBuf pending = Unpooled.EMPTY_BUFFER;

    /** The buffer of the write in progress, which QUIC has not fully accepted. */
    private ByteBuf sending = Unpooled.EMPTY_BUFFER;

    private boolean blocked;
    private State state = State.OPEN;
    private boolean closed;
    private long bytesOut;
    private long bytesTaken;

    H3StreamOutput(H3ClientConnection connection, H3ClientStream owner, QuicStreamChannel stream) {
        this.connection = connection;
        this.owner = owner;
        this.stream = stream;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        owner.arrived((ByteBuf) message);
        ctx.fireChannelRead(message);
    }

    // ---- Frames

    /**
     * Writes a response head.
     *
     * @param edits the changes to make to the application's headers, or null
     */
    void writeHead(ResponseHead head, @Nullable HeaderEdits edits) {
        section = new DefaultHttp3Headers(false);
        ResponseFields.writeHead(head, edits, this);
        writeSection();
    }

    /**
     * Sends the trailer and {@linkplain #end ends} the response, because no DATA frame may follow a trailer.
     *
     * @param lines the trailer lines, each ending in CRLF
     */
    void writeTrailers(byte[] lines) {
        section = new DefaultHttp3Headers(false);
        ResponseFields.writeTrailers(lines, this);
        writeSection();
        end();
    }

    private void writeSection() {
        writeFrame(new DefaultHttp3HeadersFrame(Objects.requireNonNull(section)));
        section = null;
    }

    @Override
    public void writeStatus(int code) {
        Objects.requireNonNull(section).status(Integer.toString(code));
    }

    @Override
    public void writeField(byte[] from, int nameStart, int nameEnd, int valueStart, int valueEnd) {
        Objects.requireNonNull(section)
                .add(
                        new AsciiString(from, nameStart, nameEnd - nameStart, false).toLowerCase(),
                        new AsciiString(from, valueStart, valueEnd - valueStart, false));
    }

    @Override
    public void writeContentLength(long bytes) {
        Objects.requireNonNull(section).add(HttpHeaderNames.CONTENT_LENGTH, Long.toString(bytes));
    }

    /** Takes ownership of {@code part}. */
    void writeData(ByteBuf part) {
        if (part.isReadable()) {
            writeFrame(new DefaultHttp3DataFrame(part));
        } else {
            part.release();
        }
        if (pending.readableBytes() >= BATCH_BYTES) {
            send();
        }
    }

    private void writeFrame(Http3RequestStreamFrame frame) {
        if (closed || hasEnded() || !stream.isOpen()) {
            ReferenceCountUtil.release(frame);
            return;
        }
        var unused = stream.write(frame, stream.voidPromise());
    }

    /**
     * Buffers a copy of an encoded frame. The copy is needed because body data may be in the loop's shared read buffer.
     */
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        ByteBuf frame = (ByteBuf) message;
        try {
            int size = frame.readableBytes();
            if (pending.writableBytes() < size) {
                int needed = pending.readableBytes() + size;
                ByteBuf joined = ctx.alloc()
                        .directBuffer(Math.max(FIRST_BYTES, needed + pending.readableBytes() / 2))
                        .writeBytes(pending);
                pending.release();
                pending = joined;
            }
            pending.writeBytes(frame);
            bytesOut += size;
            promise.trySuccess();
        } finally {
            frame.release();
        }
    }

    // ---- Sending

    /** Ends the response and passes its remaining frames to QUIC. */
    void end() {
        if (!hasEnded()) {
            state = State.ENDED;
            send();
        }
    }

    /** Passes the pending frames to QUIC, unless the previous write is still in progress. */
    void send() {
        if (closed || blocked || state == State.FIN_WRITTEN || (!hasEnded() && !pending.isReadable())) {
            return;
        }
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        if (!pending.isReadable()) {
            write(ctx, Unpooled.wrappedBuffer(EMPTY_DATA_FRAME), ctx.voidPromise());
        }
        ByteBuf part = pending;
        int size = part.readableBytes();
        pending = Unpooled.EMPTY_BUFFER;
        if (hasEnded()) {
            state = State.FIN_WRITTEN;
        }
        ChannelFuture taken = ctx.write(hasEnded() ? new DefaultQuicStreamFrame(part, true) : part);
        if (taken.isSuccess()) {
            count(size);
            return;
        }
        blocked = true;
        sending = taken.isDone() ? Unpooled.EMPTY_BUFFER : part;
        // Netty calls this listener while iterating over the connection's streams, so defer resume() to a separate
        // task.
        taken.addListener(done -> {
            sending = Unpooled.EMPTY_BUFFER;
            if (done.isSuccess()) {
                count(size);
            }
            ctx.executor().execute(() -> resume(done.isSuccess()));
        });
    }

    private void count(int bytes) {
        bytesTaken += bytes;
        connection.sent(bytes);
    }

    private void resume(boolean taken) {
        connection.resources().loop().tick();
        if (!taken) {
            owner.gone();
            return;
        }
        blocked = false;
        send();
        if (!blocked) {
            owner.onWritable();
        }
    }

    boolean isWritable() {
        return !blocked;
    }

    boolean hasEnded() {
        return state != State.OPEN;
    }

    /** Whether QUIC has taken the whole response. */
    boolean isSent() {
        return state == State.FIN_WRITTEN && !blocked;
    }

    long bytesOut() {
        return bytesOut;
    }

    long bytesTaken() {
        return bytesTaken + sending.readerIndex();
    }

    /** Returns the memory used by unsent frames. */
    int heldBytes() {
        return pending.capacity() + sending.capacity();
    }

    /** Discards pending output. If the response is incomplete, the stream is reset with the given code. */
    void close(Http3ErrorCode code) {
        closed = true;
        pending.release();
        pending = Unpooled.EMPTY_BUFFER;
        if (!isSent()) {
            reset(stream, code);
        } else if (stream.isOpen()) {
            // Asks the client to send no more of its request (RFC 9114, 4.1).
            var unused = stream.shutdownInput(Http3ErrorCode.H3_NO_ERROR.code());
            QuicInternals.forget(stream);
        }
    }

    /** Aborts both directions of a stream. */
    static void reset(QuicStreamChannel stream, Http3ErrorCode code) {
        if (stream.isOpen()) {
            var unused = stream.shutdown(code.code());
            QuicInternals.forget(stream);
        }
    }
}
