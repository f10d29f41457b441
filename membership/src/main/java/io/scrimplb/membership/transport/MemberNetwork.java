package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.membership.BrokenLink;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.membership.trust.Credentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster port and the connections with all other members. Uses one event loop, one port, three threads for
 * handshakes and one that watches the network, however many members there are. Thread-safe, except for methods that
 * belong to the event loop.
 */
public final class MemberNetwork implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberNetwork.class);

    private static final long CLOSE_MILLIS = 250;
    /** Time for the event loop to end, ms. {@link #close} does not wait for all of it. */
    private static final long LOOP_END_MILLIS = 5_000;

    private final ProtocolVersions versions;
    private final ClusterEventLoops group;
    private final EventLoop loop;
    private final TlsHandshakes handshakes;
    private final Optional<TrustMonitor> trust;
    private final Channel server;
    private final ControlMessage.Self self;
    private final ExtendedUUID address;
    private final Connections connections;
    private final Connector connector;
    private final LinkMonitor links;
    private final @Nullable Tunnels tunnels;
    private final NetworkWatch watch;
    private final LongAdder unsent = new LongAdder();
    private volatile Runnable afterSweep = () -> {};

    private MemberNetwork(
            MembershipSpec spec, @Nullable Credentials credentials, ProtocolVersions versions, ClusterEventLoops group)
            throws MembershipException {
        this.versions = versions;
        this.group = group;
        this.loop = group.next();
        this.handshakes = new TlsHandshakes(credentials);
        this.trust = credentials == null ? Optional.empty() : Optional.of(new TrustMonitor(credentials));
        this.server = ClusterPort.bind(spec, loop, this::accepted);
        InetSocketAddress bound = (InetSocketAddress) server.localAddress();
        InetAddress at = spec.advertiseAddress() == null ? spec.bindAddress() : spec.advertiseAddress();
        int port = spec.advertisePort() == 0 ? bound.getPort() : spec.advertisePort();
        UUID unique = credentials == null ? UUID.randomUUID() : credentials.memberId();
        UUID id = MemberAddress.id(unique, spec.role());
        this.address = MemberAddress.create(id, spec.role(), spec.memberName(), new InetSocketAddress(at, port));
        this.self = new ControlMessage.Self(
                id, spec.role(), MemberAddress.decode(address).orElseThrow().name(), new InetSocketAddress(at, port));
        this.connections = new Connections(id);
        this.tunnels =
                credentials == null ? null : new Tunnels(credentials, handshakes, trust.orElseThrow(), connections);
        JoinPolicy policy = new JoinPolicy(spec.clusterName(), versions, self, Clock.systemUTC());
        ConnectionFactory factory = new ConnectionFactory(connections, policy, handshakes, trust, tunnels);
        Relays relays = new Relays(loop, connections, factory);
        this.connector = new Connector(loop, connections, factory, relays);
        this.links = new LinkMonitor(spec.role(), loop, connections, connector, relays);
        // Not earlier: a connection needs everything above.
        server.config().setAutoRead(true);
        this.watch = new NetworkWatch(loop, connections, listenAddresses(spec));
        loop.scheduleWithFixedDelay(
                this::sweep, LinkMonitor.CHECK_MILLIS, LinkMonitor.CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sweep() {
        try {
            long now = System.nanoTime();
            connections.sweep(now);
            trust.ifPresent(monitor -> monitor.sweep(now));
            links.check();
            afterSweep.run();
            watch.sweep();
        } catch (RuntimeException e) {
            LOG.error("checking the cluster's connections failed; trying again", e);
        } catch (OutOfMemoryError e) {
            // There may be memory next time. An exception would end the timer.
        }
    }

    /** Sets a task that the event loop runs twice a second. It must not block. */
    public void onSweep(Runnable task) {
        afterSweep = task;
    }

    /**
     * How long a member may be silent before it is asked for a heartbeat, ms. On the event loop.
     */
    public long quietMillis(Address member) {
        return member instanceof org.jgroups.util.UUID id ? links.quietMillis(MemberAddress.uuid(id)) : 0;
    }

    /** Whether an address has led to this member or to one of the view, which may advertise another address. */
    public boolean leadsIntoView(InetSocketAddress at) {
        UUID member = connections.dials().memberAt(at);
        return dialResult(at).outcome() == DialResult.Outcome.ITSELF
                || (member != null && connections.addressInView(member) != null);
    }

    /**
     * Addresses of the cluster port that others need. None for a backend, which connects to the load balancers itself.
     */
    private static Set<InetAddress> listenAddresses(MembershipSpec spec) {
        return spec.role() == Role.BACKEND || spec.bindAddress().isAnyLocalAddress()
                ? Set.of()
                : Set.of(spec.bindAddress());
    }

    /**
     * Binds the first free port in the range of the spec and accepts members. Their messages are dropped until a
     * transport is attached.
     *
     * @param credentials null for a cluster without a secret
     * @param versions what this program supports
     * @throws MembershipException if the address does not belong to this machine, or no port is free
     */
    public static MemberNetwork open(MembershipSpec spec, @Nullable Credentials credentials, ProtocolVersions versions)
            throws MembershipException {
        ClusterEventLoops group =
                new ClusterEventLoops(1, new DefaultThreadFactory("scrimp-cluster", true), NioIoHandler.newFactory());
        boolean opened = false;
        try {
            MemberNetwork network = new MemberNetwork(spec, credentials, versions, group);
            opened = true;
            return network;
        } finally {
            if (!opened) {
                group.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    /** The JGroups address of this member. */
    public ExtendedUUID address() {
        return address;
    }

    /** Empty in a cluster without a secret. */
    public Optional<TunnelPort> tunnels() {
        return Optional.ofNullable(tunnels);
    }

    /** Empty in a cluster without a secret. */
    public Optional<TrustPort> trust() {
        return trust.map(TrustPort.class::cast);
    }

    /** Where others connect to this member. */
    public InetSocketAddress advertised() {
        return self.address();
    }

    /** Result of the last attempt to connect to an address. */
    public DialResult dialResult(InetSocketAddress at) {
        if (at.equals(self.address())) {
            return DialResult.of(DialResult.Outcome.ITSELF);
        }
        return connections.dials().result(at);
    }

    /** What this program supports. */
    public ProtocolVersions versions() {
        return versions;
    }

    /** The member with this id, if there is an open connection with it; null if there is none. */
    public @Nullable RemoteMember peer(UUID id) {
        MemberConnection connection = connections.with(id);
        return connection == null ? null : connection.peer();
    }

    /** Members of the view that this one reaches only through another member. */
    public List<BrokenLink> brokenLinks() {
        return links.brokenLinks();
    }

    /**
     * Sets how soon a quiet connection counts as broken.
     *
     * @param intervalMillis between two heartbeats
     * @param timeoutMillis silence after which a member is suspected
     */
    public void setHeartbeats(long intervalMillis, long timeoutMillis) {
        links.setHeartbeats(intervalMillis, timeoutMillis);
    }

    /** Connections that were refused, or closed for what arrived over them. */
    public long refusedConnections() {
        return connections.refusals().count();
    }

    /** Frames of open connections that were refused. */
    public long refusedFrames() {
        return connections.refusals().frameCount();
    }

    /** Messages that were dropped because there was no connection, or because the other side did not read. */
    public long unsentMessages() {
        return unsent.sum();
    }

    /**
     * Says goodbye to all members and frees the port. Blocks for at most half a second. Not to be called on the event
     * loop.
     */
    @Override
    public void close() {
        connections.beginToClose();
        watch.close();
        try {
            loop.submit(() -> {
                        server.close();
                        connections.all().forEach(MemberConnection::closeOrderly);
                    })
                    .await(CLOSE_MILLIS);
            group.shutdownGracefully(0, LOOP_END_MILLIS, TimeUnit.MILLISECONDS).await(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RejectedExecutionException e) {
            LOG.trace("already closed");
        }
        handshakes.close();
    }

    /** Sets who gets messages about network faults that the operator has to fix; one line each. */
    public void onTrouble(Consumer<ClusterProblem> next) {
        watch.onTrouble(next);
    }

    /** Sets who gets what arrives from now on; null drops it. */
    void attach(Connections.@Nullable Events next) {
        connections.attach(next);
    }

    /**
     * Sends a message to a member. Connects to it first if there is no connection. Never blocks; a message that cannot
     * be sent is dropped.
     *
     * @param to null for whichever member answers at that address
     */
    void send(@Nullable UUID to, InetSocketAddress at, byte[] message, int offset, int length) {
        MemberConnection connection = to == null ? null : connections.with(to);
        if (connection != null) {
            if (!connection.send(message, offset, length)) {
                unsent.increment();
            }
            return;
        }
        byte[] copy = new byte[length];
        System.arraycopy(message, offset, copy, 0, length);
        try {
            loop.execute(() -> sendByDialling(to, at, copy));
        } catch (RejectedExecutionException e) {
            LOG.trace("already closed");
        }
    }

    /** Closes the connections with members that left the view. */
    void left(List<UUID> ids) {
        try {
            loop.execute(() -> connections.left(ids));
        } catch (RejectedExecutionException e) {
            LOG.trace("already closed");
        }
    }

    /** The event loop of all connections. */
    public Executor thread() {
        return loop;
    }

    EventLoop loop() {
        return loop;
    }

    /** Takes a new incoming connection. On the event loop. */
    void accepted(Channel channel) {
        connector.accepted(channel);
    }

    private void sendByDialling(@Nullable UUID to, InetSocketAddress at, byte[] message) {
        MemberConnection connection = to == null ? connections.at(at) : connections.with(to);
        if (connection != null) {
            if (!connection.send(message, 0, message.length)) {
                unsent.increment();
            }
            return;
        }
        if (connections.closing() || at.equals(self.address()) || self.id().equals(to)) {
            return;
        }
        MemberConnection dialled = connector.dial(at);
        if (to != null) {
            links.unconnected(to, at);
        }
        if (dialled == null || !dialled.sendWhenOpen(to, message)) {
            unsent.increment();
        }
    }
}
