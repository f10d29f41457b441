package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;

/**
 * What the kernel knows about the host at the other end of a connection. A host acknowledges data and keepalive probes (RFC 9293, 3.8.4)
 * however busy its application is. So missing acknowledgements prove what a late response or a failed connect does not.
 */
public enum HostSilence {
    /** No acknowledgement is missing. Also for NIO, which cannot tell, and for a tunnel, which closes its streams when it breaks. */
    NONE,
    /** Some are missing, which may be a short outage. */
    SHORT,
    /** Nothing was acknowledged for six seconds or more. */
    GONE;

    private static final int PROBE_SECONDS = 1;

    /** The largest number that Linux allows. The caller decides when to give up, not the kernel. */
    private static final int MAX_PROBES = 127;

    private static final TcpKeepAlive PROBING = new TcpKeepAlive(PROBE_SECONDS, PROBE_SECONDS, MAX_PROBES);

    private static final int LOST_PROBES = 7;

    /** Linux sends them after 0.2, 0.6, 1.4, 3 and 6.2 s at the earliest. */
    private static final int LOST_RETRANSMISSIONS = 5;

    /** Time for the answer to the last retransmission. */
    private static final int ANSWER_MILLIS = 500;

    /** Looks at a connection, on its event loop. The first call starts keepalive probes. Costs two system calls or more. */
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
