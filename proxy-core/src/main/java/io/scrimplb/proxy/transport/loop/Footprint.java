package io.scrimplb.proxy.transport.loop;

import io.netty.channel.Channel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.scrimplb.proxy.transport.socket.KernelSocket;

/**
 * Estimated sizes of the fixed parts of a connection, in bytes. These amounts are charged to the {@link MemoryBudget}.
 * Memory whose size depends on the peer is charged separately.
 *
 * <p>The heap sizes were measured with class histograms on HotSpot 17 with compressed pointers, and rounded up.
 */
public final class Footprint {
    /** The size of one socket, including its pipeline and handler. Also used for a tunnel stream. */
    public static final int SOCKET = 1_900;

    /**
     * The memory used by a TLS engine and its handlers, in bytes. BoringSSL allocates two thirds of it outside the
     * JVM's memory limits.
     */
    public static final int TLS = 8_000;

    /** Additional native memory during a TLS handshake. */
    public static final int HANDSHAKE = 12_000;

    /** Replaces {@link #HANDSHAKE} with the JDK's TLS engine, which keeps every field of a ClientHello as objects. */
    private static final int JDK_HANDSHAKE = 100_000;

    /** The fixed sizes of handshakes include this much input, which is enough for a post-quantum ClientHello. */
    private static final int USUAL_HANDSHAKE_INPUT = 2_560;

    /** Memory per byte of further input, which may consist of tiny names or certificates that each become an object. */
    private static final int HANDSHAKE_INPUT_FACTOR = 32;

    /** The codec of an HTTP/2 connection, without its HPACK table. */
    public static final int HTTP2 = 4_000;

    /** An HTTP/2 stream. */
    public static final int STREAM = 800;

    /** A QUIC connection with its TLS state and HTTP/3 control streams, mostly in native memory. */
    public static final int QUIC = 48_000;

    /** Additional memory during a QUIC handshake. */
    public static final int QUIC_HANDSHAKE = 32_000;

    /** An HTTP/3 stream, which is a channel with a pipeline of its own. */
    public static final int QUIC_STREAM = 3_500;

    /** The memory used by one request or session, not counting the bytes of the request head. */
    public static final int EXCHANGE = 1_200;

    /** Additional memory while a request waits, not counting the bytes and the line index of its copied head. */
    public static final int HELD_REQUEST = 800;

    /** The size of a UDP flow, including its socket and one buffered datagram. */
    public static final int FLOW = 4_200;

    /** The zlib state for one response. Like the zstd state, it is in native memory. */
    public static final int GZIP = 270_000;

    /** The state of zstd for one response, with a window of 64 KiB. */
    public static final int ZSTD = 600_000;

    private static final AttributeKey<Integer> ADDED = AttributeKey.valueOf(Footprint.class, "added");

    private Footprint() {}

    /**
     * Estimates the kernel memory of a socket by assuming that the buffer of each stalled direction is full. A tunnel
     * stream stands for the socket at its far end. Must be called on the channel's event loop.
     */
    public static int ofStalled(Channel channel) {
        return (channel.config().isAutoRead() ? 0 : KernelSocket.receiveBufferBytes(channel))
                + ofStalledOutput(channel);
    }

    /** Like {@link #ofStalled}, for the sending direction alone. */
    public static int ofStalledOutput(Channel channel) {
        return SendBuffer.isSent(channel) ? 0 : KernelSocket.MAX_UNSENT_BYTES;
    }

    /** Returns the additional memory of a TLS handshake of the usual size. */
    public static int ofHandshake(SslHandler tls) {
        return tls.engine() instanceof ReferenceCountedOpenSslEngine ? HANDSHAKE : JDK_HANDSHAKE;
    }

    /** Returns the additional memory of an unfinished TLS or QUIC handshake whose client has sent so many bytes. */
    public static long ofHandshakeInput(long bytes) {
        return HANDSHAKE_INPUT_FACTOR * Math.max(0, bytes - USUAL_HANDSHAKE_INPUT);
    }

    /** Records extra memory that a TLS connection retains from its handshake until it closes. */
    public static void add(Channel channel, int bytes) {
        channel.attr(ADDED).set(bytes);
    }

    /** Returns the footprint of a socket, including any TLS state. Must be called on its event loop. */
    public static int of(Channel channel) {
        if (channel.pipeline().get(SslHandler.class) == null) {
            return SOCKET;
        }
        return SOCKET + TLS + (channel.hasAttr(ADDED) ? channel.attr(ADDED).get() : 0);
    }
}
