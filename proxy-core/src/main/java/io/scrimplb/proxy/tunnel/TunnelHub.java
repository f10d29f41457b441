package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages the load balancer's end of all tunnels. Backends open the tunnel connections, and the caller passes them to
 * this hub.
 *
 * <p>Each backend is assigned a synthetic {@link TunnelAddress}. Connecting to that address opens a stream through the
 * backend's tunnel. If the tunnel is down, the attempt waits up to the connect timeout.
 *
 * <p>All tunnels run on one thread, which starts on first use. Thread-safe; only {@link #close} blocks.
 */
public final class TunnelHub implements Dialer.Tunnels, AutoCloseable {
    /**
     * Maximum number of early tunnel connections. A connection is early if it arrives before its backend's announcement
     * and has to wait. At the limit, the oldest early connection is closed.
     */
    static final int MAX_EARLY = 128;

    private static final Duration EARLY = Duration.ofSeconds(5);

    /** Interval at which unused tunnels are removed. */
    private static final long SWEEP_SECONDS = 30;

    /**
     * The addresses of a tunnel connection, as seen by the load balancer.
     *
     * @param remote the address of the backend or its NAT gateway
     */
    public record Ends(InetAddress remote, InetAddress local) {}

    private final Duration earlyLimit;
    private final ByteAllowance datagrams = new ByteAllowance(DatagramFrames.ALL_WAITING_BYTES);
    private final Map<InetAddress, HubTunnel> tunnels = new ConcurrentHashMap<>();

    // These fields are confined to the tunnel thread.
    private final Map<String, InetAddress> addresses = new HashMap<>();
    private final Map<Channel, String> early = new LinkedHashMap<>();
    private boolean goingAway;

    private volatile @Nullable EventLoops thread;

    /** Guarded by this. */
    private boolean closed;

    public TunnelHub() {
        this(EARLY);
    }

    /**
     * @param earlyLimit a backend may connect before {@code bind} has assigned it an address. This is how long such a
     *     connection may wait
     */
    TunnelHub(Duration earlyLimit) {
        this.earlyLimit = earlyLimit;
    }

    /**
     * Routes connections for an address through a backend's tunnel. If the address belonged to another backend, the
     * previous backend finishes its open streams but gets no new ones.
     *
     * @param backend the backend's identity, as in {@link #accept}
     */
    public void bind(String backend, InetAddress address) {
        run(() -> {
            if (address.equals(addresses.get(backend))) {
                return;
            }
            forget(backend);
            if (addresses.values().remove(address)) {
                tunnel(address).retire();
            }
            addresses.put(backend, address);
            for (Channel channel : List.copyOf(early.keySet())) {
                if (early.remove(channel, backend)) {
                    begin(address, channel);
                }
            }
        });
    }

    /** Removes a backend's address and closes its tunnel. */
    public void unbind(String backend) {
        run(() -> forget(backend));
    }

    private void forget(String backend) {
        InetAddress address = addresses.remove(backend);
        if (address != null) {
            tunnel(address).cut();
        }
    }

    /**
     * Takes over a tunnel connection that a backend has opened. The connection is not used until {@code bind} has
     * assigned the backend an address.
     *
     * @param backend the backend's identity, which the caller has verified
     * @param channel an unregistered NIO channel that is not reading and has only TLS handlers
     */
    public void accept(String backend, Channel channel) {
        boolean taken = run(() -> loop().register(channel).addListener(done -> {
            InetAddress address = addresses.get(backend);
            if (!done.isSuccess()) {
                channel.unsafe().closeForcibly();
            } else if (address != null) {
                begin(address, channel);
            } else {
                keepEarly(backend, channel);
            }
        }));
        if (!taken) {
            channel.unsafe().closeForcibly();
        }
    }

    private void keepEarly(String backend, Channel channel) {
        if (early.size() >= MAX_EARLY) {
            dropEarly(early.keySet().iterator().next());
        }
        early.put(channel, backend);
        var deadline = loop().schedule(() -> dropEarly(channel), earlyLimit.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(done -> {
            deadline.cancel(false);
            early.remove(channel);
        });
    }

    private void dropEarly(Channel channel) {
        if (early.remove(channel) != null) {
            LingeringClose.reset(channel);
        }
    }

    private void begin(InetAddress address, Channel channel) {
        if (goingAway || !channel.isActive()) {
            LingeringClose.reset(channel);
        } else {
            tunnel(address).add(channel);
        }
    }

    private HubTunnel tunnel(InetAddress address) {
        return tunnels.computeIfAbsent(address, unknown -> new HubTunnel(datagrams.part()));
    }

    @Override
    public Channel newChannel(Loop loop, Dial dial) {
        StreamChannel stream = new StreamChannel(loop, (channel, endpoint) -> open(channel, dial, false, 0));
        stream.borrowFor(dial.client());
        return stream;
    }

    @Override
    public Channel newFlow(Loop loop, Dial dial, long flow) {
        Channel stream = new StreamChannel(loop, (channel, to) -> open(channel, dial, true, flow));
        HubTunnel tunnel = tunnels.get(TunnelAddress.backendOf(dial.endpoint().getAddress()));
        Ends ends = tunnel == null ? null : tunnel.ends();
        boolean onThisHost = ends != null
                && (ends.remote().isLoopbackAddress() || ends.remote().equals(ends.local()));
        stream.pipeline()
                .addLast(new DatagramFrames(stream, tunnel == null ? datagrams : tunnel.datagrams(), onThisHost));
        return stream;
    }

    private TunnelStream open(StreamChannel channel, Dial dial, boolean udp, long flow) {
        InetSocketAddress endpoint = dial.endpoint();
        TunnelStream stream = new TunnelStream(channel, loopOr(channel.eventLoop()));
        stream.setFlow(flow);
        stream.setForStranger(dial.forStranger());
        stream.setClientNumber(channel.clientNumber());
        run(() -> tunnel(TunnelAddress.backendOf(endpoint.getAddress())).open(stream, TunnelTarget.of(endpoint, udp)));
        return stream;
    }

    @Override
    public boolean isOpen(InetAddress host) {
        return ready(host) > 0;
    }

    /** Returns how many of the host's tunnel connections accept new streams. */
    int ready(InetAddress host) {
        HubTunnel tunnel = tunnels.get(TunnelAddress.backendOf(host));
        return tunnel == null ? 0 : tunnel.ready();
    }

    /**
     * Returns the real IP addresses at both ends of a backend's tunnel, or empty if the tunnel is down.
     *
     * @param host the backend's synthetic tunnel address
     */
    public Optional<Ends> ends(InetAddress host) {
        return Optional.ofNullable(tunnels.get(host))
                .filter(tunnel -> tunnel.ready() > 0)
                .map(HubTunnel::ends);
    }

    /** Number of backends whose tunnel is open. */
    public int count() {
        return (int)
                tunnels.values().stream().filter(tunnel -> tunnel.ready() > 0).count();
    }

    /**
     * Tells the backends that this load balancer is stopping, so that they connect to its successor. The tunnels keep
     * working until {@link #close} is called.
     */
    public void goAway() {
        if (thread != null) {
            run(() -> {
                goingAway = true;
                tunnels.values().forEach(HubTunnel::goAway);
            });
        }
    }

    /**
     * Returns an executor for watchdog checks of the tunnel thread. If there is no tunnel thread, tasks run on the
     * caller's thread.
     */
    public Executor thread() {
        return task -> {
            if (thread == null || !run(task)) {
                task.run();
            }
        };
    }

    /** Submits a task to the tunnel thread. Returns false if the hub is closed. */
    private boolean run(Runnable task) {
        try {
            loop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Returns the tunnel thread's event loop, or {@code ifClosed} if the hub is closed. */
    private EventLoop loopOr(EventLoop ifClosed) {
        try {
            return loop();
        } catch (RejectedExecutionException e) {
            return ifClosed;
        }
    }

    private EventLoop loop() {
        EventLoops running = thread;
        return (running == null ? start() : running).loops().get(0).executor();
    }

    private synchronized EventLoops start() {
        EventLoops running = thread;
        if (running == null) {
            if (closed) {
                throw new RejectedExecutionException("the tunnels are closed");
            }
            running = EventLoops.single(SocketApi.NIO);
            thread = running;
            loop().scheduleWithFixedDelay(
                            () -> tunnels.values().removeIf(HubTunnel::isUnused),
                            SWEEP_SECONDS,
                            SWEEP_SECONDS,
                            TimeUnit.SECONDS);
        }
        return running;
    }

    /** Closes all tunnels. Blocks for a few seconds at most. */
    @Override
    public void close() {
        EventLoops running;
        synchronized (this) {
            closed = true;
            running = thread;
        }
        if (running != null) {
            run(() -> tunnels.values().forEach(HubTunnel::cut));
            running.close();
        }
    }
}
