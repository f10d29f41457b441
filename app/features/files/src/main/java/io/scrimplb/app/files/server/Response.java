package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DateFormatter;
import io.scrimplb.app.files.catalogue.StatusPage;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HttpHeader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A response that is ready to be sent.
 *
 * @param start the beginning of the body, which the sender releases
 * @param rest the remainder of the body, or null if {@code start} is all of it
 */
record Response(EncodedHead head, ByteBuf start, @Nullable Body rest) {

    /** Encodes a head with the current date. The length is -1 if it is unknown. */
    static EncodedHead head(int status, List<HttpHeader> headers, long length) {
        List<HttpHeader> all = new ArrayList<>(headers.size() + 1);
        all.add(new HttpHeader("Date", DateFormatter.format(new Date())));
        all.addAll(headers);
        return new EncodedHead(status, all, length);
    }

    static Response withoutBody(EncodedHead head) {
        return new Response(head, Unpooled.EMPTY_BUFFER, null);
    }

    /** Returns a response whose body is just the status text. */
    static Response of(int status, HttpHeader... headers) {
        return new Response(StatusPage.head(status, headers), Unpooled.wrappedBuffer(StatusPage.body(status)), null);
    }

    /** Wraps an ISO-8859-1 string in a buffer. */
    static ByteBuf text(String bytes) {
        return Unpooled.wrappedBuffer(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Reads the whole body, of the given length, and frees the response. Blocks. */
    byte[] readAll(int length) throws IOException {
        ByteBuf all = Unpooled.wrappedBuffer(new byte[length]).clear();
        try {
            moveTo(all, start);
            while (rest != null && rest.hasMore()) {
                moveTo(all, rest.read());
            }
        } finally {
            if (rest != null) {
                rest.close();
            }
        }
        return all.array();
    }

    private static void moveTo(ByteBuf all, ByteBuf piece) {
        try {
            all.writeBytes(piece);
        } finally {
            piece.release();
        }
    }

    /** Sends the head and the beginning of the body. */
    void begin(LoopCall call) {
        try {
            call.sendHead(head);
            call.discardRequestBody();
        } catch (RuntimeException | Error e) {
            start.release();
            throw e;
        }
        call.write(start);
    }
}
