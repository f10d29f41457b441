package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.scrimplb.proxy.h1.H1ClientConnection;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.tcp.TcpSession;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds the handlers of a client's connection, in order, with the reason for each. */
final class ConnectionInitializer extends ChannelInitializer<Channel> {
    private static final Logger log = LoggerFactory.getLogger(ConnectionInitializer.class);

    private final LoopResources resources;
    private final ClientLimit clients;
    private final ListenerHandle listener;
    private final boolean http;
    private final boolean tunnelled;

    /** @param tunnelled whether the connections come through a tunnel, whose other end has proved that it is a parent */
    ConnectionInitializer(
            LoopResources resources, ClientLimit clients, ListenerHandle listener, boolean http, boolean tunnelled) {
        this.resources = resources;
        this.clients = clients;
        this.listener = listener;
        this.http = http;
        this.tunnelled = tunnelled;
    }

    @Override
    protected void initChannel(Channel channel) {
        Snapshot snapshot = resources.context().snapshot();
        if (listener.forParents() && !tunnelled && !isParent(channel)) {
            refuseStranger(channel);
            return;
        }
        if (listener.forParents()) {
            BannedConnections.markParent(channel);
        } else if (BannedConnections.refuses(channel, listener, resources.context())) {
            resources.context().unattributed().error(resources.loop().index(), ErrorCause.BANNED);
            channel.close();
            return;
        }
        if (!clients.enter(channel, snapshot.limits().connections(), resources.loop(), listener)) {
            // Without an answer, which would cost what the limit has to save.
            resources.context().unattributed().error(resources.loop().index(), ErrorCause.CONNECTION_LIMIT);
            channel.close();
            return;
        }
        // A trusted proxy brings many clients. It may name them by the PROXY protocol.
        boolean trusted = false;
        if (channel.remoteAddress() instanceof InetSocketAddress peer) {
            trusted = snapshot.trusted(listener).contains(peer.getAddress());
            int limit = snapshot.limits().connectionsPerClient();
            if (!trusted && !clients.admit(channel, peer.getAddress(), limit)) {
                resources.context().unattributed().error(resources.loop().index(), ErrorCause.CLIENT_CONNECTIONS);
                channel.close();
                return;
            }
        }
        if (trusted || listener.forParents()) {
            ClientAddresses.markShared(channel);
        }
        ChannelPipeline pipeline = channel.pipeline();
        ProxyHeaderReader.Wait wait = trusted ? waitForHeader(snapshot) : null;
        if (wait != null) {
            // First, because the PROXY header precedes everything else and contains the client's address.
            pipeline.addLast(new ProxyHeaderReader(resources.loop(), resources.context(), clients, listener, wait));
        }
        if (http && snapshot.tls(listener)) {
            // Reads the ClientHello, then replaces itself by the handlers for TLS and HTTP.
            pipeline.addLast(new ClientHelloHandler(resources, listener));
        } else if (http) {
            // Reads requests and answers them. Leaves when a connection becomes a tunnel.
            pipeline.addLast(new H1ClientConnection(resources.h1(), listener, null));
        } else {
            // Finds an endpoint, then starts a relay. Until then nothing but a PROXY header is read.
            TcpSession.prepare(channel);
            if (wait == ProxyHeaderReader.Wait.FOR_A_WHILE) {
                resources.loop().share(channel);
                channel.config().setAutoRead(true);
            }
            pipeline.addLast(new TcpSession(resources.loops(), resources.loop(), resources.context(), listener));
        }
    }

    private boolean isParent(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress peer
                && resources.context().parents().contains(peer.getAddress());
    }

    /** A parent behind NAT looks like a stranger, and sees only closed connections. So the log says what to do, once a minute. */
    private void refuseStranger(Channel channel) {
        ApplicationCounters counters = resources.context().unattributed();
        counters.error(resources.loop().index(), ErrorCause.NOT_ALLOWED);
        if (channel.remoteAddress() instanceof InetSocketAddress peer
                && counters.shouldLogFault("no parent", resources.loop().now())) {
            log.warn(
                    "refused a connection from {} on a port reserved for parents; if it is a parent, add"
                            + " its address to parents.source-addresses",
                    peer.getAddress().getHostAddress());
        }
        channel.close();
    }

    /** How to wait for the PROXY header of a trusted peer. */
    private ProxyHeaderReader.Wait waitForHeader(Snapshot snapshot) {
        if (http) {
            return ProxyHeaderReader.Wait.FOR_THE_CLIENT;
        }
        if (listener.forParents()) {
            // A parent always sends one, and the balancer may need the client's address.
            return ProxyHeaderReader.Wait.FOR_A_WHILE;
        }
        // The endpoint may have to be told the client's address, and allow has to judge it.
        Upstream upstream = snapshot.session(listener);
        return upstream == null
                        || (upstream.connection().proxyProtocol() == ProxyProtocol.NONE && upstream.filters() == null)
                ? ProxyHeaderReader.Wait.NOT
                : ProxyHeaderReader.Wait.FOR_A_WHILE;
    }
}
