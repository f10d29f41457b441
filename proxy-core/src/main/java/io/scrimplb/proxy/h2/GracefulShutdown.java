package io.scrimplb.proxy.h2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;

/**
 * Closes a client connection without losing requests (RFC 9113, 6.8). The first GOAWAY asks the client to stop opening
 * streams, while requests in transit are still served. Once the client has received it, a second GOAWAY announces the
 * last stream ID. Runs on the connection's event loop.
 */
final class GracefulShutdown {
    /** How long to wait for the answer to the PING that follows the first GOAWAY. */
    private static final long ANSWER_NANOS = 1_000_000_000L;

    private boolean begun;
    private boolean complete;
    private long begunNanos;

    boolean hasBegun() {
        return begun;
    }

    void begin(H2Codec codec, ChannelHandlerContext ctx, long nowNanos) {
        begun = true;
        begunNanos = nowNanos;
        codec.goAway(Integer.MAX_VALUE, Http2Error.NO_ERROR);
        codec.encoder().writePing(ctx, false, nowNanos, ctx.newPromise());
    }

    /**
     * Sends the final GOAWAY once the client has confirmed the first one, or has failed to do so within a second.
     *
     * @param acknowledged whether the client has answered the PING that followed the first GOAWAY
     */
    void complete(H2Codec codec, boolean acknowledged, long nowNanos) {
        if (begun && !complete && (acknowledged || nowNanos - begunNanos > ANSWER_NANOS)) {
            complete = true;
            codec.goAway(codec.connection().remote().lastStreamCreated(), Http2Error.NO_ERROR);
        }
    }

    /** Whether both GOAWAY frames are sent, so that the connection can close after its last stream. */
    boolean isComplete() {
        return complete;
    }
}
