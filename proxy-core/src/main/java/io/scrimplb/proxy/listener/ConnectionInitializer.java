package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.scrimplb.proxy.h1.H1ClientConnection;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.tcp.TcpSession;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the connection limits to a new client connection and sets up its pipeline. */
final class ConnectionInitializer extends ChannelInitializer<Channel> {
    private static final Logger log = LoggerFactory.getLogger(ConnectionInitializer.class);

    private final LoopResources resources;
    private final ClientLimit clients;
    private final ListenerHandle listener;
    private final boolean http;
    private final boolean tunnelled;

    /** @param tunnelled whether connections arrive through a tunnel from an authenticated parent load balancer */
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
        if (!listener.forParents()) {
            hideRelay(channel, snapshot.trust());
        }
        if (listener.forParents()) {
            BannedConnections.markParent(channel);
        } else if (BannedConnections.refuses(channel, listener, resources.context())) {
            resources.context().unattributed().countError(resources.loop().index(), ErrorCause.BANNED);
            channel.close();
            return;
        }
        if (!clients.enter(channel, snapshot.limits().connections(), resources.loop(), listener)) {
            // The connection limit has been reached. Just close, because even an error response would use resources.
            resources.context().unattributed().countError(resources.loop().index(), ErrorCause.CONNECTION_LIMIT);
            channel.close();
            return;
        }
        // Apply the per-client connection limit, unless the peer is a trusted proxy that carries many clients. In that
        // case, the limit is applied later to the client named in the PROXY header.
        boolean trusted = false;
        InetSocketAddress peer = ClientAddresses.of(channel).client();
        if (peer != null) {
            trusted = snapshot.trusted(listener).contains(peer.getAddress());
            int limit = snapshot.limits().connectionsPerClient();
            if (!trusted && !clients.admit(channel, peer.getAddress(), limit)) {
                resources.context().unattributed().countError(resources.loop().index(), ErrorCause.CLIENT_CONNECTIONS);
                channel.close();
                return;
            }
        }
        ChannelPipeline pipeline = channel.pipeline();
        ProxyHeaderReader.Wait wait = trusted ? waitForHeader(snapshot) : null;
        if (wait != null) {
            // Add this handler first, because the PROXY header comes before any TLS or HTTP bytes.
            pipeline.addLast(new ProxyHeaderReader(resources.loop(), resources.context(), clients, listener, wait));
        }
        if (http && snapshot.tls(listener)) {
            // This handler reads the ClientHello, and then replaces itself with the TLS and HTTP handlers.
            pipeline.addLast(new ClientHelloHandler(resources, listener));
        } else if (http) {
            // Reads and answers requests. This handler removes itself after a protocol upgrade.
            pipeline.addLast(new H1ClientConnection(resources.h1(), listener, null));
        } else {
            // A raw TCP session must connect to an endpoint before it can relay data. Until then, do not read from the
            // client, except for a PROXY header.
            TcpSession.prepare(channel);
            if (wait == ProxyHeaderReader.Wait.FOR_A_WHILE) {
                resources.loop().share(channel);
                channel.config().setAutoRead(true);
            }
            pipeline.addLast(new TcpSession(resources.loops(), resources.loop(), resources.context(), listener));
        }
    }

    /** A relay keeps its address only if the operator trusts exactly that address, and not just a network around it. */
    private void hideRelay(Channel channel, ProxyTrust trust) {
        if (channel.remoteAddress() instanceof InetSocketAddress peer
                && !trust.singleAddresses().contains(peer.getAddress())) {
            InetSocketAddress client = resources.context().clientAt(peer);
            if (!client.equals(peer)) {
                ClientAddresses.store(
                        channel, new ProxyHeader(client, (InetSocketAddress) channel.localAddress(), false));
            }
        }
    }

    private boolean isParent(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress peer
                && resources.context().parents().contains(peer.getAddress());
    }

    /**
     * Rejects an unknown peer on a port reserved for parent load balancers. Logs a hint at most once a minute, in case
     * the peer is a legitimate parent behind NAT.
     */
    private void refuseStranger(Channel channel) {
        ApplicationCounters counters = resources.context().unattributed();
        counters.countError(resources.loop().index(), ErrorCause.NOT_ALLOWED);
        if (channel.remoteAddress() instanceof InetSocketAddress peer
                && counters.shouldLogFault("no parent", resources.loop().now())) {
            log.warn(
                    "refused a connection from {} on a port reserved for parent load balancers; if the client"
                            + " is a parent, add its address to parents.source-addresses",
                    ClientAddresses.text(peer.getAddress()));
        }
        channel.close();
    }

    /** Decides how long a new connection from a trusted peer waits for an optional PROXY header. */
    private ProxyHeaderReader.Wait waitForHeader(Snapshot snapshot) {
        if (http) {
            return ProxyHeaderReader.Wait.FOR_THE_CLIENT;
        }
        if (listener.forParents()) {
            // A parent load balancer always sends a PROXY header. Wait for it, because the choice of endpoint may
            // depend on the client's address.
            return ProxyHeaderReader.Wait.FOR_A_WHILE;
        }
        // Wait for the PROXY header only if the endpoint or a filter needs the client's address.
        Upstream upstream = snapshot.session(listener);
        return upstream == null
                        || (upstream.connection().proxyProtocol() == ProxyProtocol.NONE && upstream.filters() == null)
                ? ProxyHeaderReader.Wait.NOT
                : ProxyHeaderReader.Wait.FOR_A_WHILE;
    }
}
