package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.cache.ApplicationCache;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.check.CheckTarget;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RateLimit;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.SpecValidator;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.tls.CompiledTls;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A validated proxy configuration (spec), in the form used to serve requests. Invalid parts are left out.
 *
 * <p>Instances are immutable, so a failed update cannot damage the current configuration. Each instance inherits
 * runtime state, such as counters, from its predecessor.
 */
final class CompiledSpec {
    /** The path prefix used for all TLS passthrough routes. */
    private static final List<String> ROOT = List.of("/");

    private final int loops;
    private final List<RequestFilter> firstFilters;
    private final long revision;
    private final CompiledUpstreams upstreams;
    private final List<ListenerSpec> listeners;
    private final CompiledRoutes routes;
    private final CompiledRoutes passthroughs;
    private final CompiledTls tls;
    private final LimitSpec limits;
    private final TimeoutSpec timeouts;
    private final List<SpecProblem> problems;

    private CompiledSpec(
            int loops,
            List<RequestFilter> firstFilters,
            ProxySpec wanted,
            CompiledUpstreams upstreams,
            List<ListenerSpec> listeners,
            CompiledRoutes routes,
            CompiledRoutes passthroughs,
            CompiledTls tls,
            List<SpecProblem> problems) {
        this.loops = loops;
        this.firstFilters = firstFilters;
        this.revision = wanted.revision();
        this.upstreams = upstreams;
        this.listeners = listeners;
        this.routes = routes;
        this.passthroughs = passthroughs;
        this.tls = tls;
        this.limits = SpecValidator.limits(wanted.limits(), problems);
        this.timeouts = SpecValidator.timeouts(wanted.timeouts(), problems);
        this.problems = List.copyOf(problems);
    }

    /**
     * Returns an empty compiled spec that is not meant for real traffic. Specs derived from it sign sticky cookies with
     * a fixed key that is not secret.
     */
    static CompiledSpec empty(int loops, TlsContextFactory tlsContexts) {
        return empty(
                loops,
                tlsContexts,
                EndpointTokens.OPEN,
                List.of(),
                address -> Optional.empty(),
                ObjectStore.none(),
                System::nanoTime);
    }

    /**
     * Returns a compiled empty spec. Specs derived from it inherit these arguments.
     *
     * @param tokens generates the tokens that identify endpoints in sticky cookies
     * @param firstFilters filters applied to every request before all other filters
     */
    static CompiledSpec empty(
            int loops,
            TlsContextFactory tlsContexts,
            EndpointTokens tokens,
            List<RequestFilter> firstFilters,
            LocalEndpoint.Finder local,
            ObjectStore store,
            LongSupplier clock) {
        return new CompiledSpec(
                loops,
                firstFilters,
                ProxySpec.empty(),
                CompiledUpstreams.none(loops, tlsContexts, tokens, local, store, clock),
                List.of(),
                CompiledRoutes.none(loops),
                CompiledRoutes.noPassthroughs(loops),
                CompiledTls.none(tlsContexts),
                new ArrayList<>());
    }

    /**
     * Compiles {@code wanted} as the successor of this spec. Parts that have not changed are reused rather than
     * compiled again.
     */
    CompiledSpec next(ProxySpec wanted) {
        CompiledUpstreams nextUpstreams = upstreams.next(wanted.upstreams());
        List<SpecProblem> found = new ArrayList<>(nextUpstreams.problems());
        List<ListenerSpec> nextListeners = SpecValidator.listeners(
                wanted.listeners(), nextUpstreams.byName().keySet(), found);
        Set<String> http = new HashSet<>();
        Set<String> secured = new HashSet<>();
        for (ListenerSpec listener : nextListeners) {
            if (listener instanceof HttpListenerSpec httpListener) {
                http.add(listener.name());
                if (httpListener.tls()) {
                    secured.add(listener.name());
                }
            }
        }
        CompiledRoutes nextRoutes = routes.next(wanted.routes(), http, nextUpstreams);
        nextRoutes.problems().forEach(found::addAll);
        CompiledRoutes nextPassthroughs = passthroughs.next(
                wanted.tls().passthroughs().stream()
                        .map(passthrough ->
                                new RouteSpec(passthrough.listener(), passthrough.host(), ROOT, passthrough.upstream()))
                        .toList(),
                secured,
                nextUpstreams);
        nextPassthroughs.problems().forEach(found::addAll);
        CompiledTls nextTls = tls.next(wanted.tls());
        found.addAll(nextTls.problems());
        return new CompiledSpec(
                loops,
                firstFilters,
                wanted,
                nextUpstreams,
                nextListeners,
                nextRoutes,
                nextPassthroughs,
                nextTls,
                found);
    }

    CompiledTls tls() {
        return tls;
    }

    /** Returns the valid listeners, sorted by name. */
    List<ListenerSpec> listeners() {
        return listeners;
    }

    /**
     * Returns whether a UDP listener forwards to the upstream, in which case its endpoints cannot be probed over TCP.
     */
    boolean isUdp(String upstream) {
        return udpListeners().anyMatch(listener -> listener.upstream().equals(upstream));
    }

    Stream<UdpListenerSpec> udpListeners() {
        return listeners.stream().filter(UdpListenerSpec.class::isInstance).map(UdpListenerSpec.class::cast);
    }

    /** Returns the parts of the spec that were rejected, with the reasons. */
    List<SpecProblem> problems() {
        return problems;
    }

    /**
     * Creates the snapshot, which is the immutable view of this spec that event loops read for each request.
     *
     * @param handles the open listeners and their specs
     * @param trust the proxies whose forwarding and identity headers are trusted
     * @param leaving the listeners being closed, each mapped to the snapshot that its remaining connections use
     */
    Snapshot snapshot(
            Map<ListenerHandle, ListenerSpec> handles, ProxyTrust trust, Map<ListenerHandle, Snapshot> leaving) {
        Map<ListenerHandle, CompiledListener> http = new HashMap<>();
        Map<ListenerHandle, Upstream> sessions = new HashMap<>();
        handles.forEach((handle, listener) -> {
            if (listener instanceof TcpListenerSpec tcp) {
                keep(handle, upstreams.byName().get(tcp.upstream()), sessions);
            } else if (listener instanceof UdpListenerSpec udp) {
                keep(handle, upstreams.byName().get(udp.upstream()), sessions);
            } else if (listener instanceof HttpListenerSpec spec) {
                ListenerRoutes found = routes.byListener().get(listener.name());
                ListenerRoutes undecrypted = passthroughs.byListener().get(listener.name());
                http.put(
                        handle,
                        new CompiledListener(
                                spec,
                                (found == null ? ListenerRoutes.none(listener.name(), loops) : found).table(),
                                undecrypted == null ? null : undecrypted.table(),
                                tls.table(),
                                firstFilters));
            }
        });
        leaving.forEach((handle, before) -> {
            keep(handle, before.http(handle), http);
            keep(handle, before.session(handle), sessions);
        });
        return new Snapshot(revision, http, sessions, upstreams.byName(), tls.table(), limits, timeouts, trust);
    }

    /** Compiles the trusted networks and identity headers of a spec. An invalid network is reported and ignored. */
    static ProxyTrust trust(ProxySpec spec, List<SpecProblem> problems) {
        List<String> singleAddresses = spec.trustedProxies().stream()
                .filter(NetworkSet::isSingleAddress)
                .toList();
        return new ProxyTrust(
                validNetworks(spec.trustedProxies(), problems),
                validNetworks(singleAddresses, new ArrayList<>()),
                validNetworks(spec.identity().proxies(), problems),
                new IdentityHeaders(spec.identity().headers()));
    }

    private static NetworkSet validNetworks(List<String> networks, List<SpecProblem> problems) {
        List<String> good = new ArrayList<>();
        for (String network : networks) {
            try {
                NetworkSet.parse(List.of(network));
                good.add(network);
            } catch (IllegalArgumentException e) {
                problems.add(new SpecProblem(SpecProblem.Kind.TRUSTED_PROXIES, "", String.valueOf(e.getMessage())));
            }
        }
        return NetworkSet.parse(good);
    }

    private static <T> void keep(ListenerHandle handle, @Nullable T had, Map<ListenerHandle, T> in) {
        if (had != null) {
            in.put(handle, had);
        }
    }

    /**
     * Closes idle connections to the endpoints that this spec has removed. Must be called after this spec's snapshot
     * has taken effect.
     */
    void retireRemoved() {
        removed().forEach(endpoint -> endpoint.state().retire());
    }

    /**
     * Drops the cached responses of the applications that have been deployed, changed or removed since the previous spec. Must
     * be called after this spec's snapshot has taken effect.
     */
    void retireCaches(CompiledSpec previous) {
        Set<ApplicationCache> outdated = previous.caches(upstreams.changed());
        outdated.removeAll(caches(upstreams.changed()));
        ApplicationCache.retire(outdated);
    }

    /** Returns whether an application that this spec has added or changed has a cache. */
    boolean addsCache() {
        return !caches(upstreams.changed()).isEmpty();
    }

    private Set<ApplicationCache> caches(Set<String> names) {
        return names.stream()
                .flatMap(name -> Stream.ofNullable(upstreams.byName().get(name)))
                .flatMap(upstream -> Stream.ofNullable(upstream.deployment()))
                .map(Deployment::cache)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Returns the endpoints that have been removed since the previous spec. */
    List<Endpoint> removed() {
        return upstreams.removed();
    }

    /**
     * Retries the queued requests of every changed upstream, because a new endpoint may now be available. Must be
     * called after this spec's snapshot has taken effect.
     */
    void wakeWaiting() {
        for (String name : upstreams.changed()) {
            Upstream upstream = upstreams.byName().get(name);
            if (upstream != null) {
                upstream.queue().wake(Integer.MAX_VALUE);
            }
        }
    }

    /** Returns the filters of an upstream, or null if it has none. */
    @Nullable
    FilterChain filters(String upstream) {
        return upstreams.filters(upstream);
    }

    ClientRates rates() {
        return upstreams.rates();
    }

    List<RateLimit> rateLimits() {
        return upstreams.rateLimits();
    }

    Collection<EndpointCounters> endpointCounters(Predicate<String> applications) {
        Set<EndpointCounters> all = Collections.newSetFromMap(new IdentityHashMap<>());
        upstreams.byName().forEach((name, upstream) -> {
            if (applications.test(name)) {
                upstream.endpoints()
                        .forEach(endpoint -> all.add(endpoint.state().counters()));
            }
        });
        return all;
    }

    List<UpstreamCondition> conditions(long nowNanos) {
        return upstreams.all().stream()
                .map(upstream -> upstream.condition(nowNanos))
                .toList();
    }

    long healthFingerprint(long nowNanos) {
        long hash = 0;
        for (Upstream upstream : upstreams.all()) {
            for (Endpoint endpoint : upstream.endpoints()) {
                hash = 31 * hash
                        + endpoint.state().health().standing(nowNanos).hashCode()
                        + endpoint.state().counters().failures();
            }
        }
        return hash;
    }

    /** Returns the endpoints that need periodic health checks. */
    List<CheckTarget> checked() {
        return upstreams.checked();
    }

    /** Returns the endpoints that are failing their health checks. */
    List<UnhealthyEndpoint> unhealthy() {
        List<UnhealthyEndpoint> unhealthy = new ArrayList<>();
        for (Upstream upstream : upstreams.all()) {
            boolean all = upstream.endpoints().stream()
                    .map(endpoint -> endpoint.state().health())
                    .allMatch(health ->
                            health.outOfService() || health.failedCheck().isPresent());
            for (Endpoint endpoint : upstream.endpoints()) {
                endpoint.state()
                        .health()
                        .failedCheck()
                        .ifPresent(failed -> unhealthy.add(new UnhealthyEndpoint(
                                upstream.name(),
                                endpoint.state().counters().backend(),
                                failed.reason(),
                                all && !endpoint.state().health().outOfService())));
            }
        }
        return unhealthy;
    }

    /** Returns the endpoints whose application was asleep and could not be started again. */
    List<UnhealthyEndpoint> failedToStart() {
        List<UnhealthyEndpoint> failed = new ArrayList<>();
        forEachEndpoint(endpoint -> {
            EndpointHealth health = endpoint.state().health();
            if (health.isHeld()
                    && health.hold() != Hold.PAUSED
                    && health.facts().containsKey(EndpointFact.UNHEALTHY)) {
                failed.add(new UnhealthyEndpoint(
                        endpoint.key().upstream(),
                        endpoint.state().counters().backend(),
                        "could not be started",
                        false));
            }
        });
        return failed;
    }

    /** Returns the endpoints that were taken out of use after failures, except those that an operator has disabled. */
    List<FailingEndpoint> failing() {
        List<FailingEndpoint> failing = new ArrayList<>();
        forEachEndpoint(endpoint -> {
            if (!endpoint.state().health().has(EndpointFact.DISABLED)) {
                FailingEndpoint.of(endpoint).ifPresent(failing::add);
            }
        });
        return failing;
    }

    void forEachEndpoint(Consumer<Endpoint> action) {
        upstreams.all().forEach(upstream -> upstream.endpoints().forEach(action));
    }

    List<Endpoint> endpointsOf(String member) {
        return upstreams.byMember().getOrDefault(member, List.of());
    }

    boolean hasUpstream(String name) {
        return upstreams.contains(name);
    }

    /** Returns the named upstream, which must exist. */
    Upstream upstream(String name) {
        return upstreams.get(name);
    }

    Collection<RequestCounters> requestCounters() {
        List<RequestCounters> all = new ArrayList<>();
        routes.byListener().values().forEach(listener -> listener.forEachCounters(all::add));
        return all;
    }

    Collection<ApplicationCounters> applicationCounters() {
        return upstreams.all().stream().map(Upstream::counters).toList();
    }
}
