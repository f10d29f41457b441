package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.compress.Compressors;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.health.RetryBudget;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.SpecValidator;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.tls.EndpointTls;
import io.scrimplb.proxy.tls.EndpointTlsContexts;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.upstream.RequestQueue;
import io.scrimplb.proxy.upstream.Upstream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A compiled upstream. The next one with the same name takes over what survives a swap: the state and counters of its
 * endpoints, the application's counters, and the balancer's position.
 *
 * @param wanted the spec
 * @param filters applied to requests before they go to the upstream; null for none
 * @param checks the health check of each endpoint that has one
 * @param cursor position of the balancer
 * @param sinceNanos when the first one with this name was compiled, as {@link System#nanoTime()}
 * @param problems what was left out
 */
record CompiledUpstream(
        UpstreamSpec wanted,
        Upstream upstream,
        @Nullable FilterChain filters,
        Map<EndpointKey, HealthCheckSpec> checks,
        AtomicInteger cursor,
        long sinceNanos,
        List<SpecProblem> problems) {
    /** Endpoints that must be there already for a new one to start slowly. One alone may need its help at once. */
    private static final int OTHERS_FOR_SLOW_START = 2;

    /**
     * What all upstreams of a proxy use.
     *
     * @param loops number of event loops
     * @param tokens names of endpoints in cookies
     * @param rates for rate limits
     */
    record Shared(int loops, TlsContextFactory tlsContexts, EndpointTokens tokens, ClientRates rates) {}

    /**
     * @param before the previous one with this name; null if there is none
     * @param contexts existing TLS contexts; new ones are added
     */
    static CompiledUpstream compile(
            UpstreamSpec wanted,
            @Nullable CompiledUpstream before,
            Shared shared,
            Map<EndpointTlsSpec, EndpointTlsContexts> contexts) {
        int loops = shared.loops();
        String name = wanted.name();
        List<SpecProblem> problems = new ArrayList<>();
        List<EndpointSpec> specs = SpecValidator.endpoints(wanted, problems);
        if (wanted.connection().protocol() == EndpointProtocol.RAW
                && !wanted.filters().stream().allMatch(FilterSpec::judgesConnections)) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    name,
                    "is not served, because its filters work only with HTTP; remove all but allow and deny"));
            specs = List.of();
        }
        Optional<HealthCheckSpec> common =
                wanted.health().check().flatMap(check -> SpecValidator.healthCheck(name, check, problems));
        Map<EndpointKey, HealthCheckSpec> checks = new HashMap<>();
        Map<EndpointKey, Endpoint> known = new HashMap<>();
        // By address only: members that offer the same address share the counters.
        Map<String, EndpointCounters> counters = new HashMap<>();
        if (before != null) {
            // Existing connections use the old settings.
            boolean same = before.wanted.connection().equals(wanted.connection());
            for (Endpoint endpoint : before.upstream.endpoints()) {
                if (same) {
                    known.put(endpoint.key(), endpoint);
                }
                counters.put(
                        endpoint.state().counters().backend(), endpoint.state().counters());
            }
        }
        long now = System.nanoTime();
        long since = before == null ? now : before.sinceNanos;
        SlowStart slowStart = slowStart(wanted, before, now);
        List<Endpoint> endpoints = new ArrayList<>(specs.size());
        int levelsBelow = 0;
        for (EndpointSpec spec : specs) {
            EndpointKey key = new EndpointKey(name, spec.address(), spec.member());
            Endpoint old = known.get(key);
            EndpointState state = old == null ? null : old.state();
            if (state == null) {
                state = new EndpointState(counters.computeIfAbsent(
                        Endpoint.label(spec.address()), label -> new EndpointCounters(name, label, loops)));
                state.slowStart(slowStart);
            } else if (state.health().disabled() && spec.state() != AdminState.DISABLED) {
                // Most likely the application was stopped meanwhile.
                state.slowStart(slowStart);
            }
            spec.check()
                    .flatMap(own -> SpecValidator.healthCheck(name, own, problems))
                    .or(() -> common)
                    .ifPresent(check -> checks.put(key, check));
            boolean sameCheck = before != null && Objects.equals(before.checks.get(key), checks.get(key));
            boolean changed = old == null
                    || !old.version().equals(spec.version())
                    || state.health().disabled();
            if (checks.containsKey(key) && spec.state() != AdminState.DISABLED && (changed || !sameCheck)) {
                state.health().requireCheck();
            }
            state.health().member(spec.suspected(), spec.leaving());
            state.health().administered(spec.state());
            state.health().stopped(spec.name().equals(EndpointSpec.STOPPED));
            state.health().waiting(wanted.split().waits(spec.version()));
            ChildSpec child = spec.child().orElse(null);
            state.health().childReady(child == null || child.ready());
            levelsBelow = Math.max(levelsBelow, child == null ? 0 : child.levels());
            endpoints.add(new Endpoint(key, spec.weight(), state, spec.version(), child, spec.name(), spec.content()));
        }

        AtomicInteger cursor = before == null ? new AtomicInteger() : before.cursor;
        FilterChain filters = filters(wanted, before, shared.rates(), problems);
        Upstream upstream = new Upstream(
                name,
                List.copyOf(endpoints),
                wanted.policy(),
                Balancer.compile(
                        wanted.policy(),
                        wanted.split(),
                        endpoints,
                        cursor,
                        shared.tokens().above(levelsBelow)),
                wanted.connection(),
                tls(wanted, before, shared.tlsContexts(), contexts, problems),
                before == null ? new ApplicationCounters(name, loops) : before.upstream.counters(),
                wanted.health().with(common),
                wanted.queue(),
                before == null ? new RequestQueue() : before.upstream.queue(),
                before == null ? new RetryBudget() : before.upstream.retries(),
                levelsBelow,
                filters,
                substitutes(specs));
        return new CompiledUpstream(
                wanted, upstream, filters, Map.copyOf(checks), cursor, since, List.copyOf(problems));
    }

    private static List<String> substitutes(List<EndpointSpec> endpoints) {
        return List.copyOf(endpoints.stream()
                .flatMap(endpoint -> endpoint.content().stream())
                .flatMap(content -> content.substitutes().stream())
                .distinct()
                .toList());
    }

    /** The same for an equal spec. The next spec most likely has that very object, which is quick to compare. */
    @SuppressWarnings("ReferenceEquality")
    CompiledUpstream of(UpstreamSpec equal) {
        return equal == wanted
                ? this
                : new CompiledUpstream(equal, upstream, filters, checks, cursor, sinceNanos, problems);
    }

    /**
     * How endpoints that join now begin; null for at once. While the upstream is young, all its endpoints are new, or the proxy has just
     * started and does not know how long they have been there.
     */
    private static @Nullable SlowStart slowStart(UpstreamSpec wanted, @Nullable CompiledUpstream before, long now) {
        long length = wanted.health().slowStart().toNanos();
        if (before == null
                || length <= 0
                || now - before.sinceNanos < length
                || !before.wanted.connection().equals(wanted.connection())) {
            return null;
        }
        long others = before.upstream.admitted().stream().filter(Endpoint::fit).count();
        return others >= OTHERS_FOR_SLOW_START ? new SlowStart(now, length) : null;
    }

    /** An application is not served without a filter that may protect it. */
    private static @Nullable FilterChain filters(
            UpstreamSpec wanted, @Nullable CompiledUpstream before, ClientRates rates, List<SpecProblem> problems) {
        if (wanted.filters().stream().anyMatch(filter -> filter.unconditional() instanceof CompressSpec)) {
            Compressors.loadLibraries();
        }
        try {
            List<EndpointSpec> children = wanted.endpoints().stream()
                    .filter(endpoint -> endpoint.child().isPresent())
                    .toList();
            return FilterChain.compile(
                    wanted.name(), wanted.filters(), children, before == null ? null : before.filters, rates);
        } catch (IllegalArgumentException e) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    wanted.name(),
                    "all requests get 503, because of a filter: " + e.getMessage()));
            return FilterChain.refusing();
        }
    }

    private static @Nullable EndpointTls tls(
            UpstreamSpec wanted,
            @Nullable CompiledUpstream before,
            TlsContextFactory tlsContexts,
            Map<EndpointTlsSpec, EndpointTlsContexts> contexts,
            List<SpecProblem> problems) {
        if (wanted.connection().protocol() != EndpointProtocol.HTTPS) {
            return null;
        }
        if (before != null
                && before.upstream.tls() != null
                && before.wanted.connection().equals(wanted.connection())) {
            return before.upstream.tls();
        }
        try {
            return tlsContexts.forEndpoints(wanted.connection().tls(), contexts);
        } catch (IOException | GeneralSecurityException e) {
            problems.add(new SpecProblem(
                    SpecProblem.Kind.UPSTREAM,
                    wanted.name(),
                    "https to its endpoints cannot be set up: " + e.getMessage()));
            return null;
        }
    }
}
