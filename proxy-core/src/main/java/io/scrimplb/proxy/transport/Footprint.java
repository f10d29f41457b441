package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;

/**
 * Bytes of heap that the fixed parts of a connection count as in the {@link MemoryBudget}. The figures come from class histograms of
 * HotSpot 17 with compressed pointers, rounded up. Whatever a peer can make larger is added by its owner.
 */
public final class Footprint {
    /** A socket with its pipeline and its handler, or a stream of a tunnel. */
    public static final int SOCKET = 1_900;

    /** A TLS engine with its handlers. BoringSSL takes two thirds of it from the C library, for which the JVM has no limit. */
    public static final int TLS = 8_000;

    /** More during a TLS handshake, from the C library too. */
    public static final int HANDSHAKE = 12_000;

    /** More during a handshake that asks for a client certificate: the engine collects the whole chain. */
    public static final int CLIENT_CHAIN = 32_000;

    /** The codec of an HTTP/2 connection, without its HPACK table. */
    public static final int HTTP2 = 4_000;

    /** An HTTP/2 stream. */
    public static final int STREAM = 800;

    /** A QUIC connection with its TLS state and the control streams of HTTP/3. Most of it comes from the C library. */
    public static final int QUIC = 48_000;

    /** More during a QUIC handshake. */
    public static final int QUIC_HANDSHAKE = 32_000;

    /** An HTTP/3 stream, which is a channel with a pipeline of its own. */
    public static final int QUIC_STREAM = 3_500;

    /** A request or a session, without the bytes of its head. */
    public static final int EXCHANGE = 1_200;

    /** A UDP flow with its socket, and with one datagram that waits or is kept for another endpoint. */
    public static final int FLOW = 4_200;

    /** The state of zlib for one response. Like that of zstd, it comes from the C library. */
    public static final int GZIP = 270_000;

    /** The state of zstd for one response, with a window of 64 KiB. */
    public static final int ZSTD = 600_000;

    private static final AttributeKey<Integer> ADDED = AttributeKey.valueOf(Footprint.class, "added");

    private Footprint() {}

    /** Counts what a TLS connection keeps from its handshake until it closes. */
    public static void add(Channel channel, int bytes) {
        channel.attr(ADDED).set(bytes);
    }

    /** A socket, with TLS if it has that. To be called on its event loop. */
    public static int of(Channel channel) {
        if (channel.pipeline().get(SslHandler.class) == null) {
            return SOCKET;
        }
        return SOCKET + TLS + (channel.hasAttr(ADDED) ? channel.attr(ADDED).get() : 0);
    }
}
