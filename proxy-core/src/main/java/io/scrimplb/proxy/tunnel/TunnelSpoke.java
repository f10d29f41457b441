package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a backend's tunnel to each load balancer, and reconnects when a tunnel is lost. All tunnels run on one
 * dedicated thread. Thread-safe.
 */
public final class TunnelSpoke implements AutoCloseable {
    /**
     * Describes a tunnel that is down.
     *
     * @param reason a short description of the latest failure
     */
    public record Outage(String reason, Instant since) {}

    /** Heap used by one stream and its socket. This estimate determines how many streams are allowed. */
    private static final long STREAM_HEAP_BYTES = 2 * Footprint.SOCKET;

    /**
     * The streams that a tunnel keeps for each of its connections. The rest of the protocol's limit stays free, because the
     * load balancer could otherwise not even ask for a stream for another client.
     */
    private static final long KEPT_STREAMS = TunnelConnection.MAX_STREAMS / 5 * 4;

    private final long maxStreams;
    private final SpokeTimeouts timeouts;
    private final EventLoops loops;
    private final Loop loop;
    private final Consumer<Channel> handshake;
    private final Function<TunnelTarget, Destination> destinations;
    private final Map<InetSocketAddress, SpokeTunnel> tunnels = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

    /** The streams of all tunnels at the last check. A change notifies this object's monitor. */
    private volatile long openStreams;

    // These fields are confined to the tunnel thread.
    private final Set<SpokeConnection> connections = new HashSet<>();
    private @Nullable SpokeFlows flows;
    private boolean stopping;

    /**
     * @param handshake adds the TLS handlers to a new channel; they must not forward any data until the peer has
     *     authenticated as a load balancer
     * @param destinations maps a requested target to its local destination, and so defines everything that a tunnel can
     *     reach; must not block
     */
    public TunnelSpoke(SocketApi api, Consumer<Channel> handshake, Function<TunnelTarget, Destination> destinations) {
        this(
                api,
                handshake,
                destinations,
                MemoryBudget.usableHeap(Runtime.getRuntime().maxMemory()) / STREAM_HEAP_BYTES,
                SpokeTimeouts.DEFAULT);
    }

    /** @param maxStreams the stream limit across all tunnels */
    TunnelSpoke(
            SocketApi api,
            Consumer<Channel> handshake,
            Function<TunnelTarget, Destination> destinations,
            long maxStreams,
            SpokeTimeouts timeouts) {
        this.loops = EventLoops.single(api);
        this.loop = loops.loops().get(0);
        this.timeouts = timeouts;
        this.maxStreams = maxStreams;
        this.handshake = handshake;
        this.destinations = destinations;
    }

    private SpokeFlows flows() {
        if (flows == null) {
            SpokeFlows created = new SpokeFlows(loops, maxStreams, timeouts.application());
            loop.executor().scheduleWithFixedDelay(() -> created.expire(loop.tick()), 1, 1, TimeUnit.SECONDS);
            flows = created;
        }
        return flows;
    }

    /** Returns whether any tunnel had an open stream at the last check. */
    public boolean isInUse() {
        return openStreams > 0;
    }

    /**
     * Forbids connections to admin addresses, so that a load balancer cannot reach them through a tunnel.
     *
     * @param adminAddresses tests whether an address is an admin address; runs on the tunnel thread
     */
    public void refuseEndpoints(Predicate<InetSocketAddress> adminAddresses) {
        loops.dialer().refuse(adminAddresses);
    }

    /**
     * Returns the single event loop on which all tunnels run. Code that serves tunnel streams can use it to share their
     * thread and memory budget.
     */
    public EventLoops loops() {
        return loops;
    }

    /**
     * Sets the load balancers to connect to, without blocking. Connections to removed load balancers stay open until
     * the peer closes them.
     *
     * <p>Each call also tests idle connections with a ping. Call it whenever the network may have failed, even if the
     * set is unchanged.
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
            SpokeTunnel tunnel = tunnels.computeIfAbsent(
                    address, to -> new SpokeTunnel(to, loops, timeouts, handshake, this::begin));
            tunnel.verify();
            tunnel.check();
        }
    }

    private SpokeConnection begin(Channel channel, int slot, Runnable changed) {
        SpokeConnection connection = new SpokeConnection(
                channel, slot, loops, timeouts.application(), this::flows, destinations, this::makeRoom, () -> {
                    countStreams();
                    changed.run();
                });
        connections.add(connection);
        channel.closeFuture().addListener(closed -> {
            connections.remove(connection);
            countStreams();
            checkDrained();
        });
        return connection;
    }

    private synchronized void countStreams() {
        openStreams = streams(connections);
        notifyAll();
    }

    /**
     * Makes room for a new stream, which the stream counts must already include. At the limit, the client with the most
     * streams loses one. Returns false if that is the client of the new stream.
     */
    private boolean makeRoom(WireStream added) {
        // With plenty of memory, the tunnel to one load balancer fills up before this process does.
        SocketAddress peer = added.connection.channel.remoteAddress();
        List<SpokeConnection> sameTunnel = connections.stream()
                .filter(connection -> Objects.equals(peer, connection.channel.remoteAddress()))
                .toList();
        return makeRoom(added, sameTunnel, Math.max(TunnelConnection.SLOTS, sameTunnel.size()) * KEPT_STREAMS)
                && makeRoom(added, connections, maxStreams);
    }

    private static boolean makeRoom(WireStream added, Collection<SpokeConnection> among, long limit) {
        if (streams(among) <= limit) {
            return true;
        }
        Map<Integer, Long> held = among.stream()
                .flatMap(connection -> connection.streamsByClient().entrySet().stream())
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum));
        Map.Entry<Integer, Long> largest = Collections.max(held.entrySet(), Map.Entry.comparingByValue());
        if (largest.getValue() > held.getOrDefault(added.clientNumber, 0L)) {
            for (SpokeConnection connection : among) {
                if (connection.evict(largest.getKey())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static long streams(Collection<SpokeConnection> among) {
        return among.stream()
                .mapToLong(connection -> connection.streams().size())
                .sum();
    }

    /** Returns the tunnel thread, so that a watchdog can check it. */
    public Executor thread() {
        return loop.executor();
    }

    /**
     * Returns the current outage of the tunnel to a load balancer. Empty if the tunnel is working or does not exist.
     */
    public Optional<Outage> outage(InetSocketAddress loadBalancer) {
        return Optional.ofNullable(tunnels.get(loadBalancer)).flatMap(SpokeTunnel::outage);
    }

    /** Returns the number of load balancers with an open tunnel. */
    public int count() {
        return (int) tunnels.values().stream()
                .filter(tunnel -> tunnel.outage().isEmpty())
                .count();
    }

    /**
     * Tells the load balancers to stop opening streams, and waits until they have closed their tunnels.
     *
     * @return false on timeout
     */
    public boolean drain(Duration limit) {
        run(() -> {
            stop();
            List.copyOf(connections).forEach(SpokeConnection::goAway);
            checkDrained();
        });
        return drained.completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    /**
     * Waits until the tunnels have no more than {@code count} streams, which are counted twice a second. An interrupt ends
     * the wait, and stays set.
     *
     * @return false on timeout
     */
    public synchronized boolean awaitStreams(long count, Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        try {
            for (long left = limit.toNanos(); left > 0 && openStreams > count; left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return openStreams <= count;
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

    /** Closes all tunnels and their streams. Blocks for at most a few seconds. */
    @Override
    public void close() {
        run(() -> {
            stop();
            loop.forEachSweepable(Sweepable::abort);
            if (flows != null) {
                flows.close();
            }
            List.copyOf(connections).forEach(SpokeConnection::cut);
        });
        loops.close();
    }
}
