package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.exchange.ResponsePipeline.Step;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.telemetry.ErrorCause;
import org.jspecify.annotations.Nullable;

/**
 * The way back of an {@link Exchange}. Forwards the response from the {@link EndpointStream} through the stages to the client, at the
 * client's speed. If the endpoint fails, decides between a retry, an error reply and a cut response.
 *
 * <p>Belongs to one exchange, and is used again with it. A call may end the exchange.
 */
public final class ResponseRelay {
    private final Exchange exchange;
    private final RequestFacts facts;
    private final OutgoingRequest request;
    private final EndpointSearch search;
    private final ExchangeProgress progress;
    private final ExchangeRecord accounting;

    /** Whether the response began before the whole request was sent, so that the connection cannot take another. Set with each head. */
    private boolean answeredEarly;

    ResponseRelay(
            Exchange exchange,
            RequestFacts facts,
            OutgoingRequest request,
            EndpointSearch search,
            ExchangeProgress progress,
            ExchangeRecord accounting) {
        this.exchange = exchange;
        this.facts = facts;
        this.request = request;
        this.search = search;
        this.progress = progress;
        this.accounting = accounting;
    }

    /** Forwards an interim response (1xx). Some applications send many of them to show that they are still working. */
    public void interim(ResponseHead head) {
        progress.interim();
        if (facts.modern && !isPreflight()) {
            facts.responseEdits.dropReserved(head.lines);
            exchange.client().interim(head);
            written();
        }
    }

    private boolean isPreflight() {
        return facts.rewritten != null && facts.rewritten.isPreflight();
    }

    /**
     * Forwards the head of the final response.
     *
     * @param body is set up to read the body that follows
     */
    public void head(ResponseHead head, MessageBody body) {
        if (head.status < 300 && exchange.client().mustUpgrade()) {
            exchange.fail(LocalReply.BAD_RESPONSE);
            return;
        }
        DeclineReason declined = search.declined(head, facts.responseEdits);
        if (declined != null && !progress.hasInterims()) {
            exchange.dropEndpoint();
            search.afterDecline(declined, head.status);
            return;
        }
        facts.responseEdits.dropReserved(head.lines);
        search.setCookie(head, facts.responseEdits);
        responded(head.status);
        if (head.lines.contentLength == HeaderLines.NO_LENGTH) {
            search.attempt().openEnded(head.isEventStream());
        }
        MessageBody framing = body;
        if (facts.stages != null) {
            try {
                framing = facts.stages.head(head, body, facts);
            } catch (Throwable e) {
                exchange.extensionFailed(e);
                return;
            }
            exchange.charge();
        }
        progress.startResponse();
        facts.connectionLogin |= head.connectionLogin;
        EndpointStream from = exchange.endpoint();
        answeredEarly = !request.done() || from == null || !from.isSent();
        request.drop();
        exchange.client().responseHead(head, facts, framing, request.done());
        written();
    }

    /**
     * Forwards a part of the response's body.
     *
     * @param part is released here
     * @param last whether the response ends with it, trailer included
     */
    public void body(ByteBuf part, boolean last) {
        exchange.ticket().received(part.readableBytes());
        ResponsePipeline stages = facts.stages;
        if (stages != null && stages.transforms()) {
            transform(stages, part, Step.CONTINUE);
            return;
        }
        exchange.client().responseBody(part, last);
        written();
    }

    /** The client's connection, if the body may go into it without passing {@link #body}; else null. */
    public @Nullable Channel bypass() {
        return facts.stages != null && facts.stages.transforms()
                ? null
                : exchange.client().plainChannel();
    }

    /** So many bytes of the body went into the {@link #bypass}. */
    public void bypassed(int bytes) {
        exchange.client().countOut(bytes);
        written();
    }

    /** Sends what the stages make of a part of the body. Returns false if the exchange has ended. */
    private boolean transform(ResponsePipeline stages, ByteBuf part, Step step) {
        ByteBuf output;
        try {
            output = stages.transform(part, step);
        } catch (Throwable e) {
            exchange.extensionFailed(e);
            return false;
        }
        exchange.charge();
        if (output != null) {
            exchange.client().responseBody(output, false);
        }
        written();
        return facts.stages == stages;
    }

    private void written() {
        progress.advanced(exchange.now());
        followClient();
    }

    /** Stops reading from the endpoint while the client takes no more. */
    private void followClient() {
        EndpointStream from = exchange.endpoint();
        if (from != null && !exchange.client().isWritable()) {
            from.setReading(false);
            Channel own = from.ownChannel();
            if (own != null) {
                exchange.responseWaits(own, from.remainingBytes());
            }
        }
    }

    /** Sends what waits for the client, also in the stages. */
    public void flush() {
        ClientStream to = exchange.client();
        ResponsePipeline stages = facts.stages;
        if (stages != null && stages.needsFlush()) {
            transform(stages, Unpooled.EMPTY_BUFFER, Step.FLUSH);
        }
        to.flush();
        // Short pieces reach the socket only now.
        followClient();
    }

    /**
     * The response is complete.
     *
     * @param reusable whether the endpoint takes another request on the connection
     * @param trailers trailer lines that were not part of the body, each with its CRLF; may be empty
     */
    public void end(EndpointStream connection, boolean reusable, byte[] trailers) {
        exchange.forgetEndpoint();
        search.attempt().end(Outcome.ANSWERED);
        search.giveBack(
                connection, reusable && request.done() && !answeredEarly, facts.connectionLogin, exchange.client());
        byte[] passed = isPreflight() ? new byte[0] : trailers;
        ResponsePipeline stages = facts.stages;
        if (stages == null || !stages.transforms()) {
            exchange.client().responseEnd(passed);
            exchange.finish(null);
        } else if (transform(stages, Unpooled.EMPTY_BUFFER, Step.FINISH)) {
            exchange.client().responseEnd(stages.end(passed, exchange.client()));
            exchange.finish(null);
        }
    }

    /**
     * The endpoint switched protocols (101). From now on bytes pass unchanged in both directions.
     *
     * @param afterHead bytes after the response's head; the caller releases them
     * @return null if the exchange accepts the switch, else the fault as a constant text
     */
    public @Nullable String upgraded(ResponseHead head, EndpointStream connection, ByteBuf afterHead) {
        String fault = UpgradedExchange.fault(head, facts, request.done() && connection.isSent());
        if (fault != null) {
            return fault;
        }
        facts.responseEdits.dropReserved(head.lines);
        responded(head.status);
        search.attempt().openEnded(true);
        request.drop();
        exchange.forgetEndpoint();
        exchange.ticket().end(false);
        ClientStream from = exchange.client();
        UpgradedExchange upgrade = new UpgradedExchange(from, search.attempt(), accounting);
        from.upgraded(head, upgrade, connection, afterHead, exchange.deadlines().tunnelIdle());
        return null;
    }

    private void responded(int status) {
        search.attempt()
                .responded(status, request.endNanos(), exchange.client().peer().inet());
        accounting.responded(status);
    }

    /**
     * The endpoint's response is invalid. The caller closes the connection or stream.
     *
     * @param fault what is wrong, as a constant text
     * @param excerpt the invalid bytes, see {@link io.scrimplb.proxy.http.MessageExcerpt}; may be empty
     */
    public void badResponse(@Nullable String fault, String excerpt) {
        search.logBadResponse(String.valueOf(fault), excerpt);
        exchange.forgetEndpoint();
        exchange.fail(LocalReply.BAD_RESPONSE);
    }

    /** The endpoint's connection ended before the response did. Sends the request again if that is safe. */
    public void endpointLost(EndpointStream connection) {
        exchange.forgetEndpoint();
        if (progress.responseStarted() || (progress.hasInterims() && facts.modern)) {
            exchange.fail(LocalReply.UPSTREAM_RESET);
        } else if (connection.answering()) {
            badResponse("the connection ended inside the head", "");
        } else if (!request.mayResend(connection.untouched())) {
            exchange.fail(LocalReply.UPSTREAM_RESET);
        } else {
            search.lost(connection);
        }
    }

    /** The endpoint has reset its HTTP/2 stream before the end of the response. */
    public void endpointReset(EndpointStream stream, Http2Error code) {
        ClientStream to = exchange.client();
        if (!to.takesReset() || (stream.untouched() && request.mayResend(true))) {
            endpointLost(stream);
            return;
        }
        exchange.forgetEndpoint();
        if (code == Http2Error.CANCEL) {
            // A gRPC server does this at the deadline that the client has set.
            search.attempt().end(Outcome.ABANDONED);
        } else if (!progress.responseStarted()) {
            accounting.failed(ErrorCause.UPSTREAM_RESET);
        }
        exchange.end(progress.responseStarted() ? ErrorCause.RESPONSE_CUT : ErrorCause.UPSTREAM_RESET);
        to.reset(code);
    }

    /** The response ends with a gRPC status that blames the server. Call it between its head and its end. */
    public void callFailed() {
        search.attempt().failedAfterHead(exchange.client().peer().inet());
        accounting.failed(ErrorCause.GRPC_ERROR);
    }
}
