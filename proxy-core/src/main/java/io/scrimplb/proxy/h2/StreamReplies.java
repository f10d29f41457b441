package io.scrimplb.proxy.h2;

import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.exchange.ClientStream;
import io.scrimplb.proxy.exchange.ExchangeRecord;
import io.scrimplb.proxy.http.LocalReply;

/** Sends the proxy's own replies on one stream, and records requests that were refused before an exchange began. */
final class StreamReplies {
    private final H2ClientConnection connection;
    private final StreamOutput output;

    StreamReplies(H2ClientConnection connection, StreamOutput output) {
        this.connection = connection;
        this.output = output;
    }

    /** Answers and records a refused request. */
    void refuse(ClientStream stream, LocalReply reply, boolean json, boolean withBody) {
        String requestId = connection.h2().exchanges().requestIds().next();
        send(reply, json, requestId, withBody);
        account(stream, reply, requestId);
    }

    /** Records a malformed request, whose stream is reset. */
    void malformed(ClientStream stream, String fault) {
        account(
                stream,
                LocalReply.badRequest(fault),
                connection.h2().exchanges().requestIds().next());
    }

    /** Sends a complete reply. */
    void send(LocalReply reply, boolean json, String requestId, boolean withBody) {
        send(reply.render(json, requestId, true, withBody));
    }

    /** Sends a response of this proxy that was rendered in HTTP/1.1 form. */
    void send(byte[] bytes) {
        ResponseFields responses = connection.h2().responseFields();
        EncodedFields head = connection.h2().responseEncoder().head(responses.local(bytes), null);
        int end = responses.localEnd();
        boolean bodiless = end == bytes.length;
        output.fields(head, bodiless);
        if (!bodiless) {
            output.data(Unpooled.wrappedBuffer(bytes, end, bytes.length - end), true);
        }
    }

    private void account(ClientStream stream, LocalReply reply, String requestId) {
        long now = connection.h2().loop().now();
        ExchangeRecord.refused(
                connection.h2().exchanges(), stream, "HTTP/2.0", reply, requestId, now, (int) stream.bytesOut());
    }
}
