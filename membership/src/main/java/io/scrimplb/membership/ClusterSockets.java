package io.scrimplb.membership;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.ConnectException;
import java.util.function.Predicate;

/**
 * The Netty transport of a member. A load balancer must use that of its proxy, because tunnels arrive at the cluster
 * port and then move to the proxy's event loops.
 *
 * @param servers creates listening channels, which must stay open if memory runs out while they accept a connection
 * @param isRefusal tells whether a connection failed because nothing listens at the address
 */
public record ClusterSockets(
        IoHandlerFactory io,
        ChannelFactory<Channel> servers,
        ChannelFactory<Channel> clients,
        Predicate<Throwable> isRefusal) {
    /** The JDK's selectors, which work everywhere. */
    public static ClusterSockets nio() {
        return new ClusterSockets(
                NioIoHandler.newFactory(),
                LastingServerChannel::new,
                NioSocketChannel::new,
                cause -> cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException));
    }

    /** Netty's own NIO channel closes after an {@link OutOfMemoryError}, which would lock out all other members. */
    private static final class LastingServerChannel extends NioServerSocketChannel {
        @Override
        protected boolean closeOnReadError(Throwable cause) {
            return !(cause instanceof OutOfMemoryError) && super.closeOnReadError(cause);
        }
    }
}
