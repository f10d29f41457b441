package io.scrimplb.app.files.catalogue;

import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;

/** The error responses of the file server. A load balancer may replace their bodies with its error pages. */
public final class StatusPage {
    private StatusPage() {}

    /** Sends a failure with its cause. The load balancer of a backend may replace its page too. */
    public static void fail(LoopCall call, LocalReply failure) {
        call.reply(failure.withHeader("Server", ErrorPagesFilter.FILE_SERVER));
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
