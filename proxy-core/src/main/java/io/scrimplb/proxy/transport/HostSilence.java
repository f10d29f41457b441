package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;

/**
 * Indicates whether the remote host of a connection is still acknowledging packets.
 *
 * <p>This tells an unreachable host from a slow application. The host's kernel acknowledges data and keepalive probes
 * (RFC 9293, 3.8.4) even if the application is too busy to respond.
 */
public enum HostSilence {
    /**
     * No acknowledgements are known to be missing. This is always the result for NIO sockets and tunnel streams, whose
     * acknowledgements cannot be observed.
     */
    NONE,
    /** Some acknowledgements are missing, possibly because of a short outage. */
    SHORT,
    /** Nothing was acknowledged for six seconds or more. */
    GONE;

    private static final int PROBE_SECONDS = 1;

    /** The highest probe count that Linux allows, so that the caller rather than the kernel decides when to give up. */
    private static final int MAX_PROBES = 127;

    private static final TcpKeepAlive PROBING = new TcpKeepAlive(PROBE_SECONDS, PROBE_SECONDS, MAX_PROBES);

    private static final int LOST_PROBES = 7;

    /**
     * Number of unanswered retransmissions after which the host is gone. Linux sends them after 0.2, 0.6, 1.4, 3 and
     * 6.2 s at the earliest.
     */
    private static final int LOST_RETRANSMISSIONS = 5;

    /** How long to wait for the last retransmission to be acknowledged. */
    private static final int ANSWER_MILLIS = 500;

    /**
     * Queries the kernel about a connection, which takes at least two system calls. The first call enables keepalive
     * probes. Must be called on the connection's event loop.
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

    private static HostSilence of(int probes, int retransmissions, long sentMillisAgo) {
        if (probes >= LOST_PROBES || (retransmissions >= LOST_RETRANSMISSIONS && sentMillisAgo >= ANSWER_MILLIS)) {
            return GONE;
        }
        return probes > 0 || retransmissions > 0 ? SHORT : NONE;
    }
}
