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
     * The reduced limit on concurrent streams for a client that has recently exhausted the memory budget. Six is still
     * workable: browsers make no more parallel requests than that over HTTP/1.1.
     */
    public static final int THROTTLED_STREAMS = 6;

    /** Initial receive window of a stream. HAProxy and nginx use similar sizes. See {@link ClientDistance}. */
    public static final int STREAM_WINDOW_BYTES = 67 * 1024;

    /**
     * Receive window of an HTTP/2 connection. It is much larger than a stream's window, so that one stalled stream
     * cannot block the others. See {@link H2Resources#hasSpareMemory}.
     */
    public static final int CONNECTION_WINDOW_BYTES = 512 * 1024;

    /**
     * How many bytes of request data an HTTP/2 connection may always buffer, even when memory is low. This matches what
     * an HTTP/1.1 connection may buffer.
     */
    static final int FAIR_BYTES = 64 * 1024;

    /**
     * An attacker can exhaust our memory by sending requests or PINGs without reading the replies. We therefore stop
     * reading from a client once 256 KiB of output has piled up beyond normal buffering.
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
