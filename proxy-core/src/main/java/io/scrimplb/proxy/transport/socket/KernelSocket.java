package io.scrimplb.proxy.transport.socket;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accesses Linux TCP socket options and statistics that Netty has no portable API for. They are available only on open
 * epoll channels. For other channels, setters do nothing and getters return 0. Each call makes a system call and must
 * run on the channel's event loop.
 */
public final class KernelSocket {
    /**
     * Maximum amount of data that may wait in a socket's kernel buffer before being sent. Without it, a peer that stops
     * reading could tie up 4 MB. Data that has been sent but not yet acknowledged does not count, so the limit does not
     * reduce throughput.
     */
    public static final int MAX_UNSENT_BYTES = 64 * 1024;

    /**
     * A smaller limit on unsent data, for clients that connect while memory is low. It saves memory at the cost of more
     * system calls.
     */
    private static final int SCARCE_UNSENT_BYTES = 4 * 1024;

    /**
     * The maximum TCP segment size on loopback. Smaller segments make Linux use smaller send buffers, at no cost in
     * throughput. An unread response then takes 0.6 MB instead of 4 MB.
     */
    private static final int LOOPBACK_SEGMENT_BYTES = 7_000;

    /**
     * The receive buffer for a near peer, which carries about 1 Gbit/s at {@link #NEAR_MICROS}. It fills up whenever the
     * other side of the transfer is slower, and the kernel would let it grow to many megabytes.
     */
    private static final int RECEIVE_BUFFER_BYTES = 128 * 1024;

    /** The receive buffer for a near endpoint if socket memory is tight. It carries over 1 Gbit/s within one machine. */
    private static final int SMALL_RECEIVE_BUFFER_BYTES = 48 * 1024;

    /** The receive buffer for bulk data from a near peer. The system's net.core.rmem_max may allow only less. */
    public static final int LARGE_RECEIVE_BUFFER_BYTES = 1024 * 1024;

    /** Present if a socket has the small or the large receive buffer. */
    private static final AttributeKey<Integer> UNUSUAL_BUFFER_BYTES =
            AttributeKey.valueOf(KernelSocket.class, "buffer");

    /** A peer is near if the round trip is shorter than this. */
    private static final long NEAR_MICROS = 1_000;

    private static final int SOL_TCP = 6;
    private static final int TCP_MAXSEG = 2;
    private static final int TCP_CORK = 3;
    private static final int TCP_WINDOW_CLAMP = 10;
    private static final int TCP_INFO = 11;
    private static final int TCP_NOTSENT_LOWAT = 25;

    // Offsets into struct tcp_info, and the number of bytes to read.
    private static final int STATE = 0;
    private static final int NOTSENT_BYTES = 144;
    private static final int MIN_RTT = 148;
    private static final int INFO_BYTES = 152;

    /** The state of a connection that has ended, for example by a reset. */
    private static final int TCP_CLOSE = 7;

    private static final Logger log = LoggerFactory.getLogger(KernelSocket.class);

    private KernelSocket() {}

    /**
     * Limits the unsent data that the kernel buffers for a socket to {@link #MAX_UNSENT_BYTES}. Accepted connections
     * inherit the limit from their listening socket.
     */
    public static void limitUnsent(Channel channel) {
        set(channel, TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }

    /** Like {@link #limitUnsent(Channel)}, for a socket that has no channel yet. */
    public static void limitUnsent(Socket socket) throws IOException {
        socket.setIntOpt(SOL_TCP, TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }

    /** Lowers the socket's limit on unsent data to {@link #SCARCE_UNSENT_BYTES}, to save memory. */
    public static void minimiseUnsent(Channel channel) {
        set(channel, TCP_NOTSENT_LOWAT, SCARCE_UNSENT_BYTES);
    }

    /** Sets whether the socket holds back a segment that is not full. Turning this off sends the segment. */
    public static void setCorked(Channel channel, boolean corked) {
        set(channel, TCP_CORK, corked ? 1 : 0);
    }

    /** Applies {@link #LOOPBACK_SEGMENT_BYTES} to a socket that has not connected yet. */
    public static void limitSegments(Channel channel) {
        set(channel, TCP_MAXSEG, LOOPBACK_SEGMENT_BYTES);
    }

    /**
     * Fixes the size of a connected socket's receive buffer if the peer is near. The buffer for a distant peer is left
     * to the kernel, which adapts it to the line. With NIO, only loopback is known to be near.
     */
    public static void limitReceiveBuffer(Channel channel) {
        fixReceiveBuffer(channel, RECEIVE_BUFFER_BYTES);
    }

    /** Like {@link #limitReceiveBuffer}, with {@link #LARGE_RECEIVE_BUFFER_BYTES}. Returns whether it was applied. */
    public static boolean enlargeReceiveBuffer(Channel channel) {
        if (!fixReceiveBuffer(channel, LARGE_RECEIVE_BUFFER_BYTES)) {
            return false;
        }
        // Older kernels would keep the window of the first buffer.
        set(channel, TCP_WINDOW_CLAMP, LARGE_RECEIVE_BUFFER_BYTES);
        channel.attr(UNUSUAL_BUFFER_BYTES).set(LARGE_RECEIVE_BUFFER_BYTES);
        return true;
    }

    private static boolean fixReceiveBuffer(Channel channel, int wantedBytes) {
        if (!(channel instanceof SocketChannel socket) || channel.hasAttr(UNUSUAL_BUFFER_BYTES) || !isNear(socket)) {
            return false;
        }
        try {
            // Never shrink the buffer, because the peer may use the window that it was offered. Linux doubles the
            // value.
            int bytes = Math.max(wantedBytes, socket.config().getReceiveBufferSize());
            socket.config().setReceiveBufferSize(bytes / 2);
            return true;
        } catch (ChannelException e) {
            log.debug("could not set the size of a receive buffer: {}", e.getMessage());
            return false;
        }
    }

    /** Applies {@link #SMALL_RECEIVE_BUFFER_BYTES} to a socket that has not connected, and so has offered no window yet. */
    public static void useSmallReceiveBuffer(Channel channel) {
        channel.config().setOption(ChannelOption.SO_RCVBUF, SMALL_RECEIVE_BUFFER_BYTES / 2);
        channel.attr(UNUSUAL_BUFFER_BYTES).set(SMALL_RECEIVE_BUFFER_BYTES);
        // A few segments must fit into the buffer.
        limitSegments(channel);
    }

    /** Returns the size of a socket's receive buffer without a system call. A distant peer's buffer can be larger. */
    public static int receiveBufferBytes(Channel channel) {
        return channel.hasAttr(UNUSUAL_BUFFER_BYTES)
                ? channel.attr(UNUSUAL_BUFFER_BYTES).get()
                : RECEIVE_BUFFER_BYTES;
    }

    /** Returns whether the peer of a connected socket is less than {@link #NEAR_MICROS} away. */
    public static boolean isNear(Channel socket) {
        return (socket.remoteAddress() instanceof InetSocketAddress peer
                        && peer.getAddress().isLoopbackAddress())
                || (socket instanceof EpollSocketChannel && roundTripMicros(socket) < NEAR_MICROS);
    }

    /** Bytes that the kernel has accepted and still has to send, or 0 without the native transport. */
    public static int unsentBytes(Channel channel) {
        ByteBuffer info = info(channel);
        // After a reset, Linux discards the unsent data but keeps reporting its size.
        return info.get(STATE) == TCP_CLOSE ? 0 : info.getInt(NOTSENT_BYTES);
    }

    /** The shortest round trip so far, in microseconds. */
    public static long roundTripMicros(Channel channel) {
        return Integer.toUnsignedLong(info(channel).getInt(MIN_RTT));
    }

    private static void set(Channel channel, int option, int value) {
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket && socket.isOpen()) {
            try {
                socket.setIntOpt(SOL_TCP, option, value);
            } catch (IOException | RuntimeException e) {
                log.debug("could not set option {} of a socket: {}", option, e.getMessage());
            }
        }
    }

    private static ByteBuffer info(Channel channel) {
        ByteBuffer value = ByteBuffer.allocate(INFO_BYTES).order(ByteOrder.nativeOrder());
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket && socket.isOpen()) {
            try {
                socket.getRawOpt(SOL_TCP, TCP_INFO, value);
            } catch (IOException | RuntimeException e) {
                log.debug("could not read the state of a socket: {}", e.getMessage());
            }
        }
        return value;
    }
}
