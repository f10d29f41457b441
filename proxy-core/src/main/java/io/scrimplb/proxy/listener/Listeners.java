package io.scrimplb.proxy.listener;

import io.netty.channel.ChannelHandler;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.h3.Http3Port;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.port.BoundPort;
import io.scrimplb.proxy.transport.port.DatagramService;
import io.scrimplb.proxy.transport.port.DatagramSockets;
import io.scrimplb.proxy.transport.port.DatagramState;
import io.scrimplb.proxy.transport.port.InheritedSockets;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.port.ListeningSockets;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import io.scrimplb.proxy.udp.FlowBudget;
import io.scrimplb.proxy.udp.UdpPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages a proxy's listening sockets. Callers must hold the proxy's lock. */
public final class Listeners {
    /** How long HTTP/3 requests may continue before a handover. New HTTP/3 clients wait or use TCP meanwhile. */
    private static final int DATAGRAM_DRAIN_SECONDS = 2;

    private static final Logger log = LoggerFactory.getLogger(Listeners.class);

    private record Bound(ListenerSpec spec, ListenerHandle handle, BoundPort sockets) {
        ListenAddress address() {
            return new ListenAddress(
                    new InetSocketAddress(
                            spec.address().getAddress(), sockets.address().getPort()),
                    sockets instanceof DatagramSockets);
        }
    }

    /**
     * How long to wait before closing a port, so that TCP handshakes in progress can finish. This allows for one round
     * trip.
     */
    private static final long HANDSHAKE_NANOS = 200_000_000L;

    /** An HTTP/3 port is named after its TLS listener, with this suffix appended. */
    public static final String HTTP3 = "/http3";

    private final EventLoops loops;
    private final ProxyContext context;
    private final List<LoopResources> resources;
    private final ClientLimit clients;
    private final Map<String, Bound> bound = new HashMap<>();

    /** The open listeners that are reserved for parent load balancers, by port. */
    private final Map<Integer, Bound> forParents = new ConcurrentHashMap<>();

    /** The limits on UDP flows, shared by all UDP listeners. Null until the first one opens. */
    private @Nullable FlowBudget flows;

    private int udpPorts;

    /** The HTTP/3 ports. Each key is a listener name followed by the {@link #HTTP3} suffix. */
    private final Map<String, Bound> http3 = new HashMap<>();

    /** Why HTTP/3 is unavailable on this machine. Null unless a check has failed. */
    private @Nullable String http3Missing;

    private InheritedSockets inherited = InheritedSockets.none();
    /** Whether accepting is paused until the routes are known. */
    private boolean paused;
    /** Whether accepting is paused during a handover, because the previous process still handles new connections. */
    private boolean held;

    /** Whether reading from the UDP ports is paused because another process is reading them during a handover. */
    private boolean datagramsHeld;

    public Listeners(EventLoops loops, ProxyContext context, ClientLimit clients) {
        this.loops = loops;
        this.context = context;
        this.clients = clients;
        List<LoopResources> perLoop = new ArrayList<>();
        for (Loop loop : loops.loops()) {
            perLoop.add(loop.executor()
                    .submit(() -> LoopResources.create(loops, loop, context))
                    .syncUninterruptibly()
                    .getNow());
        }
        this.resources = List.copyOf(perLoop);
    }

    /**
     * Opens a listener. If it replaces a listener with the same name, the old one is closed once the new one is open.
     *
     * @return null on success, or the problem if the address cannot be bound
     */
    public @Nullable SpecProblem open(ListenerSpec spec, ListenerHandle handle) {
        BoundPort sockets;
        try {
            sockets = spec instanceof UdpListenerSpec
                    ? openUdp(spec.address(), newUdpPort(handle))
                    : openTcp(spec, handle);
        } catch (IOException e) {
            return bindFailure(
                    spec.name(), (spec instanceof UdpListenerSpec ? "UDP port " : "port ") + text(spec.address()), e);
        }
        Bound opened = new Bound(spec, handle, sockets);
        if (handle.forParents()) {
            forParents.put(spec.address().getPort(), opened);
        }
        Bound before = bound.put(spec.name(), opened);
        if (before != null) {
            retire(List.of(before));
        }
        log.info("listening on {} for {}", text(sockets.address()), kind(spec));
        return null;
    }

    private ListeningSockets openTcp(ListenerSpec spec, ListenerHandle handle) throws IOException {
        List<Integer> descriptors = inherited.take(ListenAddress.tcp(spec.address()));
        if (held && !descriptors.isEmpty()) {
            return ListeningSockets.inherit(loops, spec.address(), descriptors, connections(spec, handle), accepting());
        }
        OptionalInt opened = descriptors.isEmpty() ? OptionalInt.empty() : OptionalInt.of(descriptors.get(0));
        return ListeningSockets.bind(loops, spec.address(), connections(spec, handle), accepting(), opened);
    }

    private DatagramSockets openUdp(InetSocketAddress address, DatagramService service) throws IOException {
        List<Integer> descriptors = inherited.take(ListenAddress.udp(address));
        DatagramSockets sockets = descriptors.isEmpty()
                ? DatagramSockets.bind(loops.api(), address, service)
                : DatagramSockets.inherit(address, descriptors, service);
        if (accepting() && !datagramsHeld) {
            sockets.accept();
        }
        return sockets;
    }

    /** Creates the service for a UDP port. Ports are assigned to event loops round robin. */
    private DatagramService newUdpPort(ListenerHandle handle) {
        if (flows == null) {
            flows = new FlowBudget(loops);
        }
        Loop loop = loops.loops().get(Math.floorMod(udpPorts++, loops.loops().size()));
        return new UdpPort(loop, loops.dialer(), context, handle, flows);
    }

    /**
     * Opens or closes the HTTP/3 ports of the client-facing TLS listeners.
     *
     * @return a problem for each port that cannot be bound, or a single problem if this machine does not support HTTP/3
     */
    public List<SpecProblem> serveHttp3(boolean on) {
        closeHttp3(open -> !on);
        List<SpecProblem> problems = new ArrayList<>();
        for (Bound tcp : bound.values()) {
            String name = tcp.spec.name() + HTTP3;
            if (on
                    && tcp.spec instanceof HttpListenerSpec http
                    && http.tls()
                    && !tcp.handle.forParents()
                    && !http3.containsKey(name)) {
                http3Missing = http3Missing == null ? Http3Port.missing() : http3Missing;
                if (http3Missing != null) {
                    return List.of(new SpecProblem(
                            SpecProblem.Kind.LISTENER,
                            name,
                            "HTTP/3 is not available here, so clients use TCP: " + http3Missing,
                            SpecProblem.Reason.HTTP3_UNAVAILABLE));
                }
                InetSocketAddress address = tcp.address().address();
                try {
                    http3.put(
                            name,
                            new Bound(
                                    http,
                                    tcp.handle,
                                    openUdp(address, QuicAdmission.port(resources, clients, context, tcp.handle))));
                    tcp.handle.setHttp3(true);
                    log.info("listening on {}/udp for HTTP/3", text(address));
                } catch (IOException e) {
                    problems.add(bindFailure(name, "UDP port " + text(address) + " for HTTP/3", e));
                }
            }
        }
        return problems;
    }

    private void closeHttp3(Predicate<Bound> gone) {
        Map.copyOf(http3).forEach((name, open) -> {
            if (gone.test(open)) {
                http3.remove(name);
                open.sockets.close();
            }
        });
    }

    private Stream<Bound> all() {
        return Stream.concat(bound.values().stream(), http3.values().stream());
    }

    /**
     * Stops reading from the UDP ports in {@code served}, so that a new process can take them over. Returns the state
     * of each port for the new process.
     */
    public Map<InetSocketAddress, DatagramState> handOver(Set<ListenAddress> served) {
        datagramsHeld = true;
        Map<InetSocketAddress, DatagramSockets> ports = new HashMap<>();
        all().forEach(open -> {
            if (open.sockets instanceof DatagramSockets udp && served.contains(open.address())) {
                ports.put(open.address().address(), udp);
            }
        });
        CompletableFuture.allOf(ports.values().stream()
                        .map(udp -> udp.service().prepareHandOver())
                        .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, DATAGRAM_DRAIN_SECONDS, TimeUnit.SECONDS)
                .join();
        Map<InetSocketAddress, DatagramState> states = new HashMap<>();
        ports.forEach((address, udp) -> states.put(address, udp.handOver()));
        return states;
    }

    /** Starts reading the UDP ports, resuming from another process's state. */
    public void takeOver(Map<InetSocketAddress, DatagramState> before) {
        Map<InetSocketAddress, DatagramState> unused = new HashMap<>(before);
        all().forEach(open -> {
            if (open.sockets instanceof DatagramSockets udp) {
                udp.takeOver(
                        Objects.requireNonNullElse(unused.remove(open.address().address()), DatagramState.NONE));
            }
        });
        unused.values().forEach(DatagramState::discard);
        datagramsHeld = false;
        // Start only the UDP listeners. The TCP sockets may be in the middle of a handover, and we must not steal the
        // new process's connections.
        if (accepting()) {
            all().filter(open -> open.address().udp()).forEach(open -> open.sockets.accept());
        }
    }

    /**
     * Supplies the sockets inherited from the previous process. Listeners reuse them instead of binding their ports
     * again. No connections are accepted until {@link #acceptInherited} is called.
     */
    public void inherit(InheritedSockets sockets) {
        inherited = sockets;
        held = true;
        datagramsHeld = true;
    }

    /** Like {@link #inherit}, for sockets that this process has opened with {@link ListeningSockets#listen}. */
    public void adopt(InheritedSockets sockets) {
        inherited = sockets;
    }

    /**
     * Starts accepting connections on the inherited sockets, unless the listeners are paused. The previous process may
     * keep accepting on the same sockets for a while.
     */
    public void acceptInherited() {
        held = false;
        acceptIfAllowed();
    }

    /** Closes the inherited sockets that no listener has taken. */
    public void closeInherited() {
        inherited.close();
    }

    /** Calls an action for the address and the sockets of each open listener. */
    public void forEachOpen(BiConsumer<ListenAddress, BoundPort> action) {
        all().forEach(open -> action.accept(open.address(), open.sockets));
    }

    /** Makes new listeners start in a paused state. They accept no connections until {@link #accept} is called. */
    public void pause() {
        paused = true;
    }

    /** Resumes accepting connections on all listeners. */
    public void accept() {
        paused = false;
        acceptIfAllowed();
    }

    private boolean accepting() {
        return !paused && !held;
    }

    private void acceptIfAllowed() {
        if (accepting()) {
            all().filter(open -> !(datagramsHeld && open.address().udp())).forEach(open -> open.sockets.accept());
        }
    }

    /**
     * Returns a factory for the handler that sets up a listener's new connections. The factory takes the event loop
     * that will serve the connection.
     */
    public Function<Loop, ChannelHandler> connections(ListenerSpec spec, ListenerHandle handle) {
        boolean http = spec instanceof HttpListenerSpec;
        return loop -> new ConnectionInitializer(resources.get(loop.index()), clients, handle, http, false);
    }

    /**
     * Finds the listener for a tunnelled connection from a parent load balancer. Considers only the listeners reserved
     * for parents. May be called from any thread.
     */
    public Destination fromParent(TunnelTarget target) {
        Bound open = forParents.get(target.port());
        if (open == null || target.udp() != (open.spec instanceof UdpListenerSpec)) {
            return Destination.NONE;
        }
        if (open.sockets instanceof DatagramSockets udp && udp.service() instanceof UdpPort port) {
            return port.fromParent(udp.address());
        }
        int loop = ThreadLocalRandom.current().nextInt(resources.size());
        boolean http = open.spec instanceof HttpListenerSpec;
        return new Destination.Listener(
                loops.loops().get(loop),
                new ConnectionInitializer(resources.get(loop), clients, open.handle, http, true));
    }

    private static String kind(ListenerSpec spec) {
        if (spec instanceof HttpListenerSpec http) {
            return http.tls()
                    ? "https"
                    : http.redirectPort().isPresent() && http.redirectsUnrouted()
                            ? "http, redirected to https"
                            : "http";
        }
        return spec instanceof UdpListenerSpec ? "udp" : "tcp";
    }

    /** Closes the named listeners. Their existing connections are closed once they have finished their current work. */
    public void close(Collection<String> names) {
        List<Bound> gone = new ArrayList<>();
        for (String name : names) {
            Bound listener = bound.remove(name);
            if (listener != null) {
                gone.add(listener);
            }
        }
        if (!gone.isEmpty()) {
            retire(gone);
        }
    }

    /** Closes all listeners. Existing connections are closed once they have finished their current work. */
    public void drain() {
        List<Bound> all = List.copyOf(bound.values());
        bound.clear();
        retire(all);
    }

    /** Closes all listening sockets at once, without waiting for TCP handshakes in progress. */
    public void abort() {
        bound.values().forEach(this::closeSockets);
        bound.clear();
    }

    /** Closes several listeners together, so that the wait for pending TCP handshakes happens only once. */
    private void retire(List<Bound> gone) {
        boolean waits = false;
        for (Bound listener : gone) {
            waits |= listener.sockets.refuseNew();
        }
        if (waits) {
            LockSupport.parkNanos(HANDSHAKE_NANOS);
        }
        gone.forEach(this::closeSockets);
        // The connections of closed listeners close as soon as nothing is in flight.
        loops.forEachSweepable(Sweepable::drain);
    }

    private void closeSockets(Bound gone) {
        forParents.remove(gone.spec.address().getPort(), gone);
        gone.handle.retire(loops.nanoTime());
        closeHttp3(open -> open.handle == gone.handle);
        gone.sockets.close();
        log.info(
                "no longer listening on {}{}",
                text(gone.sockets.address()),
                gone.address().udp() ? "/udp" : "");
    }

    /** The spec of an open listener, or null. */
    public @Nullable ListenerSpec spec(String name) {
        Bound open = bound.get(name);
        return open == null ? null : open.spec;
    }

    public @Nullable ListenerHandle handle(String name) {
        Bound open = bound.get(name);
        return open == null ? null : open.handle;
    }

    public List<String> names() {
        return List.copyOf(bound.keySet());
    }

    /** The bound address of each listener, by name. */
    public Map<String, InetSocketAddress> addresses() {
        Map<String, InetSocketAddress> addresses = new HashMap<>();
        bound.forEach((name, open) -> addresses.put(name, open.sockets.address()));
        http3.forEach((name, open) -> addresses.put(name, open.sockets.address()));
        return Map.copyOf(addresses);
    }

    private static SpecProblem bindFailure(String listener, String port, IOException cause) {
        SpecProblem.Reason reason = SpecProblem.Reason.PORT_NOT_BOUND;
        String what = " cannot be bound: " + cause.getMessage();
        if (ConnectFailures.isDenied(cause)) {
            reason = SpecProblem.Reason.PORT_NOT_PERMITTED;
            what = " may not be bound by this user";
        } else if (ConnectFailures.isPortInUse(cause)) {
            reason = SpecProblem.Reason.PORT_IN_USE;
            what = " is taken by another program";
        }
        return new SpecProblem(SpecProblem.Kind.LISTENER, listener, port + what, reason);
    }

    private static String text(InetSocketAddress address) {
        InetAddress inet = address.getAddress();
        return inet != null && inet.isAnyLocalAddress() ? "*:" + address.getPort() : Endpoint.label(address);
    }
}
