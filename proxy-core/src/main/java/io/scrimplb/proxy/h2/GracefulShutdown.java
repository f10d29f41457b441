package io.scrimplb.proxy.h2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;

/**
 * Closes a client connection without losing requests, by sending two GOAWAY frames (RFC 9113, 6.8). The first frame
 * asks the client to stop opening streams. The second follows after requests in transit have had time to arrive, and
 * names the last stream that will be served. Runs on the connection's event loop.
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
     * Sends the final GOAWAY if it is due. It is due when the client confirms the first GOAWAY, or after a one-second
     * timeout.
     *
     * @param acknowledged whether the client has confirmed by answering our PING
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
