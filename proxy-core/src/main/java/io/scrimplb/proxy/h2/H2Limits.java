package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.workaround.ClientDistance;

/**
 * The limits of a client's HTTP/2 connection and the SETTINGS that announce them. The public constants are also used
 * for HTTP/3. See {@link AbuseGuard} for limits on useless frames.
 */
public final class H2Limits {
    /** Maximum number of concurrent streams. RFC 9113, 6.5.2 recommends at least 100. */
    public static final int MAX_STREAMS = 128;

    /**
     * Stream limit for a client that has recently exhausted the memory budget. It matches a browser's concurrency over
     * HTTP/1.1.
     */
    public static final int THROTTLED_STREAMS = 6;

    /**
     * Initial receive window of a stream, which is similar to that of nginx and HAProxy. See {@link ClientDistance}.
     */
    public static final int STREAM_WINDOW_BYTES = 67 * 1024;

    /**
     * Receive window of a connection, large enough that one stalled stream uses only a small part. See {@link
     * H2Resources#hasSpareMemory}. HTTP/3 needs a larger window.
     */
    public static final int CONNECTION_WINDOW_BYTES = 512 * 1024;

    /**
     * Amount of request data that a connection may always buffer, even when memory is low. It matches the limit for
     * HTTP/1.1.
     */
    static final int FAIR_BYTES = 64 * 1024;

    /**
     * The proxy stops reading from a client once about this many bytes are waiting to be sent to it (measured above the
     * channel's low water mark). This stops a client that keeps sending requests or PINGs without reading the replies.
     * Ordinary downloads never reach the limit, because body data is paused earlier.
     */
    static final int MAX_UNSENT_BYTES = 256 * 1024;

    private H2Limits() {}

    /** Returns the SETTINGS sent to clients, which enable WebSockets (RFC 8441, 3). */
    static Http2Settings settings(LimitSpec limits) {
        return new Http2Settings()
                .maxConcurrentStreams(MAX_STREAMS)
                .initialWindowSize(STREAM_WINDOW_BYTES)
                .maxHeaderListSize(limits.headerBytes())
                .connectProtocolEnabled(true);
    }
}
