package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.compress.Compressors;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.HealthState;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.SpecValidator;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.tls.EndpointTls;
import io.scrimplb.proxy.tls.EndpointTlsContexts;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.upstream.Upstream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Compiles an {@link UpstreamSpec} into an {@link Upstream}. The result inherits the {@link Upstream.State}, endpoint
 * state and counters of the previous upstream with the same name. The compiler itself is stateless.
 */
final class UpstreamCompiler {
    /**
     * Slow start requires at least two other working endpoints. A single endpoint may be overloaded and need immediate
     * help from the new one.
     */
    private static final int OTHERS_FOR_SLOW_START = 2;

    private final int loops;
    private final TlsContextFactory tlsContexts;
    private final EndpointTokens tokens;
    private final ClientRates rates;
    private final LocalEndpoint.Finder local;
    private final ObjectStore store;
    private final LongSupplier clock;

    /**
     * @param loops the number of event loops
     * @param tokens generates the endpoint tokens for sticky cookies
     * @param rates the table shared by all rate limits
     */
    UpstreamCompiler(
            int loops,
            TlsContextFactory tlsContexts,
            EndpointTokens tokens,
            ClientRates rates,
            LocalEndpoint.Finder local,
            ObjectStore store,
            LongSupplier clock) {
        this.store = store;
        this.clock = clock;
        this.local = local;
        this.loops = loops;
        this.tlsContexts = tlsContexts;
        this.tokens = tokens;
        this.rates = rates;
    }

    ClientRates rates() {
        return rates;
    }

    /**
     * Compiles one upstream. Invalid parts are listed in the result's problems.
     *
     * @param before the previous upstream with this name, or null if there is none
     * @param contexts a cache of TLS contexts, to which new contexts are added
     */
    Upstream compile(
            UpstreamSpec wanted, @Nullable Upstream before, Map<EndpointTlsSpec, EndpointTlsContexts> contexts) {
        String name = wanted.name();
        List<SpecProblem> problems = new ArrayList<>();
        List<EndpointSpec> specs = SpecValidator.endpoints(wanted, problems);
        if (wanted.connection().protocol() == EndpointProtocol.RAW
                && !wanted.filters().stream().allMatch(FilterSpec::appliesToConnections)) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    name,
                    "is not served, because it is not an HTTP application but has filters that work only"
                            + " with HTTP; remove all filters except 'allow' and 'deny'"));
            specs = List.of();
        }
        Optional<HealthCheckSpec> common =
                wanted.endpointPolicy().check().flatMap(check -> SpecValidator.healthCheck(name, check, problems));
        Map<EndpointKey, HealthCheckSpec> checks = new HashMap<>();
        Map<EndpointKey, Endpoint> known = new HashMap<>();
        // Traffic is counted per endpoint address. If several members announce the same address, their endpoints share
        // one set of counters.
        Map<String, EndpointCounters> counters = new HashMap<>();
        if (before != null) {
            // Reuse the existing endpoints and their pooled connections, unless connection settings such as TLS have
            // changed. Keep the traffic statistics in either case.
            boolean same = before.connection().equals(wanted.connection());
            for (Endpoint endpoint : before.endpoints()) {
                if (same) {
                    known.put(endpoint.key(), endpoint);
                }
                counters.put(
                        endpoint.state().counters().backend(), endpoint.state().counters());
            }
        }
        long now = clock.getAsLong();
        SlowStart slowStart = slowStart(wanted, before, now);
        List<Endpoint> endpoints = new ArrayList<>(specs.size());
        int levelsBelow = 0;
        for (EndpointSpec spec : specs) {
            EndpointKey key = new EndpointKey(name, spec.address(), spec.member());
            // Each local directory or Unix socket has an internal address. An attacker could announce that address as
            // an ordinary endpoint to read another site's files. So look up the address only for endpoints that are
            // declared as local content.
            LocalEndpoint own =
                    spec.content().isPresent() ? local.find(spec.address()).orElse(null) : null;
            Endpoint old = known.get(key);
            if (old != null && !Objects.equals(old.state().local(), own)) {
                old = null;
            }
            EndpointState state = old == null ? null : old.state();
            if (state == null) {
                state = new EndpointState(
                        counters.computeIfAbsent(
                                Endpoint.label(spec.address()), label -> new EndpointCounters(name, label, loops)),
                        own,
                        clock);
                state.setSlowStart(slowStart);
            } else if (state.health().has(EndpointFact.DISABLED) && spec.state() != AdminState.DISABLED) {
                // The endpoint is being enabled again. Ramp up its traffic slowly, because the application was probably
                // restarted in the meantime.
                state.setSlowStart(slowStart);
            }
            spec.check()
                    .flatMap(check -> SpecValidator.healthCheck(name, check, problems))
                    .or(() -> common)
                    .ifPresent(check -> checks.put(key, check));
            boolean sameCheck = before != null && Objects.equals(before.checks().get(key), checks.get(key));
            boolean changed = old == null
                    || !old.version().equals(spec.version())
                    || state.health().has(EndpointFact.DISABLED);
            if (checks.containsKey(key) && spec.state() != AdminState.DISABLED && (changed || !sameCheck)) {
                state.health().requireCheck();
            }
            ChildSpec child = spec.child().orElse(null);
            state.health()
                    .configure(new HealthState.Configured(
                            spec.suspected(),
                            spec.leaving(),
                            spec.state(),
                            spec.name().equals(EndpointSpec.STOPPED),
                            wanted.split().waits(spec.version()),
                            child == null || child.ready(),
                            spec.unproven()));
            state.setCapacity(spec.capacity());
            levelsBelow = Math.max(levelsBelow, child == null ? 0 : child.levels());
            endpoints.add(new Endpoint(key, spec.weight(), state, spec.version(), child, spec.name(), spec.content()));
        }

        Upstream.State state = before == null ? Upstream.State.create(name, loops, now) : before.state();
        FilterChain filters = filters(wanted, before, problems);
        Balancer balancer =
                Balancer.compile(wanted.policy(), wanted.split(), endpoints, state.cursor(), tokens.above(levelsBelow));
        EndpointTls tls = tls(wanted, before, contexts, problems);
        Deployment deployment = Deployment.of(wanted, balancer, before == null ? null : before.deployment(), store);
        Upstream away = specs.isEmpty() && deployment != null && deployment.balancer() != null ? before : null;
        return new Upstream(
                wanted,
                state,
                List.copyOf(endpoints),
                balancer,
                tls,
                filters,
                common,
                Map.copyOf(checks),
                levelsBelow,
                away == null ? substitutes(specs) : away.substitutes(),
                away == null ? runsScripts(specs) : away.scripts(),
                deployment,
                List.copyOf(problems));
    }

    private static boolean runsScripts(List<EndpointSpec> endpoints) {
        return endpoints.stream()
                .flatMap(endpoint -> endpoint.content().stream())
                .anyMatch(content -> content.scripts());
    }

    private static List<String> substitutes(List<EndpointSpec> endpoints) {
        return List.copyOf(endpoints.stream()
                .flatMap(endpoint -> endpoint.content().stream())
                .flatMap(content -> content.substitutes().stream())
                .distinct()
                .toList());
    }

    /**
     * Returns the ramp-up schedule for new endpoints, or null to give them full traffic at once. There is no ramp-up
     * just after a proxy restart, when every endpoint looks new.
     */
    private static @Nullable SlowStart slowStart(UpstreamSpec wanted, @Nullable Upstream before, long now) {
        long length = wanted.endpointPolicy().slowStart().toNanos();
        if (before == null
                || length <= 0
                || now - before.state().sinceNanos() < length
                || !before.connection().equals(wanted.connection())) {
            return null;
        }
        long others = before.admitted().stream().filter(Endpoint::fit).count();
        return others >= OTHERS_FOR_SLOW_START ? new SlowStart(now, length) : null;
    }

    /**
     * Compiles the upstream's filters. If a filter is invalid, all requests are rejected, because that filter may be
     * protecting the application.
     */
    private @Nullable FilterChain filters(UpstreamSpec wanted, @Nullable Upstream before, List<SpecProblem> problems) {
        if (wanted.filters().stream().anyMatch(filter -> filter.unconditional() instanceof CompressSpec)) {
            Compressors.loadLibraries();
        }
        try {
            List<EndpointSpec> children = wanted.endpoints().stream()
                    .filter(endpoint -> endpoint.child().isPresent())
                    .toList();
            return FilterChain.compile(
                    wanted.name(), wanted.filters(), children, before == null ? null : before.filters(), rates);
        } catch (IllegalArgumentException e) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    wanted.name(),
                    e.getMessage() + ". Until the filters are corrected, all requests get 503"));
            return FilterChain.refusing();
        }
    }

    private @Nullable EndpointTls tls(
            UpstreamSpec wanted,
            @Nullable Upstream before,
            Map<EndpointTlsSpec, EndpointTlsContexts> contexts,
            List<SpecProblem> problems) {
        if (wanted.connection().protocol() != EndpointProtocol.HTTPS) {
            return null;
        }
        if (before != null && before.tls() != null && before.connection().equals(wanted.connection())) {
            return before.tls();
        }
        try {
            return tlsContexts.forEndpoints(wanted.connection().tls(), contexts);
        } catch (IOException | GeneralSecurityException e) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    wanted.name(),
                    "cannot set up HTTPS to its endpoints: " + e.getMessage()));
            return null;
        }
    }
}
