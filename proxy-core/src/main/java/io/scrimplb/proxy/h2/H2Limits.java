package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.workaround.ClientDistance;

/** Limits of a client's connection and the SETTINGS that announce them. See {@link AbuseGuard} for limits on useless frames. HTTP/3 has the public ones too. */
public final class H2Limits {
    /** Streams open at the same time. RFC 9113, 6.5.2 recommends at least 100. */
    public static final int MAX_STREAMS = 128;

    /** The same for a client that has just used up the memory budget: as many requests as a browser sends by HTTP/1.1. */
    public static final int THROTTLED_STREAMS = 6;

    /**
     * What a client may send on a stream before the endpoint accepts any of it: about as much as nginx and HAProxy allow.
     * See {@link ClientDistance}.
     */
    public static final int STREAM_WINDOW_BYTES = 67 * 1024;

    /**
     * The same for all streams of a connection together. One stalled stream leaves most of it to the others. See {@link
     * H2Resources#hasSpareMemory}. HTTP/3 needs a larger window.
     */
    public static final int CONNECTION_WINDOW_BYTES = 512 * 1024;

    /** What a client may always send ahead, however little memory is left: as much as on an HTTP/1.1 connection. */
    static final int FAIR_BYTES = 64 * 1024;

    /**
     * Bytes beyond the low water mark that may wait for the socket before reading stops. Data stops at the high water mark.
     * Only response heads and answers to control frames go beyond it, and a client that reads takes those.
     */
    static final int MAX_UNSENT_BYTES = 256 * 1024;

    private H2Limits() {}

    /** The SETTINGS for clients. They allow WebSockets (RFC 8441, 3). */
    static Http2Settings settings(LimitSpec limits) {
        return new Http2Settings()
                .maxConcurrentStreams(MAX_STREAMS)
                .initialWindowSize(STREAM_WINDOW_BYTES)
                .maxHeaderListSize(limits.headerBytes())
                .connectProtocolEnabled(true);
    }
}
