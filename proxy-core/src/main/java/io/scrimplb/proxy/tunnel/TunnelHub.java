package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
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
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the load balancer's end of all tunnels. Backends open the tunnel connections, and the caller passes them to
 * this hub.
 *
 * <p>Each backend is assigned a synthetic {@link TunnelAddress}. Connecting to that address opens a stream through the
 * backend's tunnel. If the tunnel is down, the attempt waits up to the connect timeout.
 *
 * <p>A tunnel's connections are spread over the proxy's event loops. Thread-safe, and no method blocks.
 */
public final class TunnelHub implements Dialer.Tunnels, AutoCloseable {
    /**
     * Maximum number of early tunnel connections. A connection is early if it arrives before its backend's announcement
     * and has to wait. At the limit, the oldest early connection is closed.
     */
    static final int MAX_EARLY = 128;

    private static final Duration EARLY = Duration.ofSeconds(5);

    /**
     * The addresses of a tunnel connection, as seen by the load balancer.
     *
     * @param remote the address of the backend or its NAT gateway
     */
    public record Ends(InetAddress remote, InetAddress local) {}

    private static final Logger log = LoggerFactory.getLogger(TunnelHub.class);

    private final Duration earlyLimit;
    private final ByteAllowance datagrams = new ByteAllowance(DatagramFrames.ALL_WAITING_BYTES);
    private final Map<InetAddress, HubTunnel> tunnels = new ConcurrentHashMap<>();

    private final SocketApi api;
    private final List<Loop> loops;

    // These fields are guarded by this.
    private final Map<String, InetAddress> addresses = new HashMap<>();
    private final Set<Arrival> arrivals = new HashSet<>();
    private final Set<Arrival> early = new LinkedHashSet<>();
    private int turn;
    private boolean goingAway;
    private boolean closed;

    /** An open connection of a backend. */
    private record Arrival(String backend, Channel channel, Loop loop) {}

    public TunnelHub(EventLoops loops) {
        this(loops, EARLY);
    }

    /**
     * @param earlyLimit a backend may connect before {@code bind} has assigned it an address. This is how long such a
     *     connection may wait
     */
    TunnelHub(EventLoops loops, Duration earlyLimit) {
        this.api = loops.api();
        this.loops = loops.loops();
        this.earlyLimit = earlyLimit;
    }

    /**
     * Routes connections for an address through a backend's tunnel. If the address belonged to another backend, the
     * previous backend finishes its open streams but gets no new ones.
     *
     * @param backend the backend's identity, as in {@link #accept}
     */
    public synchronized void bind(String backend, InetAddress address) {
        if (address.equals(addresses.get(backend))) {
            return;
        }
        unbind(backend);
        if (addresses.values().remove(address)) {
            tunnel(address).retire();
        }
        addresses.put(backend, address);
        for (Arrival arrival : List.copyOf(early)) {
            if (arrival.backend().equals(backend)) {
                early.remove(arrival);
                begin(address, arrival);
            }
        }
    }

    /** Removes a backend's address and closes its tunnel. */
    public synchronized void unbind(String backend) {
        InetAddress address = addresses.remove(backend);
        if (address != null) {
            tunnel(address).cut();
            Set<InetAddress> bound = Set.copyOf(addresses.values());
            tunnels.entrySet()
                    .removeIf(known ->
                            !bound.contains(known.getKey()) && known.getValue().isUnused());
        }
    }

    /** Returns the kind of channel that {@link #accept} takes. */
    public SocketApi socketApi() {
        return api;
    }

    /**
     * Takes over a tunnel connection that a backend has opened. The connection is not used until {@code bind} has
     * assigned the backend an address.
     *
     * @param backend the backend's identity, which the caller has verified
     * @param channel an unregistered channel of the loops' socket API, which is not reading and has only TLS handlers
     */
    public synchronized void accept(String backend, Channel channel) {
        if (closed) {
            channel.unsafe().closeForcibly();
            return;
        }
        Arrival arrival = new Arrival(backend, channel, loopFor(backend));
        arrivals.add(arrival);
        arrival.loop().executor().register(channel).addListener(done -> {
            if (done.isSuccess()) {
                registered(arrival);
            } else {
                log.warn(
                        "could not take over a tunnel from a backend: {}",
                        done.cause().toString());
                channel.unsafe().closeForcibly();
                forget(arrival);
            }
        });
    }

    /** Returns the loop with the fewest connections of this backend. Equal loops take turns. */
    private Loop loopFor(String backend) {
        int[] counts = new int[loops.size()];
        for (Arrival other : arrivals) {
            if (other.backend().equals(backend)) {
                counts[other.loop().index()]++;
            }
        }
        turn = (turn + 1) % counts.length;
        int best = turn;
        for (int i = 0; i < counts.length; i++) {
            if (counts[i] < counts[best]) {
                best = i;
            }
        }
        return loops.get(best);
    }

    private synchronized void registered(Arrival arrival) {
        InetAddress address = addresses.get(arrival.backend());
        if (address != null) {
            begin(address, arrival);
        } else {
            keepEarly(arrival);
        }
        arrival.channel().closeFuture().addListener(closed -> forget(arrival));
    }

    private synchronized void forget(Arrival arrival) {
        arrivals.remove(arrival);
        early.remove(arrival);
    }

    private void keepEarly(Arrival arrival) {
        if (early.size() >= MAX_EARLY) {
            dropEarly(early.iterator().next());
        }
        early.add(arrival);
        var deadline = arrival.loop()
                .executor()
                .schedule(() -> dropEarly(arrival), earlyLimit.toMillis(), TimeUnit.MILLISECONDS);
        arrival.channel().closeFuture().addListener(done -> deadline.cancel(false));
    }

    private synchronized void dropEarly(Arrival arrival) {
        if (early.remove(arrival)) {
            reset(arrival);
        }
    }

    private static void reset(Arrival arrival) {
        Handover.execute(arrival.loop().executor(), () -> LingeringClose.reset(arrival.channel()));
    }

    private void begin(InetAddress address, Arrival arrival) {
        if (goingAway) {
            reset(arrival);
        } else {
            tunnel(address).add(arrival.channel(), arrival.loop());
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
        TunnelStream stream = new TunnelStream(channel, channel.eventLoop());
        stream.setFlow(flow);
        stream.setForStranger(dial.forStranger());
        stream.setClientNumber(channel.clientNumber());
        stream.setTarget(TunnelTarget.of(endpoint, udp));
        tunnel(TunnelAddress.backendOf(endpoint.getAddress())).open(stream);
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
    public synchronized void goAway() {
        goingAway = true;
        tunnels.values().forEach(HubTunnel::goAway);
    }

    /** Closes all tunnels. Call this before the event loops stop. */
    @Override
    public synchronized void close() {
        goingAway = true;
        closed = true;
        tunnels.values().forEach(HubTunnel::cut);
    }
}
