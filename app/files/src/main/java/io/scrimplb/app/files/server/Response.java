package io.scrimplb.app.files.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.FileRegion;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Date;
import java.util.List;

/**
 * A complete response.
 *
 * @param body the parts of the body. Each part is a heap buffer or a zero-copy file region
 * @param file closed after the response has been sent
 */
record Response(HttpResponse head, List<Object> body, Closeable file) {

    static HttpResponse head(HttpResponseStatus status) {
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, status);
        head.headers().set(HttpHeaderNames.DATE, new Date());
        return head;
    }

    /** Returns a response whose body is just the status text. A load balancer may replace it with an error page. */
    static Response of(HttpResponseStatus status) {
        ByteBuf text = text(status + "\n");
        HttpResponse head = head(status);
        head.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, "text/plain; charset=utf-8")
                .set(HttpHeaderNames.SERVER, ErrorPagesFilter.FILE_SERVER)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, text.readableBytes());
        return new Response(head, List.of(text), () -> {});
    }

    Response with(CharSequence name, String value) {
        head.headers().set(name, value);
        return this;
    }

    /** Wraps an ISO-8859-1 string in a buffer that does not need to be released. */
    static ByteBuf text(String bytes) {
        return Unpooled.wrappedBuffer(bytes.getBytes(ISO_8859_1));
    }

    /**
     * Returns a region of {@code file} for sending. Netty normally closes the file when a region is released. This
     * region leaves it open, so that several parts of one file can be sent.
     */
    static FileRegion region(FileChannel file, long position, long count) {
        return new DefaultFileRegion(file, position, count) {
            @Override
            protected void deallocate() {}
        };
    }

    void close() {
        try {
            file.close();
        } catch (IOException ignored) {
            // The descriptor is released anyway, and the written data is no longer needed.
        }
    }
}
