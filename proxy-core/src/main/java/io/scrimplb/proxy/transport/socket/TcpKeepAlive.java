package io.scrimplb.proxy.transport.socket;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TCP keepalive settings, which make the kernel close an idle connection to a dead peer. A busy application is not
 * mistaken for a dead one, because the peer's kernel answers the probes.
 */
public record TcpKeepAlive(int idleSeconds, int intervalSeconds, int maxProbes) {
    /**
     * Detects a dead peer after 45 s: 15 s of idleness, then six unanswered probes at
     * intervals of 5 s.
     */
    public static final TcpKeepAlive USUAL = new TcpKeepAlive(15, 5, 6);

    /**
     * Detects a dead peer after 150 s, so that an idle session such as SSH survives a network outage of two minutes. If
     * a new container has taken over the peer's address, it resets the connection at the first probe, after 15 s.
     */
    public static final TcpKeepAlive PATIENT = new TcpKeepAlive(15, 15, 9);

    private static final Logger log = LoggerFactory.getLogger(TcpKeepAlive.class);

    /** Enables keepalive on a socket. Tunnel streams are ignored, since a tunnel monitors its own connections. */
    public void enable(Channel channel) {
        if (channel instanceof EpollSocketChannel) {
            set(
                    channel,
                    EpollChannelOption.TCP_KEEPIDLE,
                    EpollChannelOption.TCP_KEEPINTVL,
                    EpollChannelOption.TCP_KEEPCNT);
        } else if (channel instanceof NioSocketChannel) {
            set(
                    channel,
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                    NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));
        }
    }

    private void set(
            Channel channel,
            ChannelOption<Integer> idle,
            ChannelOption<Integer> interval,
            ChannelOption<Integer> probes) {
        try {
            if (!Integer.valueOf(intervalSeconds).equals(channel.config().getOption(interval))
                    || !channel.config().getOption(ChannelOption.SO_KEEPALIVE)) {
                channel.config().setOption(probes, maxProbes);
                channel.config().setOption(interval, intervalSeconds);
                channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
                // Set the idle time after enabling keepalive, so that Linux counts it from the socket's last activity.
                // In the opposite order, it would be counted from now.
                channel.config().setOption(idle, idleSeconds);
            }
        } catch (ChannelException e) {
            // The socket is closing, which is reported separately.
            log.debug("could not set the options of a socket: {}", e.getMessage());
        }
    }
}
