package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Footprint;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.proxy.transport.Sweepable;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The tunnels of a backend: one to each load balancer, made again whenever it is lost. Has one thread. Thread-safe. */
public final class TunnelAgent implements AutoCloseable {
    /**
     * A tunnel is down.
     *
     * @param reason of the last failure, in a few words
     */
    public record Outage(String reason, Instant since) {}

    /** Heap for one stream with its socket. At its limit the agent refuses a stream, so that the memory budget need not cut one. */
    private static final long STREAM_HEAP_BYTES = 2 * Footprint.SOCKET;

    private final long maxStreams;
    private final EventLoops loops = EventLoops.single(SocketApi.NIO);
    private final Loop loop = loops.loops().get(0);
    private final Consumer<Channel> handshake;
    private final Function<TunnelTarget, Destination> destinations;
    private final Map<InetSocketAddress, AgentTunnel> tunnels = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

    private volatile boolean inUse;

    // For the thread of the tunnels.
    private final StreamWindow.Budget budget = new StreamWindow.Budget();
    private final Set<AgentConnection> connections = new HashSet<>();
    private @Nullable AgentFlows flows;
    private boolean stopping;

    /**
     * @param handshake adds the handlers that encrypt to a new channel. They must pass nothing on before the other side has proved that it
     *     is a load balancer
     * @param destinations where a target leads that a load balancer asks for. This is all that a tunnel can reach. Must not block
     */
    public TunnelAgent(Consumer<Channel> handshake, Function<TunnelTarget, Destination> destinations) {
        this(
                handshake,
                destinations,
                MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / STREAM_HEAP_BYTES);
    }

    /** @param maxStreams over all tunnels */
    TunnelAgent(Consumer<Channel> handshake, Function<TunnelTarget, Destination> destinations, long maxStreams) {
        this.maxStreams = maxStreams;
        this.handshake = handshake;
        this.destinations = destinations;
    }

    private AgentFlows flows() {
        if (flows == null) {
            AgentFlows created = new AgentFlows(loops, maxStreams);
            loop.executor().scheduleWithFixedDelay(() -> created.expire(loop.tick()), 1, 1, TimeUnit.SECONDS);
            flows = created;
        }
        return flows;
    }

    /** Whether a load balancer had a connection to an application through a tunnel a moment ago. */
    public boolean isInUse() {
        return inUse;
    }

    /** Sets the admin addresses, to which no tunnel leads. The test runs on the thread of the tunnels. */
    public void refuseEndpoints(Predicate<InetSocketAddress> adminAddresses) {
        loops.dialer().refuse(adminAddresses);
    }

    /** Whether a connection to an application comes from a tunnel. */
    public boolean hasDialled(InetSocketAddress from, InetSocketAddress to) {
        return loops.dialer().hasDialled(from, to);
    }

    /**
     * Sets the load balancers to connect to. Connections to others stay until these close them. Call it also when the network may have failed:
     * unused connections get a ping at this call. Returns at once.
     */
    public void follow(Set<InetSocketAddress> loadBalancers) {
        Set<InetSocketAddress> wanted = Set.copyOf(loadBalancers);
        run(() -> keep(stopping ? Set.of() : wanted));
    }

    private void keep(Set<InetSocketAddress> wanted) {
        tunnels.forEach((address, tunnel) -> {
            if (!wanted.contains(address)) {
                tunnel.stop();
                tunnels.remove(address);
            }
        });
        for (InetSocketAddress address : wanted) {
            AgentTunnel tunnel =
                    tunnels.computeIfAbsent(address, to -> new AgentTunnel(to, loop, handshake, this::begin));
            tunnel.verify();
            tunnel.check();
        }
    }

    private AgentConnection begin(Channel channel, int slot, Runnable changed) {
        AgentConnection connection =
                new AgentConnection(channel, slot, loops, this::flows, budget, destinations, this::isOverfull, () -> {
                    inUse = streams() > 0;
                    changed.run();
                });
        connections.add(connection);
        channel.closeFuture().addListener(closed -> {
            connections.remove(connection);
            inUse = streams() > 0;
            checkDrained();
        });
        return connection;
    }

    /** The stream that asks is counted already. */
    private boolean isOverfull() {
        return streams() > maxStreams;
    }

    private long streams() {
        return connections.stream()
                .mapToLong(connection -> connection.streams().size())
                .sum();
    }

    /** The thread of the tunnels, so that a watchdog can check it. */
    public Executor thread() {
        return loop.executor();
    }

    /** Why the tunnel to a load balancer is down. Empty if it is open, or not wanted. */
    public Optional<Outage> outage(InetSocketAddress loadBalancer) {
        return Optional.ofNullable(tunnels.get(loadBalancer)).flatMap(AgentTunnel::outage);
    }

    /** Number of load balancers to which a tunnel is open. */
    public int count() {
        return (int) tunnels.values().stream()
                .filter(tunnel -> tunnel.outage().isEmpty())
                .count();
    }

    /**
     * Tells the load balancers to send nothing new, and waits until they have closed their tunnels.
     *
     * @return false if the limit was reached first
     */
    public boolean drain(Duration limit) {
        run(() -> {
            stop();
            List.copyOf(connections).forEach(AgentConnection::goAway);
            checkDrained();
        });
        return drained.completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    private void stop() {
        stopping = true;
        keep(Set.of());
    }

    private void checkDrained() {
        if (stopping && connections.isEmpty()) {
            drained.complete(true);
        }
    }

    private void run(Runnable task) {
        try {
            loop.executor().execute(task);
        } catch (RejectedExecutionException e) {
            drained.complete(true);
        }
    }

    /** Closes the tunnels with all that they carry. Blocks for a few seconds at most. */
    @Override
    public void close() {
        run(() -> {
            stop();
            loop.forEachSweepable(Sweepable::abort);
            if (flows != null) {
                flows.close();
            }
            List.copyOf(connections).forEach(AgentConnection::cut);
        });
        loops.close();
    }
}
