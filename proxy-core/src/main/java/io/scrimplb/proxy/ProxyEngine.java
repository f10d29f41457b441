package io.scrimplb.proxy;

import io.scrimplb.proxy.cache.ApplicationCache;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.explain.Explainer;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.health.Responsiveness;
import io.scrimplb.proxy.listener.BannedConnections;
import io.scrimplb.proxy.listener.ClientLimit;
import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.ResourceUse;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.ServerCertificate;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TunnelHub;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import io.scrimplb.proxy.upstream.Upstream;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link ProxyServer}. It adds what the load balancer needs beyond that interface: tunnels,
 * connections from parent load balancers, status reports from cluster members, metrics, and handing sockets over to
 * another process. This class is thread-safe and is not part of the public API.
 */
public final class ProxyEngine implements ProxyServer {
    /** Polling interval while waiting for all requests and connections to finish. */
    private static final long DRAIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** How long to wait for aborted connections to close during shutdown. */
    private static final long ABORT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final EventLoops loops;
    private final ClientLimit clients = new ClientLimit();
    private final ObjectStore store;
    private final ProxyContext context;
    private final Listeners listeners;
    private final BannedConnections bannedConnections;
    private final TlsContextFactory tls;
    private final Prober prober;
    private final BackgroundTrials trials;
    private final HomePageProbes homePages;
    private final HealthChecks checks;
    private final MemberReports members;
    private final TunnelHub tunnels;
    private final Map<String, ListenerCounters> listenerCounters = new ConcurrentHashMap<>();
    private final AtomicReference<Snapshot> current;
    private volatile CompiledSpec compiled;
    private volatile Map<String, InetSocketAddress> boundAddresses = Map.of();
    private volatile long swaps;
    private boolean closed;
    private boolean refusesClients;

    // The inputs of the current snapshot. Guarded by this.
    private ProxySpec spec = ProxySpec.empty();
    private Map<ListenerHandle, ListenerSpec> listenerSpecs = Map.of();

    private ProxyEngine(ProxyOptions options, LongSupplier clock) {
        loops = EventLoops.start(options.socketApis(), options.eventLoops(), clock);
        tunnels = new TunnelHub(loops);
        loops.dialer().use(tunnels);
        tls = new TlsContextFactory(options.tlsLibraries());
        store = new ObjectStore(loops.memory(), clock);
        compiled = CompiledSpec.empty(
                options.eventLoops(), tls, options.tokens(), options.filters(), loops.dialer(), store, clock);
        current = new AtomicReference<>(compiled.snapshot(Map.of(), ProxyTrust.NONE, Map.of()));
        context = new ProxyContext(
                current::get, options.accessLog(), options.eventLoops(), options.drainGracePeriod(), store);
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
        homePages = new HomePageProbes(loops, context, () -> compiled);
    }

    /**
     * Rotates the TLS ticket keys on a separate thread, to avoid blocking the event loop. Rotation needs this object's
     * lock, which {@link #apply} holds while binding sockets.
     */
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
            // No thread could be started, so keep the current keys until the next rotation. Do not rethrow, because a
            // periodic task that throws is never run again.
        }
    }

    /** Starts a proxy without listeners. */
    public static ProxyEngine create(ProxyOptions options) {
        return create(options, System::nanoTime);
    }

    /**
     * Creates a proxy that measures the timeouts of its connections and the age of what it has learnt by another clock.
     * Periodic work, such as health checks, still follows the real time, and so do the limits for draining.
     *
     * @param clock a thread-safe time source that is never behind {@link System#nanoTime()}
     */
    public static ProxyEngine create(ProxyOptions options, LongSupplier clock) {
        return new ProxyEngine(options, clock);
    }

    @Override
    public synchronized List<SpecProblem> apply(ProxySpec wanted) {
        if (closed || context.draining()) {
            throw new IllegalStateException("the proxy is stopping or has stopped");
        }
        CompiledSpec next = compiled.next(wanted);
        List<SpecProblem> problems = new ArrayList<>(next.problems());
        ProxyTrust trust = CompiledSpec.trust(wanted, problems);

        // A listener keeps its handle, and with it its connections, unless its port or type has changed. When a
        // listener moves to another port, the old sockets keep serving until the new ones are open.
        Map<ListenerHandle, ListenerSpec> handles = new HashMap<>();
        Map<ListenerSpec, ListenerHandle> opening = new LinkedHashMap<>();
        Set<String> staying = new HashSet<>();
        for (ListenerSpec listener : next.listeners()) {
            ListenerHandle handle = listeners.handle(listener.name());
            ListenerSpec open = listeners.spec(listener.name());
            if (handle != null && open != null) {
                if (samePort(listener, open)) {
                    handles.put(handle, listener);
                    opening.put(listener, handle);
                    staying.add(listener.name());
                    continue;
                }
                if (listener.port() != open.port()) {
                    handles.put(handle, asOpened(listener, open));
                    staying.add(listener.name());
                }
            }
            ListenerHandle fresh = newHandle(listener);
            handles.put(fresh, listener);
            opening.put(listener, fresh);
        }

        activate(wanted, next, handles, trust);

        listeners.close(listeners.names().stream()
                .filter(name -> !staying.contains(name))
                .toList());
        if (!refusesClients) {
            problems.addAll(listeners.open(opening));
        }
        problems.addAll(listeners.serveHttp3(wanted.tls().http3()));
        listenerCounters.keySet().retainAll(listeners.names());
        boundAddresses = listeners.addresses();
        return List.copyOf(problems);
    }

    /** Makes the event loops use a new spec. Does not open or close listeners. */
    private void activate(
            ProxySpec wanted, CompiledSpec next, Map<ListenerHandle, ListenerSpec> handles, ProxyTrust trust) {
        spec = wanted;
        listenerSpecs = handles;
        List<ServerCertificate> removed = compiled.tls().removed(next.tls());
        if (next.addsCache()) {
            store.open();
        }
        Snapshot snapshot = next.snapshot(handles, trust, leaving(handles.keySet()));
        // A draining backend must not get traffic through its new endpoints, so mark those endpoints before switching
        // routes. Set 'compiled' first, so that a drain that starts right now also sees the new endpoints.
        CompiledSpec previous = compiled;
        compiled = next;
        members.applyTo(next);
        if (current.getAndSet(snapshot).certificates().hasChallenges()) {
            // Bans are relaxed during a certificate challenge, to avoid blocking the CA. Disconnect any banned clients
            // that got in.
            bannedConnections.disconnect();
        }
        reviewAccess();
        rates().use(next.rateLimits());
        next.retireRemoved();
        next.retireCaches(previous);
        next.wakeWaiting();
        context.accessLog().retain(snapshot.upstreams().keySet());
        checks.follow(next.checked());
        TlsContextFactory.releaseLater(removed, loops);
        swaps++;
    }

    /**
     * Forwards or fails the requests that wait for a member's application, after another proxy has tried to wake it.
     * Unlike {@link #apply}, this also works during a drain.
     *
     * @param upstream the name
     */
    public synchronized void endHold(String member, String upstream, WakeProgress outcome) {
        if (closed) {
            return;
        }
        boolean started = !outcome.endpoints().isEmpty();
        if (started) {
            ProxySpec wanted = spec.withRouting(
                    spec.routes(),
                    spec.upstreams().stream()
                            .map(candidate ->
                                    candidate.name().equals(upstream) ? outcome.applyTo(candidate, member) : candidate)
                            .toList());
            activate(wanted, compiled.next(wanted), listenerSpecs, CompiledSpec.trust(wanted, new ArrayList<>()));
        }
        members.endHold(member, upstream, started);
    }

    /**
     * Maps each removed listener to the previous routing snapshot, so that its open connections keep working.
     *
     * @param staying the listeners in the new configuration
     */
    private Map<ListenerHandle, Snapshot> leaving(Set<ListenerHandle> staying) {
        Snapshot before = context.snapshot();
        long now = loops.nanoTime();
        Map<ListenerHandle, Snapshot> leaving = new HashMap<>();
        for (ListenerHandle handle : before.listeners()) {
            boolean open = listeners.handle(handle.name()) == handle;
            if (!staying.contains(handle) && (open || (handle.retired() && !handle.forgotten(now)))) {
                leaving.put(handle, before);
            }
        }
        return leaving;
    }

    /**
     * Returns the settings for a listener's old socket, which stays open briefly after the listener moves to another
     * address. The socket gets the new settings if possible, but cannot change its type, for example from HTTP to TCP.
     */
    private static ListenerSpec asOpened(ListenerSpec wanted, ListenerSpec open) {
        return wanted.getClass() == open.getClass() ? wanted : open;
    }

    private ListenerHandle newHandle(ListenerSpec spec) {
        return new ListenerHandle(
                spec.name(),
                spec.port(),
                listenerCounters.computeIfAbsent(
                        spec.name(), n -> new ListenerCounters(n, loops.loops().size())),
                spec.forParents().orElse(null));
    }

    private static boolean samePort(ListenerSpec wanted, ListenerSpec open) {
        return open.getClass() == wanted.getClass()
                && open.port() == wanted.port()
                && open.forParents().equals(wanted.forParents());
    }

    /** Returns the endpoints that the proxy has taken out of use after failures. */
    public List<FailingEndpoint> failing() {
        return compiled.failing();
    }

    /** Returns the endpoints that are failing their health checks. */
    public List<UnhealthyEndpoint> unhealthy() {
        return compiled.unhealthy();
    }

    /** Returns the endpoints whose application was asleep and could not be started again. */
    public List<UnhealthyEndpoint> failedToStart() {
        return compiled.failedToStart();
    }

    /**
     * Requests the home page of each application whose visitors wait, to find the {@linkplain #slowApplications slow
     * applications}. Call this about once a second. Does not block.
     */
    public void probeHomePages() {
        if (!context.draining()) {
            homePages.advance();
        }
    }

    /** Returns the applications that hang or are too slow for their visitors, by name. */
    public Map<String, Responsiveness.Slowness> slowApplications() {
        Map<String, Responsiveness.Slowness> slow = new HashMap<>();
        for (Upstream upstream : context.snapshot().upstreams().values()) {
            upstream.responsiveness().slowness().ifPresent(why -> slow.put(upstream.name(), why));
        }
        return slow;
    }

    /** Returns the periodic health checks, so that they can be shared with other load balancers. */
    public HealthChecks healthChecks() {
        return checks;
    }

    /** Returns the API for testing whether the currently active versions of an application still respond. */
    public VersionProbes versionProbes() {
        return trials;
    }

    /** Returns the API for handing sockets over to, or taking them over from, a proxy in another process. */
    public SocketHandover handover() {
        return new SocketHandover(this, loops.api(), listeners, tls);
    }

    public MemberReports members() {
        return members;
    }

    /**
     * Forbids the proxy to connect to admin addresses, even if a spec lists one as an endpoint.
     *
     * @param adminAddresses tests whether an address is an admin address; runs on event loops
     */
    public void refuseEndpoints(Predicate<InetSocketAddress> adminAddresses) {
        loops.dialer().refuse(adminAddresses);
    }

    /** Returns a TCP or UDP endpoint on loopback whose clients are refused, because it would see them come from there. */
    public Optional<InetSocketAddress> endpointWithoutSource() {
        return loops.dialer().endpointWithoutSource();
    }

    /**
     * Names the peers that relay clients without naming them. Their clients get the address 0.0.0.0, so that they do not
     * inherit the trust in a private address. TCP connections are exempt if the peer is a trusted proxy by its exact address.
     *
     * @param relays runs on event loops
     */
    public void setRelays(Predicate<InetAddress> relays) {
        context.setRelays(relays);
    }

    /**
     * Replaces the set of banned clients, and asynchronously ends their connections and requests.
     *
     * @param banned tests, on an event loop, whether an address is banned; null if no client is banned
     * @param heapBytes the memory used by the ban list behind {@code banned}. It is deducted from the memory available
     *     to connections
     */
    public void ban(@Nullable Predicate<InetAddress> banned, long heapBytes) {
        loops.memory().reserveForBans(heapBytes);
        context.bans().use(banned);
        bannedConnections.disconnect();
    }

    /**
     * Ends, within a sweep, the running requests and sessions that would no longer be admitted. Every new spec does so by
     * itself. Call this when a filter has changed its mind without one, for example after a logout.
     */
    public void reviewAccess() {
        context.countAccessChange();
    }

    /**
     * Drops an application's cached responses, including those that are being fetched.
     *
     * @return what was dropped, or empty if there is no such application or its cache is off
     */
    public Optional<CacheUsage> purgeCache(String application) {
        Upstream upstream = context.snapshot().upstreams().get(application);
        Deployment deployment = upstream == null ? null : upstream.deployment();
        if (deployment == null) {
            return Optional.empty();
        }
        CacheUsage held = ApplicationCache.usage(store).getOrDefault(deployment.cache(), CacheUsage.NONE);
        deployment.cache().purge();
        return Optional.of(held);
    }

    /** Returns the rate limit counters, so that they can be shared with other load balancers. */
    public ClientRates rates() {
        return compiled.rates();
    }

    /**
     * Registers a lookup for directories and Unix sockets, which are reached without TCP. Call this before using those
     * endpoints.
     */
    public void addLocalEndpoints(LocalEndpoint.Finder finder) {
        loops.dialer().addLocalEndpoints(finder);
    }

    /** Returns a number that changes when an attempt to reach an endpoint fails or an endpoint's health changes. */
    public long healthFingerprint() {
        return compiled.healthFingerprint(loops.nanoTime());
    }

    /**
     * Returns the endpoints that the proxy refuses to connect to, grouped by application. Addresses are formatted as in
     * metrics.
     */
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
     * Returns the endpoints that recently sent extra bytes after the end of a response. Their connections are not
     * shared between clients, because such bytes could be mistaken for the next client's response.
     */
    public List<Endpoint> sendingSurplus() {
        long now = loops.nanoTime();
        List<Endpoint> found = new ArrayList<>();
        compiled.forEachEndpoint(endpoint -> {
            if (endpoint.state().sendsSurplus(now)) {
                found.add(endpoint);
            }
        });
        return found;
    }

    /** Returns the private peers that are not trusted proxies, and whose visitors have recently failed an address rule. */
    public List<InetAddress> untrustedProxies() {
        return context.untrustedProxies().recent(context.snapshot().trusted(), loops.nanoTime());
    }

    /** Returns the tunnels through which backends are reached. */
    public TunnelHub tunnels() {
        return tunnels;
    }

    /**
     * Sets the networks from which parent load balancers may connect to the {@linkplain ListenerSpec#forParents
     * listeners reserved for them}. Initially, no network is allowed.
     */
    public void admitParents(NetworkSet parents) {
        context.setParents(parents);
    }

    /**
     * Returns the destination for a tunnel stream from a parent load balancer.
     *
     * @param target the host and port that the parent asked for
     */
    public Destination fromParent(TunnelTarget target) {
        return listeners.fromParent(target);
    }

    public TrafficCounters traffic() {
        return new Traffic();
    }

    @Override
    public Map<String, InetSocketAddress> boundListeners() {
        return boundAddresses;
    }

    /** Returns the addresses of all sockets that listen, including those for HTTP/3. */
    public synchronized Set<ListenAddress> openAddresses() {
        Set<ListenAddress> open = new HashSet<>();
        listeners.forEachOpen((address, sockets) -> open.add(address));
        return open;
    }

    /** Returns the budget that limits and tracks the memory used by connections. */
    public MemoryBudget memory() {
        return loops.memory();
    }

    @Override
    public int activeExchanges() {
        return context.active();
    }

    /**
     * Makes new listeners start in a paused state. They accept no connections until {@link #accept} is called. Used at
     * startup, while the routes are still unknown.
     */
    public synchronized void pauseAccepting() {
        listeners.pause();
    }

    /** Sets whether {@link #apply} leaves new ports closed, so that the kernel refuses clients and parents alike. */
    public synchronized void setRefusingClients(boolean refuses) {
        refusesClients = refuses;
    }

    public synchronized boolean isRefusingClients() {
        return refusesClients;
    }

    /** Returns false while the proxy is paused, or leaves its clients to the proxy whose sockets it has inherited. */
    public synchronized boolean isAccepting() {
        return listeners.accepting();
    }

    /** Starts accepting connections after {@link #pauseAccepting}. May be called repeatedly. */
    public synchronized void accept() {
        listeners.accept();
    }

    /**
     * Declares the current routes valid until the given time. After that time, new requests and TCP sessions wait for
     * the next call. By default, routes never expire.
     *
     * <p>Call this periodically, so that a process that was suspended does not resume with outdated routes.
     *
     * @param nanos the expiry time, as a {@link System#nanoTime()} value
     */
    public void expireRoutesAt(long nanos) {
        context.expireRoutesAt(nanos);
    }

    /** Closes all direct connections to the given endpoints, even if requests are in flight. Does not block. */
    public void disconnect(Set<InetSocketAddress> endpoints) {
        loops.dialer().disconnect(endpoints);
    }

    /**
     * Returns a helper with which the caller can test whether an endpoint accepts connections. Unlike a health check,
     * such a test does not affect where the proxy sends requests.
     */
    public Prober prober() {
        return prober;
    }

    /**
     * Sends synthetic requests so that the JVM loads and compiles the request path before the first clients arrive.
     * This method blocks, and does not affect clients, metrics or logs.
     *
     * @param limit the maximum time to spend sending requests
     * @param stop ends the warm-up early when it returns true; it is called on another thread
     * @return the number of requests that received a response
     * @throws IOException if no port can be opened
     */
    public int warmUp(Duration limit, BooleanSupplier stop) throws IOException {
        return RequestWarmUp.run(loops.api(), tls, limit, stop);
    }

    /**
     * Explains how a request would be handled now, without side effects. This may take tens of milliseconds, so it must
     * not be called on an event loop.
     *
     * @param labels maps an endpoint's address to the name shown in the explanation
     */
    public Explanation explain(HypotheticalRequest request, UnaryOperator<String> labels) {
        return new Explainer(
                        context.snapshot(),
                        boundAddresses,
                        compiled.udpListeners().map(UdpListenerSpec::name).collect(Collectors.toSet()),
                        context.bans(),
                        loops.nanoTime())
                .explain(request, labels);
    }

    /** Returns the event loops, so that the caller can check that they are responsive. */
    public List<Executor> threads() {
        return loops.loops().stream().<Executor>map(Loop::executor).toList();
    }

    /** For tests, which wait for the state of an upstream. */
    Snapshot snapshot() {
        return context.snapshot();
    }

    /** For tests, which check the timeouts without waiting for the next sweep. */
    List<Loop> loops() {
        return loops.loops();
    }

    /** Returns the revision of the current spec. */
    public long revision() {
        return context.snapshot().revision();
    }

    @Override
    public boolean drain(Duration limit, boolean closeIdleNow) {
        return drain(limit, closeIdleNow, this::isIdle);
    }

    /**
     * Like {@link #drain(Duration, boolean)}, but stops waiting for WebSockets, event streams and TCP sessions when told to.
     *
     * @param abandonsStreams is called often, and must not block
     */
    public boolean drain(Duration limit, BooleanSupplier abandonsStreams) {
        return drain(limit, false, () -> isIdle() || (abandonsStreams.getAsBoolean() && hasOnlyStreams()));
    }

    /**
     * Keeps serving until the requests that are now in flight have ended. WebSockets, event streams and TCP sessions do not
     * count. Call it once, before {@link #drainRequests}.
     *
     * @return false if the time ran out
     */
    public boolean awaitRequestsInFlight(Duration limit) {
        context.markShutdown();
        return await(System.nanoTime() + limit.toNanos(), () -> context.active(ProxyContext.Activity.REQUEST) == 0);
    }

    /**
     * Closes the ports and the idle connections, and waits for the last requests, but not for WebSockets, event streams and TCP sessions.
     *
     * @param grace the time for any request, and for sending the end of a response
     * @param limit the time for requests that are not safe to repeat
     * @return false if such a request is still in flight
     */
    public boolean drainRequests(Duration grace, Duration limit) {
        long deadline = System.nanoTime() + limit.toNanos();
        BooleanSupplier onlyRepeatable = () -> context.active(ProxyContext.Activity.LATE_UNREPEATABLE) == 0;
        if (!drain(grace, true, this::hasOnlyStreams)
                && !onlyRepeatable.getAsBoolean()
                && await(deadline, onlyRepeatable)) {
            await(System.nanoTime() + grace.toNanos(), this::hasOnlyStreams);
        }
        return onlyRepeatable.getAsBoolean();
    }

    private boolean hasOnlyStreams() {
        int streams = context.active(ProxyContext.Activity.STREAM);
        return context.active() <= streams && clients.open() <= streams;
    }

    private boolean drain(Duration limit, boolean closeIdleNow, BooleanSupplier done) {
        long deadline = System.nanoTime() + limit.toNanos();
        context.drain(closeIdleNow);
        synchronized (this) {
            if (closed) {
                return true;
            }
            listeners.drain();
            boundAddresses = Map.of();
        }
        return await(deadline, done);
    }

    private boolean isIdle() {
        return context.active() <= 0 && clients.open() <= 0;
    }

    private static boolean await(long deadlineNanos, BooleanSupplier done) {
        while (!done.getAsBoolean()) {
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
        // Abort each connection before stopping the event loops. Stopping a loop would close its sockets too, but the
        // connections would not get to release their buffers.
        loops.forEachSweepable(Sweepable::abort);
        await(System.nanoTime() + ABORT_NANOS, this::isIdle);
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
            return compiled.conditions(loops.nanoTime());
        }

        @Override
        public Map<String, ResourceUse> resourceUse(String application) {
            Upstream upstream = context.snapshot().upstreams().get(application);
            return upstream == null ? Map.of() : upstream.resourceUse(loops.nanoTime());
        }

        @Override
        public Map<String, CacheUsage> cacheUsage() {
            Map<ApplicationCache, CacheUsage> held = ApplicationCache.usage(store);
            Map<String, CacheUsage> usage = new HashMap<>();
            for (Upstream upstream : context.snapshot().upstreams().values()) {
                Deployment deployment = upstream.deployment();
                if (deployment != null) {
                    usage.put(upstream.name(), held.getOrDefault(deployment.cache(), CacheUsage.NONE));
                }
            }
            return usage;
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
