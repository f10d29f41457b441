package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipException.Reason;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Binds the cluster port. */
final class ClusterPort {
    private static final Logger log = LoggerFactory.getLogger(ClusterPort.class);
    /** Size of the kernel's accept queue. */
    private static final int BACKLOG = 1024;

    private static final int MAX_PORT = 65_535;

    private ClusterPort() {}

    /**
     * Binds the first free port in the configured range. The returned channel accepts no connections until the caller
     * enables auto-read.
     *
     * @param accepted called on the event loop with each new connection
     * @throws MembershipException if the address does not belong to this machine, or no port is free
     */
    static Channel bind(MembershipSpec spec, ClusterSockets sockets, EventLoop loop, Consumer<Channel> accepted)
            throws MembershipException {
        InetAddress at = spec.bindAddress();
        // If the system chooses the port, there is no range to try.
        int last = spec.bindPort() == 0 ? 0 : Math.min(MAX_PORT, spec.bindPort() + spec.portRange());
        @Nullable Throwable failure = null;
        for (int port = spec.bindPort(); port <= last; port++) {
            ChannelFuture bound = bind(new InetSocketAddress(at, port), sockets, loop, accepted);
            if (bound.isSuccess()) {
                if (port != spec.bindPort()) {
                    log.info("cluster port {} is taken; using {}", spec.bindPort(), port);
                }
                return bound.channel();
            }
            bound.channel().close();
            failure = bound.cause();
        }
        throw refused(spec, last, failure);
    }

    /**
     * Replaces a listening channel with one at another address and the same port. Blocks briefly.
     *
     * @return the new channel, which listens at the old address if the new one cannot be bound
     */
    static Channel rebind(Channel server, ClusterSockets sockets, InetAddress address, Consumer<Channel> accepted) {
        InetSocketAddress old = (InetSocketAddress) server.localAddress();
        EventLoop loop = server.eventLoop();
        server.close().awaitUninterruptibly();
        // The JDK releases the port only when the event loop next polls its selector.
        loop.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).awaitUninterruptibly();
        ChannelFuture bound = bind(new InetSocketAddress(address, old.getPort()), sockets, loop, accepted);
        if (!bound.isSuccess()) {
            log.error(
                    "other machines cannot join, because cluster port {} cannot be bound on {}: stop the program that"
                            + " uses the port, or set 'port' to a different value, and restart",
                    old.getPort(),
                    address.getHostAddress());
            bound.channel().close();
            bound = bind(old, sockets, loop, accepted);
        }
        bound.channel().config().setAutoRead(true);
        return bound.channel();
    }

    private static ChannelFuture bind(
            InetSocketAddress at, ClusterSockets sockets, EventLoop loop, Consumer<Channel> accepted) {
        Channel server = sockets.servers().newChannel();
        server.pipeline().addLast(new Acceptance(connection -> {
            connection.pipeline().addLast(new ChannelInitializer<Channel>() {
                @Override
                protected void initChannel(Channel channel) {
                    accepted.accept(channel);
                }
            });
        }));
        server.config().setAutoRead(false);
        server.config().setOption(ChannelOption.SO_BACKLOG, BACKLOG);
        server.config().setOption(ChannelOption.SO_REUSEADDR, true);
        loop.register(server).syncUninterruptibly();
        return server.bind(at).awaitUninterruptibly();
    }

    private static MembershipException refused(MembershipSpec spec, int last, @Nullable Throwable failure) {
        String at = spec.bindAddress().getHostAddress();
        if (!HostAddresses.canBind(spec.bindAddress())) {
            return new MembershipException(
                    Reason.ADDRESS_REFUSED,
                    "bind-address " + at + " is not an address of this machine: set bind-address to a local address",
                    failure);
        }
        String ports = last == spec.bindPort() ? "port " + last : "ports " + spec.bindPort() + " to " + last;
        return new MembershipException(
                Reason.PORT_TAKEN,
                "cluster " + ports + " on " + at
                        + " cannot be bound: stop the program that uses the port, or set 'port' to a different value",
                failure);
    }
}
