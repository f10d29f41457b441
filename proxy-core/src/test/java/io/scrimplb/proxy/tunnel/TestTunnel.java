package io.scrimplb.proxy.tunnel;

import static io.scrimplb.testing.Patience.NEVER;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A port that passes its connections to a hub as those of one backend, and that backend. Without TLS. */
public final class TestTunnel implements AutoCloseable {
    public static final InetAddress HOST = TunnelAddress.of(1);

    static final SpokeTimeouts NO_TIMEOUTS = new SpokeTimeouts(NEVER, NEVER, NEVER);

    private final EventLoops acceptor;
    private final Channel port;
    private final InetSocketAddress address;
    private final Map<Integer, List<InetSocketAddress>> announced = new ConcurrentHashMap<>();
    private final List<Channel> accepted = new CopyOnWriteArrayList<>();
    private final List<TunnelSpoke> spokes = new CopyOnWriteArrayList<>();
    private volatile TunnelHub hub;

    /** Has no backend yet, and no address for one. */
    public TestTunnel(TunnelHub hub) {
        this.hub = hub;
        acceptor = EventLoops.single(hub.socketApi());
        port = hub.socketApi().newServer();
        port.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                Channel channel = (Channel) message;
                channel.config().setAutoRead(false);
                TestTunnel.this.hub.accept("backend", channel);
                accepted.add(channel);
            }
        });
        acceptor.loops().get(0).executor().register(port).syncUninterruptibly();
        // A backend reconnects to this port after it has been closed.
        address = new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater());
        port.bind(address).syncUninterruptibly();
    }

    /** With a backend whose tunnel is open. */
    public static TestTunnel open(TunnelHub hub) {
        TestTunnel tunnel = new TestTunnel(hub);
        tunnel.bind();
        tunnel.startBackend();
        tunnel.awaitOpen();
        return tunnel;
    }

    public InetSocketAddress port() {
        return address;
    }

    public void bind() {
        hub.bind("backend", HOST);
    }

    /** New connections go to another load balancer, as after its restart. */
    public void leadTo(TunnelHub next) {
        hub = next;
        bind();
    }

    public TunnelSpoke startBackend() {
        return startBackend(Long.MAX_VALUE, port());
    }

    /** @param to the port, or something in front of it */
    public TunnelSpoke startBackend(long maxStreams, InetSocketAddress to) {
        return startBackend(
                maxStreams, to, asked -> new Destination.Sockets(announced.getOrDefault(asked.port(), List.of())));
    }

    /** Starts a backend that serves these destinations, instead of the announced ones. */
    public TunnelSpoke startBackend(Function<TunnelTarget, Destination> destinations) {
        return startBackend(Long.MAX_VALUE, port(), destinations);
    }

    private TunnelSpoke startBackend(
            long maxStreams, InetSocketAddress to, Function<TunnelTarget, Destination> destinations) {
        TunnelSpoke spoke = new TunnelSpoke(hub.socketApi(), channel -> {}, destinations, maxStreams, NO_TIMEOUTS);
        spokes.add(spoke);
        spoke.follow(Set.of(to));
        return spoke;
    }

    public void awaitOpen() {
        await("the tunnel to open")
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> hub.isOpen(HOST));
    }

    /** Lets the backend serve an application. Returns its address at the load balancer. */
    public InetSocketAddress announce(InetSocketAddress... application) {
        announced.put(application[0].getPort(), List.of(application));
        return new InetSocketAddress(HOST, application[0].getPort());
    }

    /** Connections that the load balancer has not closed. */
    public long connections() {
        return accepted.stream().filter(Channel::isOpen).count();
    }

    /** The number of event loops that the open connections run on. */
    long loops() {
        return accepted.stream()
                .filter(Channel::isOpen)
                .map(Channel::eventLoop)
                .distinct()
                .count();
    }

    /** Connections that take new streams. */
    public int ready() {
        return hub.ready(HOST);
    }

    /** Connections that were ever made. */
    public int made() {
        return accepted.size();
    }

    /** Closes the connections, as a failure of the network would. */
    public void cut() {
        accepted.stream().filter(Channel::isRegistered).forEach(Channel::close);
    }

    @Override
    public void close() throws IOException {
        spokes.forEach(TunnelSpoke::close);
        acceptor.close();
    }
}
