package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.scrimplb.proxy.exchange.OutgoingRequest;
import io.scrimplb.proxy.http.ChunkedBody;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Writes requests to an HTTP/1.1 connection, using chunked encoding for bodies of unknown length. */
final class RequestOutput {
    private static final byte[] CLOSE = "Connection: close\r\n".getBytes(StandardCharsets.US_ASCII);

    private final SendBuffer sending;
    private @Nullable Channel channel;
    private boolean framesBody;
    private boolean ended;

    RequestOutput(SendBuffer sending) {
        this.sending = sending;
    }

    void begin(Channel to) {
        channel = to;
    }

    /** Discards all further output because the endpoint has stopped reading. */
    void end() {
        ended = true;
    }

    /**
     * Writes the request head, and any part of the body that came with it.
     *
     * @param addsClose whether to add {@code Connection: close} to the head
     */
    void send(OutgoingRequest request, boolean addsClose) {
        Channel open = channel;
        if (open == null || ended) {
            return;
        }
        framesBody = request.unframed();
        HeadBuffer first = request.first();
        int sent = addsClose ? sendRequestLineAndClose(first, open) : 0;
        if (!framesBody) {
            first.sendTo(sending, open, sent, first.length());
            return;
        }
        int head = request.headLength();
        first.sendTo(sending, open, sent, head);
        if (first.length() > head) {
            write(ChunkedBody.chunk(Unpooled.wrappedBuffer(first.array(), head, first.length() - head), open.alloc()));
        }
        if (request.done()) {
            write(ChunkedBody.lastChunk(request.trailers(), open.alloc()));
        }
    }

    /**
     * Sends the request line and a {@code Connection: close} header. This header must precede the others, because some
     * servers read only the first {@code Connection} header.
     *
     * @return the length of the request line
     */
    private int sendRequestLineAndClose(HeadBuffer head, Channel to) {
        int length = 1;
        while (head.array()[length - 1] != '\n') {
            length++;
        }
        head.sendTo(sending, to, 0, length);
        sending.put(to, CLOSE, 0, CLOSE.length);
        return length;
    }

    /**
     * Writes the next part of the request body.
     *
     * @param part the data, which this method releases
     */
    void writeBody(ByteBuf part, boolean last) {
        Channel open = channel;
        if (!framesBody || open == null) {
            write(part);
            return;
        }
        if (part.isReadable()) {
            write(ChunkedBody.chunk(part, open.alloc()));
        }
        part.release();
        if (last) {
            endBody(TrailerFields.NONE);
        }
    }

    void endBody(byte[] trailers) {
        Channel open = channel;
        if (framesBody && open != null) {
            write(ChunkedBody.lastChunk(trailers, open.alloc()));
        }
    }

    private void write(ByteBuf bytes) {
        Channel open = channel;
        if (open == null || ended) {
            bytes.release();
            return;
        }
        sending.put(open, bytes);
    }

    void flush() {
        Channel open = channel;
        if (open != null) {
            sending.flush(open);
        }
    }

    boolean isSent() {
        Channel open = channel;
        return open != null && SendBuffer.isSent(open);
    }

    boolean isWritable() {
        Channel open = channel;
        return open != null && open.isWritable();
    }
}
