package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.membership.trust.Credentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jgroups.Address;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the cluster port and the connections to all other members. Regardless of the cluster size, it uses one port,
 * one event loop, three handshake threads and one thread that watches the network. Thread-safe, except for methods that
 * must be called on the event loop.
 */
public final class MemberNetwork implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(MemberNetwork.class);

    private static final long CLOSE_MILLIS = 250;
    private static final long SWEEP_MILLIS = 500;
    /**
     * How long the event loop may take to shut down. {@link #close} waits only briefly, and leaves the shutdown to
     * finish in the background.
     */
    private static final long LOOP_END_MILLIS = 5_000;

    private final ProtocolVersions versions;
    private final LongSupplier clock;
    private final ClusterEventLoops group;
    private final ClusterSockets sockets;
    private final EventLoop loop;
    private final TlsHandshakes handshakes;
    private final Optional<TrustMonitor> trust;
    private final UUID id;
    private volatile @Nullable Channel server;
    private volatile ExtendedUUID address;
    private final Connections connections;
    private final Connector connector;
    private final @Nullable Tunnels tunnels;
    private final NetworkWatch watch;
    private final LongAdder unsent = new LongAdder();
    private volatile BooleanSupplier afterSweep = () -> false;

    // Accessed only on the event loop.
    private @Nullable Future<?> sweeps;
    private boolean alone;

    private MemberNetwork(
            MembershipSpec spec,
            @Nullable Credentials credentials,
            ProtocolVersions versions,
            LongSupplier clock,
            ClusterSockets sockets,
            ClusterEventLoops group) {
        this.sockets = sockets;
        this.versions = versions;
        this.clock = clock;
        this.group = group;
        this.loop = group.next();
        this.handshakes = new TlsHandshakes(credentials);
        this.trust = credentials == null ? Optional.empty() : Optional.of(new TrustMonitor(credentials));
        UUID unique = credentials == null ? UUID.randomUUID() : credentials.memberId();
        this.id = MemberAddress.id(unique, spec.role());
        // A member's address needs a port, even before the system has chosen one.
        this.address = addressAt(spec, Math.max(1, spec.bindPort()));
        this.connections = new Connections(id, this::resumeSweeps);
        this.tunnels =
                credentials == null ? null : new Tunnels(credentials, handshakes, trust.orElseThrow(), connections);
        JoinPolicy policy = new JoinPolicy(spec.clusterName(), versions, this::self, Clock.systemUTC());
        ConnectionFactory factory = new ConnectionFactory(connections, policy, handshakes, trust, tunnels);
        this.connector = new Connector(loop, sockets, connections, factory, clock);
        this.watch = new NetworkWatch(loop, connections);
    }

    private ExtendedUUID addressAt(MembershipSpec spec, int boundPort) {
        InetAddress at = spec.advertiseAddress() == null ? spec.bindAddress() : spec.advertiseAddress();
        int port = spec.advertisePort() == 0 ? boundPort : spec.advertisePort();
        return MemberAddress.create(id, spec.role(), spec.memberName(), new InetSocketAddress(at, port));
    }

    private ControlMessage.Self self() {
        Member member = member();
        return new ControlMessage.Self(id, member.role(), member.name(), member.address());
    }

    /**
     * Schedules the periodic network checks. They run less often while this member is alone, since there are no
     * connections to monitor.
     */
    private void scheduleSweeps(boolean isAlone) {
        alone = isAlone;
        long millis = sweepInterval().toMillis();
        Future<?> previous = sweeps;
        sweeps = loop.scheduleWithFixedDelay(this::sweep, millis, millis, TimeUnit.MILLISECONDS);
        if (previous != null) {
            previous.cancel(false);
        }
    }

    /** Returns the current interval between two sweeps. Must be called on the event loop. */
    Duration sweepInterval() {
        return Duration.ofMillis(SWEEP_MILLIS * (alone ? watch.sweepsPerCheckWhenAlone() : 1));
    }

    private void resumeSweeps() {
        if (alone) {
            scheduleSweeps(false);
        }
    }

    /** Runs the periodic checks. Must be called on the event loop. */
    void sweep() {
        try {
            long now = clock.getAsLong();
            connections.sweep(now);
            trust.ifPresent(monitor -> monitor.sweep(now));
            boolean isAlone = !afterSweep.getAsBoolean()
                    && connections.isEmpty()
                    && (trust.isEmpty() || trust.get().isIdle());
            watch.sweep(alone);
            if (isAlone != alone) {
                scheduleSweeps(isAlone);
            }
        } catch (RuntimeException e) {
            log.error("checking the cluster's connections failed; trying again", e);
        } catch (OutOfMemoryError e) {
            // Retry on the next sweep. Letting the error propagate would cancel the timer.
        }
    }

    /**
     * Sets a task to run twice a second on the event loop, or less often while this member is alone. The task must not
     * block, and must return whether it has other members to watch or search for.
     */
    public void onSweep(BooleanSupplier task) {
        afterSweep = task;
    }

    /** Returns whether a member has an open connection. */
    public boolean isConnected(Address member) {
        return connectionWith(member) != null;
    }

    /** Closes a member's connection if nothing has arrived on it for {@code millis}. Must be called on the event loop. */
    public void closeIfSilent(Address member, long millis) {
        MemberConnection connection = connectionWith(member);
        if (connection != null && clock.getAsLong() - connection.readNanos() > TimeUnit.MILLISECONDS.toNanos(millis)) {
            connection.closeOrderly();
        }
    }

    private @Nullable MemberConnection connectionWith(Address member) {
        return member instanceof org.jgroups.util.UUID other ? connections.with(MemberAddress.uuid(other)) : null;
    }

    /** Returns whether this address last led to ourselves, or to a member of the view that is still connected. */
    public boolean leadsIntoView(InetSocketAddress at) {
        UUID member = connections.dials().memberAt(at);
        RemoteMember peer = member == null ? null : peer(member);
        return dialResult(at).outcome() == DialResult.Outcome.ITSELF || (peer != null && connections.isViewed(peer));
    }

    /**
     * Returns the local addresses to monitor. If such an address disappears, other members can no longer connect.
     *
     * <p>The set is empty if the port is bound to all addresses or to loopback. It is also empty on a backend, which
     * does not rely on incoming connections.
     */
    private static Set<InetAddress> listenAddresses(MembershipSpec spec) {
        InetAddress bound = spec.bindAddress();
        return spec.role() == Role.BACKEND || bound.isAnyLocalAddress() || bound.isLoopbackAddress()
                ? Set.of()
                : Set.of(bound);
    }

    /**
     * Creates the network without a port. Until {@link #bind} succeeds, this member has the addresses of {@code spec},
     * and must send nothing.
     *
     * @param credentials null for a cluster without a secret
     * @param versions the protocol versions that this program supports
     * @param clock a time source like {@link System#nanoTime}, on which the time limits for other members run out.
     *     Retries and periodic checks do not use it
     */
    public static MemberNetwork create(
            MembershipSpec spec,
            @Nullable Credentials credentials,
            ProtocolVersions versions,
            LongSupplier clock,
            ClusterSockets sockets) {
        ClusterEventLoops group =
                new ClusterEventLoops(1, new DefaultThreadFactory("scrimp-cluster", true), sockets.io());
        boolean created = false;
        try {
            MemberNetwork network = new MemberNetwork(spec, credentials, versions, clock, sockets, group);
            created = true;
            return network;
        } finally {
            if (!created) {
                group.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    /**
     * Binds the first free port in the configured range and starts accepting connections from other members. Their
     * messages are dropped until a transport is attached. Call it until it succeeds, but not on the event loop.
     *
     * @param spec may differ from the one given to {@link #create} in its addresses and ports
     * @throws MembershipException if the address does not belong to this machine, no port is free, or this network has
     *     been closed
     */
    public synchronized void bind(MembershipSpec spec) throws MembershipException {
        if (connections.closing()) {
            throw new MembershipException(MembershipException.Reason.FAILED, "this member is stopping");
        }
        Channel bound = ClusterPort.bind(spec, sockets, loop, this::accepted);
        server = bound;
        address = addressAt(spec, ((InetSocketAddress) bound.localAddress()).getPort());
        watch.watchListening(listenAddresses(spec));
        // Start accepting only now, because the handshake names our address.
        bound.config().setAutoRead(true);
        loop.execute(() -> scheduleSweeps(false));
    }

    /** Moves the cluster port to another local address. Must not be called on the event loop. */
    public synchronized void listenOn(InetAddress local) {
        if (server != null && !connections.closing()) {
            server = ClusterPort.rebind(server, sockets, local, this::accepted);
        }
    }

    /** Returns this member's JGroups address. */
    public ExtendedUUID address() {
        return address;
    }

    /** Returns this member as the others see it. */
    public Member member() {
        return MemberAddress.decode(address).orElseThrow();
    }

    /** Returns the tunnel support, or empty in a cluster without a secret. */
    public Optional<TunnelPort> tunnels() {
        return Optional.ofNullable(tunnels);
    }

    /** Returns the credential operations, or empty in a cluster without a secret. */
    public Optional<TrustPort> trust() {
        return trust.map(TrustPort.class::cast);
    }

    /** Returns the address to which other members connect. */
    public InetSocketAddress advertised() {
        return member().address();
    }

    /** Returns the result of the last connection attempt to an address. */
    public DialResult dialResult(InetSocketAddress at) {
        if (at.equals(advertised())) {
            return DialResult.of(DialResult.Outcome.ITSELF);
        }
        return connections.dials().result(at);
    }

    /** Returns the clock that was passed to {@link #create}. */
    public LongSupplier clock() {
        return clock;
    }

    /** Returns the protocol versions that this program supports. */
    public ProtocolVersions versions() {
        return versions;
    }

    /** Returns the member with the given id, or null if it has no open connection. */
    public @Nullable RemoteMember peer(UUID id) {
        MemberConnection connection = connections.with(id);
        return connection == null ? null : connection.peer();
    }

    /** Returns the number of connections refused or closed for invalid input. */
    public long refusedConnections() {
        return connections.refusals().count();
    }

    /** Returns the number of frames rejected on open connections. */
    public long refusedFrames() {
        return connections.refusals().frameCount();
    }

    /** Returns the number of messages dropped because there was no connection or the peer was not reading. */
    public long unsentMessages() {
        return unsent.sum();
    }

    /**
     * Gracefully closes all member connections and releases the port. Blocks for at most half a second. Must not be
     * called on the event loop.
     */
    @Override
    public synchronized void close() {
        connections.beginToClose();
        watch.close();
        try {
            loop.submit(() -> {
                        Optional.ofNullable(server).ifPresent(Channel::close);
                        connections.all().forEach(MemberConnection::closeOrderly);
                    })
                    .await(CLOSE_MILLIS);
            group.shutdownGracefully(0, LOOP_END_MILLIS, TimeUnit.MILLISECONDS).await(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RejectedExecutionException e) {
            log.trace("already closed");
        }
        handshakes.close();
    }

    /** Sets the listener for one-line messages about network faults that the operator must fix. */
    public void onProblem(Consumer<ClusterProblem> next) {
        watch.onProblem(next);
    }

    /** Sets the listener for messages and connection events, or null to discard them. */
    void attach(Connections.@Nullable Events next) {
        connections.attach(next);
    }

    /**
     * Sends a message to a member, connecting first if necessary. Never blocks. The message is dropped if it cannot be
     * sent.
     *
     * @param to the recipient's ID, or null to accept any member at the given address
     * @param at the address to connect to, or null to use only an open connection
     */
    void send(@Nullable UUID to, @Nullable InetSocketAddress at, byte[] message, int offset, int length) {
        MemberConnection connection = to == null ? null : connections.with(to);
        if (connection != null) {
            if (!connection.send(message, offset, length)) {
                unsent.increment();
            }
            return;
        }
        if (at == null) {
            unsent.increment();
            return;
        }
        byte[] copy = new byte[length];
        System.arraycopy(message, offset, copy, 0, length);
        try {
            loop.execute(() -> sendByDialling(to, at, copy));
        } catch (RejectedExecutionException e) {
            log.trace("already closed");
        }
    }

    /** Returns the event loop that serves all connections. */
    public Executor thread() {
        return loop;
    }

    EventLoop loop() {
        return loop;
    }

    /** Sets up a new incoming connection. Must be called on the event loop. */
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
        if (connections.closing() || at.equals(advertised()) || id.equals(to)) {
            return;
        }
        MemberConnection dialled = connector.dial(at);
        if (dialled == null || !dialled.sendWhenOpen(to, message)) {
            unsent.increment();
        }
    }
}
