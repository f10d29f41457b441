package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.check.CheckTarget;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RateLimit;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.SpecValidator;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.tls.EndpointTls;
import io.scrimplb.proxy.tls.EndpointTlsContexts;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The compiled upstreams of a spec. Instances are immutable. Each is derived from its predecessor by recompiling only
 * the changed upstreams.
 */
final class CompiledUpstreams {
    private final UpstreamCompiler compiler;
    private final List<UpstreamSpec> specs;
    private final Map<String, Upstream> byName;

    /**
     * The last spec object seen for each upstream name. If an update passes the same object again, we know without a
     * slow {@code equals} call that nothing changed.
     */
    private final Map<String, UpstreamSpec> equalSpecs;

    private final Map<String, List<Endpoint>> byMember;

    /** The TLS contexts for connections to endpoints. Upstreams that trust the same CAs share an entry. */
    private final Map<EndpointTlsSpec, EndpointTlsContexts> contexts;

    private final List<SpecProblem> problems;
    private final Set<String> changed;
    private final List<Endpoint> removed;

    private CompiledUpstreams(
            UpstreamCompiler compiler,
            List<UpstreamSpec> specs,
            Map<String, Upstream> byName,
            Map<String, UpstreamSpec> equalSpecs,
            Map<EndpointTlsSpec, EndpointTlsContexts> contexts,
            List<SpecProblem> problems,
            Set<String> changed,
            List<Endpoint> removed,
            @Nullable CompiledUpstreams before) {
        this.compiler = compiler;
        this.specs = specs;
        this.equalSpecs = equalSpecs;
        this.byName = Collections.unmodifiableMap(byName);
        this.contexts = contexts;
        this.problems = problems;
        this.changed = changed;
        this.removed = removed;
        this.byMember = before == null ? Map.of() : before.byMemberAfter(changed, byName);
    }

    static CompiledUpstreams none(
            int loops,
            TlsContextFactory tlsContexts,
            EndpointTokens tokens,
            LocalEndpoint.Finder local,
            ObjectStore store,
            LongSupplier clock) {
        UpstreamCompiler compiler =
                new UpstreamCompiler(loops, tlsContexts, tokens, new ClientRates(), local, store, clock);
        return new CompiledUpstreams(
                compiler, List.of(), Map.of(), Map.of(), Map.of(), List.of(), Set.of(), List.of(), null);
    }

    @SuppressWarnings("ReferenceEquality")
    CompiledUpstreams next(List<UpstreamSpec> wanted) {
        if (wanted.equals(specs)) {
            return new CompiledUpstreams(
                    compiler, wanted, byName, equalSpecs, contexts, problems, Set.of(), List.of(), this);
        }
        Map<String, Upstream> next = new HashMap<>(wanted.size() * 2);
        Map<String, UpstreamSpec> nextEqualSpecs = new HashMap<>();
        Map<EndpointTlsSpec, EndpointTlsContexts> known = new HashMap<>(contexts);
        Map<EndpointTlsSpec, EndpointTlsContexts> used = new HashMap<>();
        List<SpecProblem> found = new ArrayList<>();
        Set<String> different = new HashSet<>();
        List<Endpoint> gone = new ArrayList<>();
        int kept = 0;
        for (UpstreamSpec spec : wanted) {
            String name = spec.name();
            if (!SpecValidator.upstreamName(name, next.keySet(), found)) {
                continue;
            }
            Upstream before = byName.get(name);
            Upstream now;
            if (before != null && Objects.equals(equalSpecs.getOrDefault(name, before.spec()), spec)) {
                now = before;
                if (spec != before.spec()) {
                    nextEqualSpecs.put(name, spec);
                }
            } else {
                now = compiler.compile(spec, before, known);
                different.add(name);
                collectRemoved(before, now, gone);
            }
            EndpointTls tls = now.tls();
            if (tls != null) {
                used.put(tls.contexts().trust(), tls.contexts());
            }
            kept += before == null ? 0 : 1;
            next.put(name, now);
            found.addAll(now.problems());
        }
        if (kept < byName.size()) {
            byName.forEach((name, before) -> {
                if (!next.containsKey(name)) {
                    different.add(name);
                    collectRemoved(before, null, gone);
                }
            });
        }
        return new CompiledUpstreams(compiler, wanted, next, nextEqualSpecs, used, found, different, gone, this);
    }

    private static void collectRemoved(@Nullable Upstream before, @Nullable Upstream now, List<Endpoint> removed) {
        if (before == null) {
            return;
        }
        Set<EndpointState> staying = Collections.newSetFromMap(new IdentityHashMap<>());
        if (now != null) {
            for (Endpoint endpoint : now.endpoints()) {
                staying.add(endpoint.state());
            }
        }
        for (Endpoint endpoint : before.endpoints()) {
            if (!staying.contains(endpoint.state())) {
                removed.add(endpoint);
            }
        }
    }

    Map<String, Upstream> byName() {
        return byName;
    }

    /**
     * Returns the named upstream, which must exist. For {@link RouteSpec#NOBODY}, returns the placeholder upstream of
     * routes that always answer 404.
     */
    Upstream get(String name) {
        return name.equals(RouteSpec.NOBODY) ? Upstream.NOBODY : Objects.requireNonNull(byName.get(name));
    }

    boolean contains(String name) {
        return byName.containsKey(name);
    }

    /** Returns the filters of an upstream, or null if it has none. */
    @Nullable
    FilterChain filters(String name) {
        Upstream upstream = byName.get(name);
        return upstream == null ? null : upstream.filters();
    }

    ClientRates rates() {
        return compiler.rates();
    }

    /** Returns the rate limits of all upstreams. */
    List<RateLimit> rateLimits() {
        List<RateLimit> all = new ArrayList<>();
        for (Upstream upstream : byName.values()) {
            FilterChain filters = upstream.filters();
            if (filters != null) {
                filters.forEachRateLimit(all::add);
            }
        }
        return all;
    }

    /** Returns the protocol of an upstream, or null if there is no such upstream. */
    @Nullable
    EndpointProtocol protocol(String name) {
        Upstream upstream = name.equals(RouteSpec.NOBODY) ? Upstream.NOBODY : byName.get(name);
        return upstream == null ? null : upstream.connection().protocol();
    }

    /** Returns the endpoints that need periodic health checks. */
    List<CheckTarget> checked() {
        List<CheckTarget> targets = new ArrayList<>();
        for (Upstream upstream : byName.values()) {
            for (Endpoint endpoint : upstream.checks().isEmpty() ? List.<Endpoint>of() : upstream.endpoints()) {
                HealthCheckSpec check = upstream.checks().get(endpoint.key());
                if (check != null && !endpoint.state().health().has(EndpointFact.DISABLED)) {
                    targets.add(new CheckTarget(endpoint, check, upstream, upstream.filters()));
                }
            }
        }
        return targets;
    }

    /**
     * Returns the endpoints grouped by the cluster member that announced them. Statically configured endpoints are not
     * included.
     */
    Map<String, List<Endpoint>> byMember() {
        return byMember;
    }

    private Map<String, List<Endpoint>> byMemberAfter(Set<String> different, Map<String, Upstream> next) {
        Map<String, List<Endpoint>> added = byMember(different, next);
        Map<String, List<Endpoint>> all = new HashMap<>(byMember);
        for (String member : byMember(different, byName).keySet()) {
            all.computeIfPresent(
                    member,
                    (same, endpoints) -> endpoints.stream()
                            .filter(endpoint ->
                                    !different.contains(endpoint.key().upstream()))
                            .toList());
        }
        added.forEach((member, endpoints) -> all.merge(
                member,
                endpoints,
                (old, more) -> Stream.concat(old.stream(), more.stream()).toList()));
        all.values().removeIf(List::isEmpty);
        return all;
    }

    private static Map<String, List<Endpoint>> byMember(Set<String> names, Map<String, Upstream> upstreams) {
        return names.stream()
                .flatMap(name -> Stream.ofNullable(upstreams.get(name)))
                .flatMap(upstream -> upstream.endpoints().stream())
                .filter(endpoint -> !endpoint.key().member().equals(EndpointSpec.STATIC_MEMBER))
                .collect(Collectors.groupingBy(endpoint -> endpoint.key().member()));
    }

    Collection<Upstream> all() {
        return byName.values();
    }

    List<SpecProblem> problems() {
        return problems;
    }

    /** Returns the names of the upstreams that were added, changed or removed since the previous spec. */
    Set<String> changed() {
        return changed;
    }

    /** Returns the endpoints that have been removed since the previous spec. */
    List<Endpoint> removed() {
        return removed;
    }
}
