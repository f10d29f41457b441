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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages a proxy's listening sockets. Callers must hold the proxy's lock. */
public final class Listeners {
    /** How long HTTP/3 requests may continue before a handover. New HTTP/3 clients wait or use TCP meanwhile. */
    private static final int DATAGRAM_DRAIN_SECONDS = 2;

    private static final Logger log = LoggerFactory.getLogger(Listeners.class);

    /**
     * An open listener.
     *
     * @param sockets its sockets by their address; empty once it has been closed
     * @param http3 the UDP sockets on which it serves HTTP/3
     */
    private record Bound(
            ListenerSpec spec,
            ListenerHandle handle,
            Map<ListenAddress, BoundPort> sockets,
            Map<ListenAddress, DatagramSockets> http3) {
        /** Returns the sockets of the first address. */
        BoundPort first() {
            return sockets.values().iterator().next();
        }

        /** Returns one of the spec's addresses with the actual port, which differs if the spec has port 0. */
        ListenAddress resolve(InetSocketAddress wanted) {
            int port = sockets.isEmpty() ? wanted.getPort() : first().address().getPort();
            return new ListenAddress(new InetSocketAddress(wanted.getAddress(), port), spec instanceof UdpListenerSpec);
        }
    }

    /** The sockets of a listener on one address. */
    private record Port(Bound listener, ListenAddress address, BoundPort sockets) {}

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

    /** The open ports that are reserved for parent load balancers, by number. */
    private final Map<Integer, Port> forParents = new ConcurrentHashMap<>();

    /** The limits on UDP flows, shared by all UDP listeners. Null until the first one opens. */
    private @Nullable FlowBudget flows;

    private int udpPorts;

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
     * Opens new listeners, and brings the addresses of open listeners up to date. Old sockets are closed only after the
     * new ones are open. A listener with a new handle replaces the listener with the same name, if it can be opened.
     *
     * @return a problem for each address that cannot be bound
     */
    public List<SpecProblem> open(Map<ListenerSpec, ListenerHandle> wanted) {
        List<SpecProblem> problems = new ArrayList<>();
        List<Port> stale = new ArrayList<>();
        wanted.forEach((spec, handle) -> {
            Bound before = bound.get(spec.name());
            boolean stays = before != null && before.handle == handle;
            Bound listener = before != null && stays
                    ? new Bound(spec, handle, before.sockets, before.http3)
                    : new Bound(spec, handle, new LinkedHashMap<>(), new LinkedHashMap<>());
            for (InetSocketAddress address : spec.addresses()) {
                bind(listener, listener.resolve(address)).ifPresent(problems::add);
            }
            if (!listener.sockets.isEmpty()) {
                bound.put(spec.name(), listener);
                stale.addAll(
                        before == null || stays
                                ? unwanted(listener)
                                : ports(before).toList());
            }
        });
        retire(stale);
        return problems;
    }

    /** Binds an address of a listener, unless it is already bound. */
    private Optional<SpecProblem> bind(Bound listener, ListenAddress address) {
        if (listener.sockets.containsKey(address)) {
            return Optional.empty();
        }
        boolean joins = listener.sockets.keySet().stream().anyMatch(address::overlaps) || inherited.overlaps(address);
        BoundPort sockets;
        try {
            sockets = address.udp()
                    ? openUdp(address, newUdpPort(listener.handle), joins)
                    : openTcp(address, connections(listener.spec, listener.handle), joins);
        } catch (IOException e) {
            return Optional.of(bindFailure(
                    listener.spec.name(), (address.udp() ? "UDP port " : "port ") + text(address.address()), e));
        }
        var actual = new ListenAddress(
                new InetSocketAddress(
                        address.address().getAddress(), sockets.address().getPort()),
                address.udp());
        listener.sockets.put(actual, sockets);
        if (listener.handle.forParents()) {
            forParents.put(listener.spec.port(), new Port(listener, actual, sockets));
        }
        log.info("listening on {} for {}", text(sockets.address()), kind(listener.spec));
        return Optional.empty();
    }

    /** Returns the ports that a listener no longer needs. They stay while the wildcard that includes them cannot be bound. */
    private static List<Port> unwanted(Bound listener) {
        List<ListenAddress> wanted =
                listener.spec.addresses().stream().map(listener::resolve).toList();
        return wanted.stream().anyMatch(address -> address.isWildcard() && !listener.sockets.containsKey(address))
                ? List.of()
                : ports(listener).filter(port -> !wanted.contains(port.address)).toList();
    }

    private ListeningSockets openTcp(ListenAddress address, Function<Loop, ChannelHandler> connections, boolean joins)
            throws IOException {
        List<Integer> descriptors = inherited.take(address);
        if (held && !descriptors.isEmpty()) {
            return ListeningSockets.inherit(loops, address.address(), descriptors, connections, accepting());
        }
        OptionalInt opened = descriptors.isEmpty() ? OptionalInt.empty() : OptionalInt.of(descriptors.get(0));
        return ListeningSockets.bind(loops, address.address(), connections, accepting(), opened, joins);
    }

    private DatagramSockets openUdp(ListenAddress address, DatagramService service, boolean joins) throws IOException {
        List<Integer> descriptors = inherited.take(address);
        DatagramSockets sockets = descriptors.isEmpty()
                ? DatagramSockets.bind(loops.api(), address.address(), service, joins)
                : DatagramSockets.inherit(address.address(), descriptors, service);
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
        List<SpecProblem> problems = new ArrayList<>();
        for (Bound listener : bound.values()) {
            boolean wanted =
                    on && listener.spec instanceof HttpListenerSpec http && http.tls() && !listener.handle.forParents();
            if (wanted && listener.http3.isEmpty()) {
                http3Missing = http3Missing == null ? Http3Port.missing() : http3Missing;
                if (http3Missing != null) {
                    return List.of(new SpecProblem(
                            SpecProblem.Kind.LISTENER,
                            listener.spec.name() + HTTP3,
                            "HTTP/3 is not available here, so clients use TCP: " + http3Missing,
                            SpecProblem.Reason.HTTP3_UNAVAILABLE));
                }
            }
            List<ListenAddress> addresses = wanted
                    ? ports(listener)
                            .map(tcp -> ListenAddress.udp(tcp.address.address()))
                            .toList()
                    : List.of();
            problems.addAll(setHttp3Addresses(listener, addresses));
        }
        return problems;
    }

    private List<SpecProblem> setHttp3Addresses(Bound listener, List<ListenAddress> wanted) {
        Map<ListenAddress, DatagramSockets> gone = new HashMap<>(listener.http3);
        wanted.forEach(gone::remove);
        listener.http3.keySet().removeAll(gone.keySet());
        // Two ports on one address would receive each other's datagrams, so the old one ends as it does in a handover.
        List<DatagramSockets> inTheWay = gone.entrySet().stream()
                .filter(old -> wanted.stream().anyMatch(old.getKey()::overlaps))
                .map(Map.Entry::getValue)
                .toList();
        awaitRequests(inTheWay);
        inTheWay.forEach(udp -> udp.service().handOver().discard());
        gone.values().forEach(DatagramSockets::close);

        List<SpecProblem> problems = new ArrayList<>();
        for (ListenAddress address : wanted) {
            if (!listener.http3.containsKey(address)) {
                String shown = text(address.address());
                try {
                    DatagramService service = QuicAdmission.port(resources, clients, context, listener.handle);
                    listener.http3.put(
                            address, openUdp(address, service, !inTheWay.isEmpty() || inherited.overlaps(address)));
                    log.info("listening on {}/udp for HTTP/3", shown);
                } catch (IOException e) {
                    problems.add(bindFailure(listener.spec.name() + HTTP3, "UDP port " + shown + " for HTTP/3", e));
                }
            }
        }
        listener.handle.setHttp3(!listener.http3.isEmpty());
        return problems;
    }

    /** Gives the HTTP/3 requests of ports that are about to end a short time to finish. */
    private static void awaitRequests(Collection<DatagramSockets> ports) {
        CompletableFuture.allOf(ports.stream()
                        .map(udp -> udp.service().prepareHandOver())
                        .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, DATAGRAM_DRAIN_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    /** Returns the ports of a listener, without those for HTTP/3. */
    private static Stream<Port> ports(Bound listener) {
        return listener.sockets.entrySet().stream().map(open -> new Port(listener, open.getKey(), open.getValue()));
    }

    private Stream<Port> all() {
        return bound.values().stream()
                .flatMap(listener -> Stream.concat(
                        ports(listener),
                        listener.http3.entrySet().stream()
                                .map(open -> new Port(listener, open.getKey(), open.getValue()))));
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
        awaitRequests(ports.values());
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

    /** Returns whether the listeners accept connections, instead of leaving them to the backlog or to another process. */
    public boolean accepting() {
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
        Port open = forParents.get(target.port());
        if (open == null || target.udp() != open.address.udp()) {
            return Destination.NONE;
        }
        if (open.sockets instanceof DatagramSockets udp && udp.service() instanceof UdpPort port) {
            return port.fromParent(udp.address());
        }
        int loop = ThreadLocalRandom.current().nextInt(resources.size());
        boolean http = open.listener.spec instanceof HttpListenerSpec;
        return new Destination.Listener(
                loops.loops().get(loop),
                new ConnectionInitializer(resources.get(loop), clients, open.listener.handle, http, true));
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
        retire(names.stream()
                .map(bound::get)
                .filter(Objects::nonNull)
                .flatMap(Listeners::ports)
                .toList());
    }

    /** Closes all listeners. Existing connections are closed once they have finished their current work. */
    public void drain() {
        close(names());
        loops.forEachSweepable(Sweepable::drain);
    }

    /** Closes all listening sockets at once, without waiting for TCP handshakes in progress. */
    public void abort() {
        bound.values().stream().flatMap(Listeners::ports).toList().forEach(this::closeSockets);
    }

    /** Closes several ports together, so that the wait for pending TCP handshakes happens only once. */
    private void retire(List<Port> gone) {
        if (gone.isEmpty()) {
            return;
        }
        boolean waits = false;
        for (Port port : gone) {
            waits |= port.sockets.refuseNew();
        }
        if (waits) {
            LockSupport.parkNanos(HANDSHAKE_NANOS);
        }
        gone.forEach(this::closeSockets);
        // The connections of closed listeners close as soon as nothing is in flight.
        loops.forEachSweepable(Sweepable::drain);
    }

    /** Closes a port, and its listener if that was the last one. */
    private void closeSockets(Port gone) {
        Bound listener = gone.listener;
        listener.sockets.remove(gone.address);
        forParents.computeIfPresent(listener.spec.port(), (number, open) -> open.sockets == gone.sockets ? null : open);
        if (listener.sockets.isEmpty()) {
            bound.remove(listener.spec.name(), listener);
            listener.handle.retire(loops.nanoTime());
            listener.http3.values().forEach(DatagramSockets::close);
        }
        gone.sockets.close();
        log.info("no longer listening on {}{}", text(gone.sockets.address()), gone.address.udp() ? "/udp" : "");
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

    /** The first bound address of each listener, by name. */
    public Map<String, InetSocketAddress> addresses() {
        Map<String, InetSocketAddress> addresses = new HashMap<>();
        bound.forEach((name, open) -> {
            addresses.put(name, open.first().address());
            open.http3.values().stream().findFirst().ifPresent(udp -> addresses.put(name + HTTP3, udp.address()));
        });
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
