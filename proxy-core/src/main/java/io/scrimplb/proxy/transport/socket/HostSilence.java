package io.scrimplb.proxy.transport.socket;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;

/**
 * Indicates whether a connection's remote host is still acknowledging packets.
 *
 * <p>Used to distinguish a dead host from a slow application. A live host acknowledges data and keepalive probes even
 * if its application is busy (RFC 9293, 3.8.4).
 */
public enum HostSilence {
    /**
     * There is no sign of missing acknowledgements. Either the host is responding, or the connection is an NIO socket
     * or a tunnel stream, for which we cannot tell.
     */
    NONE,
    /** Some acknowledgements are missing, possibly because of a short outage. */
    SHORT,
    /** Nothing was acknowledged for six seconds or more. */
    GONE;

    private static final int PROBE_SECONDS = 1;

    /**
     * The kernel's limit on unanswered keepalive probes. We use the Linux maximum, because the proxy makes its own
     * decision to close the connection.
     */
    private static final int MAX_PROBES = 127;

    private static final TcpKeepAlive PROBING = new TcpKeepAlive(PROBE_SECONDS, PROBE_SECONDS, MAX_PROBES);

    private static final int LOST_PROBES = 7;

    /**
     * The number of unanswered retransmissions after which the host is considered dead. Linux retransmits after 0.2,
     * 0.6, 1.4, 3 and 6.2 s at the earliest.
     */
    private static final int LOST_RETRANSMISSIONS = 5;

    /** How long to wait for the last retransmission to be acknowledged. */
    private static final int ANSWER_MILLIS = 500;

    /**
     * A client with a paused download is considered gone after three unanswered TCP probes. The kernel sends these
     * probes up to 2 minutes apart.
     */
    private static final int LOST_CLIENT_PROBES = 3;

    /**
     * Minimum time without an acknowledgement before a client that has paused a download is considered gone. This lets
     * the download survive a short network outage.
     */
    private static final int CLIENT_OUTAGE_MILLIS = 45_000;

    /**
     * Queries the kernel about a connection, which takes at least two system calls. From the first call on, the kernel
     * sends a keepalive probe every second. Must be called on the connection's event loop.
     */
    public static HostSilence of(Channel connection) {
        try {
            if (connection instanceof EpollSocketChannel socket) {
                PROBING.enable(socket);
                EpollTcpInfo info = socket.tcpInfo();
                return of(info.probes(), info.retransmits(), info.lastDataSent());
            }
            return NONE;
        } catch (ChannelException justClosed) {
            return SHORT;
        }
    }

    /**
     * Returns whether a client has become unreachable during a paused download. Always false for QUIC, which has its
     * own idle timeout. Call this on the connection's event loop.
     *
     * <p>A paused HTTP/2 download sends no packets, so this method enables TCP keepalive to probe the client.
     */
    public static boolean isPausedClientGone(Channel connection) {
        TcpKeepAlive.USUAL.enable(connection);
        if (!(connection instanceof EpollSocketChannel socket)) {
            return false;
        }
        try {
            EpollTcpInfo info = socket.tcpInfo();
            boolean dataIsLost =
                    info.lastAckRecv() > info.lastDataSent() && of(0, info.retransmits(), info.lastDataSent()) == GONE;
            return info.lastAckRecv() >= CLIENT_OUTAGE_MILLIS && (dataIsLost || info.probes() >= LOST_CLIENT_PROBES);
        } catch (ChannelException justClosed) {
            return true;
        }
    }

    private static HostSilence of(int probes, int retransmissions, long sentMillisAgo) {
        if (probes >= LOST_PROBES || (retransmissions >= LOST_RETRANSMISSIONS && sentMillisAgo >= ANSWER_MILLIS)) {
            return GONE;
        }
        return probes > 0 || retransmissions > 0 ? SHORT : NONE;
    }
}
