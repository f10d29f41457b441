package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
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
    private static final int MAX_UNSENT_BYTES = 64 * 1024;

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
     * The largest receive buffer. Recent kernels grow a buffer to 32 MB on a long line, so a single paused transfer would
     * exceed {@link MemoryBudget#CLIENT_SHARE_BYTES} and be closed.
     */
    private static final int MAX_RECEIVE_BUFFER_BYTES = 8 << 20;

    private static final int SOL_SOCKET = 1;
    private static final int SO_RCVBUF = 8;
    private static final int SO_BUF_LOCK = 72;
    private static final int SOCK_RCVBUF_LOCK = 2;
    private static final int SO_MEMINFO = 55;
    private static final int SOL_TCP = 6;
    private static final int TCP_MAXSEG = 2;
    private static final int TCP_WINDOW_CLAMP = 10;
    private static final int TCP_INFO = 11;
    private static final int TCP_NOTSENT_LOWAT = 25;

    // Offsets into the SO_MEMINFO array, and the number of bytes to read.
    private static final int RMEM_ALLOC = 0;
    private static final int RCVBUF = 4;
    private static final int WMEM_QUEUED = 20;
    private static final int MEMINFO_BYTES = 24;

    // Offsets into struct tcp_info, and the number of bytes to read.
    private static final int STATE = 0;
    private static final int BYTES_ACKED = 120;
    private static final int BYTES_RECEIVED = 128;
    private static final int NOTSENT_BYTES = 144;
    private static final int MIN_RTT = 148;
    private static final int INFO_BYTES = 152;

    /** The state of a connection that has ended, for example by a reset. */
    private static final int TCP_CLOSE = 7;

    private static final Logger log = LoggerFactory.getLogger(KernelSocket.class);

    /** The kernel memory used by a socket's receive and send queues. The values match the output of {@code ss -m}. */
    record Queues(int receiveBytes, int sendBytes, int receiveBufferBytes) {}

    private KernelSocket() {}

    static boolean isAvailable(Channel channel) {
        return channel instanceof EpollSocketChannel;
    }

    /**
     * Limits the unsent data that the kernel buffers for a socket to {@link #MAX_UNSENT_BYTES}. Accepted connections
     * inherit the limit from their listening socket.
     */
    static void limitUnsent(Channel channel) {
        set(channel, TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }

    /** Lowers the socket's limit on unsent data to {@link #SCARCE_UNSENT_BYTES}, to save memory. */
    static void minimiseUnsent(Channel channel) {
        set(channel, TCP_NOTSENT_LOWAT, SCARCE_UNSENT_BYTES);
    }

    /** Applies {@link #LOOPBACK_SEGMENT_BYTES} to a socket that has not connected yet. */
    static void limitSegments(Channel channel) {
        set(channel, TCP_MAXSEG, LOOPBACK_SEGMENT_BYTES);
    }

    /**
     * Sets the socket's maximum TCP receive window. Call this after enlarging a connected socket's receive buffer,
     * because the kernel does not raise the maximum by itself.
     */
    static void setMaxWindow(Channel channel, int bytes) {
        set(channel, TCP_WINDOW_CLAMP, bytes);
    }

    static Queues queues(Channel channel) {
        ByteBuffer memory = get(channel, SOL_SOCKET, SO_MEMINFO, MEMINFO_BYTES);
        return new Queues(memory.getInt(RMEM_ALLOC), memory.getInt(WMEM_QUEUED), memory.getInt(RCVBUF));
    }

    /** Stops the growth of a receive buffer that has exceeded {@link #MAX_RECEIVE_BUFFER_BYTES}. */
    static void limitReceiveBuffer(Channel channel, Queues measured) {
        if (measured.receiveBufferBytes() <= MAX_RECEIVE_BUFFER_BYTES) {
            return;
        }
        // The kernel doubles the requested size.
        int requestedBytes = MAX_RECEIVE_BUFFER_BYTES / 2;
        if (maxRequestedReceiveBytes() >= requestedBytes) {
            set(channel, SOL_SOCKET, SO_RCVBUF, requestedBytes);
        } else {
            // A request would be reduced to a size that is too small for the line, so keep the current size.
            set(channel, SOL_SOCKET, SO_BUF_LOCK, SOCK_RCVBUF_LOCK);
        }
    }

    /**
     * Brings a receive buffer close to a limit. Only the kernel can grow a buffer beyond {@code net.core.rmem_max}, and it
     * is allowed to do so while there is room for the size to double. If it overshoots by up to a half, the buffer keeps
     * that size, because any size that we could request would be far too small for the line.
     *
     * @param maxRequestedBytes the value of {@code net.core.rmem_max}
     */
    static void fitReceiveBuffer(Channel channel, int currentBytes, int limitBytes, long maxRequestedBytes) {
        if (currentBytes > limitBytes + limitBytes / 2 || maxRequestedBytes >= limitBytes / 2) {
            set(channel, SOL_SOCKET, SO_RCVBUF, limitBytes / 2);
            setMaxWindow(channel, limitBytes);
        } else {
            set(channel, SOL_SOCKET, SO_BUF_LOCK, currentBytes > limitBytes / 2 ? SOCK_RCVBUF_LOCK : 0);
        }
    }

    /** Returns {@code net.core.rmem_max}, or 0 if it is unavailable. */
    static long maxRequestedReceiveBytes() {
        try {
            return Long.parseLong(
                    Files.readAllLines(Path.of("/proc/sys/net/core/rmem_max")).get(0));
        } catch (IOException e) {
            return 0;
        }
    }

    /** Returns the number of bytes received, plus the number of sent bytes that the peer has acknowledged. */
    static long transferredBytes(Channel channel) {
        ByteBuffer info = get(channel, SOL_TCP, TCP_INFO, INFO_BYTES);
        return info.getLong(BYTES_ACKED) + info.getLong(BYTES_RECEIVED);
    }

    /** Bytes that the kernel has accepted and still has to send, or 0 without the native transport. */
    public static int unsentBytes(Channel channel) {
        ByteBuffer info = get(channel, SOL_TCP, TCP_INFO, INFO_BYTES);
        // After a reset, Linux discards the unsent data but keeps reporting its size.
        return info.get(STATE) == TCP_CLOSE ? 0 : info.getInt(NOTSENT_BYTES);
    }

    /** The shortest round trip so far, in microseconds. */
    public static long roundTripMicros(Channel channel) {
        return Integer.toUnsignedLong(
                get(channel, SOL_TCP, TCP_INFO, INFO_BYTES).getInt(MIN_RTT));
    }

    private static void set(Channel channel, int option, int value) {
        set(channel, SOL_TCP, option, value);
    }

    private static void set(Channel channel, int level, int option, int value) {
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket && socket.isOpen()) {
            try {
                socket.setIntOpt(level, option, value);
            } catch (IOException | RuntimeException e) {
                log.debug("could not set option {} of a socket: {}", option, e.getMessage());
            }
        }
    }

    private static ByteBuffer get(Channel channel, int level, int option, int bytes) {
        ByteBuffer value = ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
        if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket && socket.isOpen()) {
            try {
                socket.getRawOpt(level, option, value);
            } catch (IOException | RuntimeException e) {
                log.debug("could not read option {} of a socket: {}", option, e.getMessage());
            }
        }
        return value;
    }
}
