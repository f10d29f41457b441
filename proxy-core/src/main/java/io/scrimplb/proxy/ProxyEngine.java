package io.scrimplb.proxy;

import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.explain.Explainer;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.listener.BannedConnections;
import io.scrimplb.proxy.listener.ClientLimit;
import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.ServerCertificate;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.Sweepable;
import io.scrimplb.proxy.transport.TrustedNetworks;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TunnelHub;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link ProxyServer}, with what the load balancer needs beyond it: tunnels, trees, reports of members, metrics and
 * the handover to another process. Not part of the public API. Thread-safe.
 */
public final class ProxyEngine implements ProxyServer {
    /** Time between two checks whether everything has ended. */
    private static final long DRAIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Time for connections to close when the proxy closes. */
    private static final long ABORT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final EventLoops loops;
    private final ClientLimit clients = new ClientLimit();
    private final ProxyContext context;
    private final Listeners listeners;
    private final BannedConnections bannedConnections;
    private final TlsContextFactory tls;
    private final Prober prober;
    private final BackgroundTrials trials;
    private final HealthChecks checks;
    private final MemberReports members;
    private final TunnelHub tunnels = new TunnelHub();
    private final Map<String, ListenerCounters> listenerCounters = new ConcurrentHashMap<>();
    private final AtomicReference<Snapshot> current;
    private volatile CompiledSpec compiled;
    private volatile Map<String, InetSocketAddress> boundAddresses = Map.of();
    private volatile long swaps;
    private boolean closed;

    private ProxyEngine(ProxyOptions options) {
        loops = EventLoops.start(options.socketApis(), options.eventLoops());
        loops.dialer().use(tunnels);
        tls = new TlsContextFactory(options.tlsLibraries());
        compiled = CompiledSpec.empty(options.eventLoops(), tls, options.tokens(), options.filters());
        current = new AtomicReference<>(compiled.snapshot(Map.of(), ProxyTrust.NONE, Map.of()));
        context = new ProxyContext(current::get, options.accessLog(), options.eventLoops(), options.drainPatience());
        listeners = new Listeners(loops, context, clients);
        bannedConnections = new BannedConnections(loops.loops(), context);
        loops.loops()
                .get(0)
                .executor()
                .scheduleAtFixedRate(
                        this::rotateTicketKeys,
                        TlsContextFactory.rotationMillis(),
                        TlsContextFactory.rotationMillis(),
                        TimeUnit.MILLISECONDS);
        checks = new HealthChecks(loops, false);
        prober = new Prober(loops);
        members = new MemberReports(loops, () -> compiled, context.trials(), prober);
        trials = new BackgroundTrials(loops, context, () -> compiled);
        trials.start();
    }

    /** Uses another thread than the event loop, because {@link #apply} may hold the lock while it binds sockets. */
    private void rotateTicketKeys() {
        try {
            Thread rotation = new Thread(
                    () -> {
                        synchronized (this) {
                            if (!closed) {
                                tls.rotateTicketKeys(compiled.tls());
                            }
                        }
                    },
                    "scrimp-ticket-keys");
            rotation.setDaemon(true);
            rotation.start();
        } catch (OutOfMemoryError e) {
            // An exception would end the timer. The next change is as good.
        }
    }

    /** Starts a proxy without listeners. */
    public static ProxyEngine create(ProxyOptions options) {
        return new ProxyEngine(options);
    }

    @Override
    public synchronized List<SpecProblem> apply(ProxySpec wanted) {
        if (closed || context.draining()) {
            throw new IllegalStateException("the proxy is stopping or has stopped");
        }
        CompiledSpec next = compiled.next(wanted);
        List<SpecProblem> problems = new ArrayList<>(next.problems());
        ProxyTrust trust = CompiledSpec.trust(wanted, problems);

        // A listener with another address or type counts as a new listener and gets its own handle. If both can be
        // open at the same time, the old one serves until the new one is open, and stays if that fails.
        Map<ListenerHandle, ListenerSpec> handles = new HashMap<>();
        Map<ListenerSpec, ListenerHandle> opening = new LinkedHashMap<>();
        Set<String> staying = new HashSet<>();
        for (ListenerSpec listener : next.listeners()) {
            ListenerHandle handle = listeners.handle(listener.name());
            ListenerSpec open = listeners.spec(listener.name());
            if (handle != null && open != null) {
                if (sameSocket(listener, open)) {
                    handles.put(handle, listener);
                    staying.add(listener.name());
                    continue;
                }
                if (listener.address().getPort() != open.address().getPort()) {
                    handles.put(handle, asOpened(listener, open));
                    staying.add(listener.name());
                }
            }
            ListenerHandle fresh = newHandle(listener);
            handles.put(fresh, listener);
            opening.put(listener, fresh);
        }

        List<ServerCertificate> removed = compiled.tls().removed(next.tls());
        Snapshot snapshot = next.snapshot(handles, trust, leaving(handles.keySet()));
        // In this order, no report is lost that arrives now, and no request goes to an endpoint that drains.
        compiled = next;
        members.applyTo(next);
        if (current.getAndSet(snapshot).certificates().hasChallenges()) {
            // Banned clients could connect meanwhile.
            bannedConnections.disconnect();
        }
        rates().use(next.rateLimits());
        next.retireRemoved();
        next.wakeWaiting();
        context.accessLog().retain(snapshot.upstreams().keySet());
        checks.follow(next.checked());
        TlsContextFactory.releaseLater(removed, loops);
        swaps++;

        listeners.close(listeners.names().stream()
                .filter(name -> !staying.contains(name))
                .toList());
        opening.forEach((listener, handle) -> {
            SpecProblem problem = listeners.open(listener, handle);
            if (problem != null) {
                problems.add(problem);
            }
        });
        problems.addAll(listeners.serveHttp3(wanted.tls().http3()));
        listenerCounters.keySet().retainAll(listeners.names());
        boundAddresses = listeners.addresses();
        return List.copyOf(problems);
    }

    /** Listeners that are closed now or were closed a moment ago. Their last connections still use the old snapshot. */
    private Map<ListenerHandle, Snapshot> leaving(Set<ListenerHandle> staying) {
        Snapshot before = context.snapshot();
        long now = System.nanoTime();
        Map<ListenerHandle, Snapshot> leaving = new HashMap<>();
        for (ListenerHandle handle : before.listeners()) {
            boolean open = listeners.handle(handle.name()) == handle;
            if (!staying.contains(handle) && (open || (handle.retired() && !handle.forgotten(now)))) {
                leaving.put(handle, before);
            }
        }
        return leaving;
    }

    /** The new spec for the old socket if both have the same type, else the old spec. */
    private static ListenerSpec asOpened(ListenerSpec wanted, ListenerSpec open) {
        return wanted.getClass() == open.getClass() ? wanted : open;
    }

    private ListenerHandle newHandle(ListenerSpec spec) {
        return new ListenerHandle(
                spec.name(),
                listenerCounters.computeIfAbsent(
                        spec.name(), n -> new ListenerCounters(n, loops.loops().size())),
                spec.forParents().orElse(null));
    }

    private static boolean sameSocket(ListenerSpec wanted, ListenerSpec open) {
        return open.getClass() == wanted.getClass()
                && open.address().equals(wanted.address())
                && open.forParents().equals(wanted.forParents());
    }

    /** Endpoints that are put aside after failures. */
    public List<FailingEndpoint> failing() {
        return compiled.failing();
    }

    /** Endpoints that fail their health checks. */
    public List<UnhealthyEndpoint> unhealthy() {
        return compiled.unhealthy();
    }

    /** Sleeping endpoints whose members could not start them. */
    public List<UnhealthyEndpoint> failedToStart() {
        return compiled.failedToStart();
    }

    /** The regular health checks, to share them with other load balancers. */
    public HealthChecks healthChecks() {
        return checks;
    }

    /** Finds out whether the serving versions of an application answer. */
    public VersionProbes versionProbes() {
        return trials;
    }

    /** Replaces this proxy by one in another process, or the other way round. */
    public SocketHandover handover() {
        return new SocketHandover(this, loops.api(), listeners, tls);
    }

    /** What members say about their endpoints. */
    public MemberReports members() {
        return members;
    }

    /** Sets the admin addresses, to which the proxy never connects. The test runs on event loops. */
    public void refuseEndpoints(Predicate<InetSocketAddress> adminAddresses) {
        loops.dialer().refuse(adminAddresses);
    }

    /**
     * Sets the banned clients, and ends their connections and requests soon.
     *
     * @param banned runs on event loops; null if nobody is banned
     * @param heapBytes the size of the list, which connections cannot use
     */
    public void ban(@Nullable Predicate<InetAddress> banned, long heapBytes) {
        loops.memory().reserveForBans(heapBytes);
        context.bans().use(banned);
        bannedConnections.disconnect();
    }

    /** The counts of the rate limits, to share them with other load balancers. */
    public ClientRates rates() {
        return compiled.rates();
    }

    /** Whether the proxy has made a connection. See {@link io.scrimplb.proxy.transport.Dialer#hasDialled}. */
    public boolean hasDialled(InetSocketAddress from, InetSocketAddress to) {
        return loops.dialer().hasDialled(from, to);
    }

    /** The endpoints to which the proxy never connects, by application. Their addresses are written as in metrics. */
    public Map<String, Set<String>> refusedEndpoints() {
        Map<String, Set<String>> refused = new TreeMap<>();
        compiled.forEachEndpoint(endpoint -> {
            if (loops.dialer().refuses(endpoint.address())) {
                refused.computeIfAbsent(endpoint.key().upstream(), name -> new TreeSet<>())
                        .add(endpoint.state().counters().backend());
            }
        });
        return refused;
    }

    /**
     * Returns the endpoints whose connections are not being reused, because they recently sent bytes beyond the end of
     * a response.
     */
    public List<Endpoint> sendingSurplus() {
        long now = System.nanoTime();
        List<Endpoint> found = new ArrayList<>();
        compiled.forEachEndpoint(endpoint -> {
            if (endpoint.state().sendsSurplus(now)) {
                found.add(endpoint);
            }
        });
        return found;
    }

    /** The tunnels through which backends are reached. */
    public TunnelHub tunnels() {
        return tunnels;
    }

    /** Sets who may connect to the {@linkplain ListenerSpec#forParents listeners for parents}. At first nobody may. */
    public void admitParents(TrustedNetworks parents) {
        context.parents(parents);
    }

    /** Where a tunnel from a parent leads for a port. */
    public Destination fromParent(TunnelTarget target) {
        return listeners.fromParent(target);
    }

    /** The counters, for example for metrics. */
    public TrafficCounters traffic() {
        return new Traffic();
    }

    @Override
    public Map<String, InetSocketAddress> boundListeners() {
        return boundAddresses;
    }

    /** The memory that connections may hold, and what they hold. */
    public MemoryBudget memory() {
        return loops.memory();
    }

    @Override
    public int activeExchanges() {
        return context.active();
    }

    /**
     * Listeners that are opened from now on let clients wait until {@link #accept}. For a start during which the routes are not
     * known yet.
     */
    public synchronized void pauseAccepting() {
        listeners.pause();
    }

    /** Serves the clients that wait since {@link #pauseAccepting}. May be called repeatedly. */
    public synchronized void accept() {
        listeners.accept();
    }

    /**
     * Lets new requests and TCP sessions wait from a time on, until a later time is set. A caller that moves the time on regularly thus
     * holds the very first request after a pause of this process. By default the routes never expire.
     *
     * @param nanos as {@link System#nanoTime()}
     */
    public void expireRoutesAt(long nanos) {
        context.expireRoutesAt(nanos);
    }

    /** Closes the direct connections to endpoints that must no longer talk to clients, whatever is in flight. Returns at once. */
    public void disconnect(Set<InetSocketAddress> endpoints) {
        loops.dialer().disconnect(endpoints);
    }

    /** Returns the prober that tests whether endpoints accept connections. Its results have no effect on requests. */
    public Prober prober() {
        return prober;
    }

    /**
     * Makes the JVM load and compile the code that clients need, which would otherwise delay the
     * first of them. Blocks. Has no effect on clients, metrics and logs.
     *
     * @param limit longest time for the requests that it sends
     * @return number of requests that were answered
     * @throws IOException if no port can be opened
     */
    public int warmUp(Duration limit) throws IOException {
        return RequestWarmUp.run(loops.api(), tls, limit);
    }

    /** Explains what would happen to a request now. Changes nothing. Any thread but an event loop, since it may take some ten ms. */
    public Explanation explain(HypotheticalRequest request) {
        return explain(request, UnaryOperator.identity());
    }

    /** As {@link #explain(HypotheticalRequest)}. In sentences, the address of an endpoint is replaced by its label. */
    public Explanation explain(HypotheticalRequest request, UnaryOperator<String> labels) {
        return new Explainer(
                        context.snapshot(),
                        boundAddresses,
                        compiled.udpListeners().map(UdpListenerSpec::name).collect(Collectors.toSet()),
                        context.bans())
                .explain(request, labels);
    }

    /** The event loops, for checks whether they still respond. */
    public List<Executor> threads() {
        return loops.loops().stream().<Executor>map(Loop::executor).toList();
    }

    /** Revision of the current spec. */
    public long revision() {
        return context.snapshot().revision();
    }

    @Override
    public boolean drain(Duration limit, boolean hurry) {
        long deadline = System.nanoTime() + limit.toNanos();
        context.drain(hurry);
        synchronized (this) {
            if (closed) {
                return true;
            }
            listeners.drain();
            boundAddresses = Map.of();
        }
        return awaitIdle(deadline);
    }

    private boolean awaitIdle(long deadlineNanos) {
        while (context.active() > 0 || clients.open() > 0) {
            if (System.nanoTime() - deadlineNanos >= 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(DRAIN_POLL_NANOS);
        }
        return true;
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            context.drain(true);
            checks.close();
            listeners.abort();
            boundAddresses = Map.of();
        }
        // By their handlers, which release their buffers. Stopping the loops would only drop the channels.
        for (Loop loop : loops.loops()) {
            loop.executor().execute(() -> loop.forEachSweepable(Sweepable::abort));
        }
        awaitIdle(System.nanoTime() + ABORT_NANOS);
        tunnels.close();
        loops.close();
        compiled.tls().release();
    }

    private final class Traffic implements TrafficCounters {
        @Override
        public Collection<RequestCounters> requests() {
            return compiled.requestCounters();
        }

        @Override
        public Collection<EndpointCounters> endpoints() {
            return compiled.endpointCounters();
        }

        @Override
        public Collection<EndpointCounters> endpoints(Predicate<String> applications) {
            return compiled.endpointCounters(applications);
        }

        @Override
        public Collection<ApplicationCounters> applications() {
            List<ApplicationCounters> all = new ArrayList<>(compiled.applicationCounters());
            all.add(context.unattributed());
            return List.copyOf(all);
        }

        @Override
        public Collection<ListenerCounters> listeners() {
            return List.copyOf(listenerCounters.values());
        }

        @Override
        public Collection<UpstreamCondition> conditions() {
            return compiled.conditions();
        }

        @Override
        public int routes() {
            return context.snapshot().routeCount();
        }

        @Override
        public long swaps() {
            return swaps;
        }
    }
}
