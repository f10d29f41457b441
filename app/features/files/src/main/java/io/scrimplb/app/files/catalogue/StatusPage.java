package io.scrimplb.app.files.catalogue;

import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HttpHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;

/** Sends responses whose body is just the status text. A load balancer may replace that body with an error page. */
public final class StatusPage {
    private StatusPage() {}

    public static void send(LoopCall call, int status, HttpHeader... additional) {
        call.sendHead(head(status, additional));
        call.write(ByteBuffer.wrap(body(status)));
    }

    public static byte[] body(int status) {
        return (HttpResponseStatus.valueOf(status) + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    public static EncodedHead head(int status, HttpHeader... additional) {
        List<HttpHeader> headers = new ArrayList<>(List.of(additional));
        headers.add(new HttpHeader("Date", DateFormatter.format(new Date())));
        headers.add(new HttpHeader("Content-Type", "text/plain; charset=utf-8"));
        headers.add(new HttpHeader("Server", ErrorPagesFilter.FILE_SERVER));
        return new EncodedHead(status, headers, body(status).length);
    }
}
