package io.scrimplb.app.routing.health;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.planner.LocalUpstream;
import io.scrimplb.proxy.LocalHealthChecks;
import io.scrimplb.proxy.check.CheckResult;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs health checks for a backend's applications from their own host, and reports when an application fails or
 * recovers. Only applications with a {@code health} setting are checked periodically. Thread-safe.
 */
public final class ApplicationChecks implements AutoCloseable {
    /**
     * A callback for changes in an application's health, such as {@link
     * io.scrimplb.app.routing.condition.ConditionReports#setReady}.
     */
    @FunctionalInterface
    public interface Readiness {
        void setReady(String application, boolean ready);
    }

    /**
     * Maximum interval between checks. Local checks are cheap, and frequent checks let load balancers learn of a
     * failure sooner.
     */
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(1);

    /**
     * How long to wait for the first response from an application that has no health check. The application may still
     * have to load its code.
     */
    private static final Duration FIRST_RESPONSE = Duration.ofSeconds(10);

    private static final List<StatusRange> NO_SERVER_ERROR = List.of(new StatusRange(100, 499));

    /**
     * Any status except 502, 503 and 504 shows that an application has started. Those three may come from a reverse
     * proxy that is still waiting for the application.
     */
    private static final List<StatusRange> STARTED = List.of(new StatusRange(100, 501), new StatusRange(505, 999));

    private final Readiness readiness;
    private final LocalEndpoint.Finder local;
    private final Duration firstResponse;
    private @Nullable LocalHealthChecks checks;
    private boolean closed;
    private Map<Application, InetSocketAddress> followed = Map.of();
    private Set<String> held = Set.of();

    /** @param readiness must not block */
    public ApplicationChecks(Readiness readiness, LocalEndpoint.Finder local) {
        this(readiness, local, FIRST_RESPONSE);
    }

    ApplicationChecks(Readiness readiness, LocalEndpoint.Finder local, Duration firstResponse) {
        this.firstResponse = firstResponse;
        this.local = local;
        this.readiness = readiness;
    }

    /**
     * Sets the applications to check. Failed checks are ignored until an application has passed once. Before that, the
     * application might be healthy and merely unreachable from this host.
     *
     * @param applications the applications and the addresses at which they receive requests
     */
    public synchronized void follow(Map<Application, InetSocketAddress> applications) {
        followed = applications;
        List<UpstreamSpec> checked = applications.entrySet().stream()
                .filter(entry -> !held.contains(entry.getKey().name()))
                .flatMap(entry -> LocalUpstream.of(entry.getKey(), entry.getValue()).stream())
                .filter(upstream -> upstream.endpointPolicy().check().isPresent())
                .map(ApplicationChecks::withShorterInterval)
                .toList();
        if (!closed && (checks != null || !checked.isEmpty())) {
            running().apply(checked);
        }
    }

    private LocalHealthChecks running() {
        LocalHealthChecks running = checks;
        if (running == null) {
            running = new LocalHealthChecks(
                    change -> readiness.setReady(change.endpoint().upstream(), change.healthy()));
            running.addLocalEndpoints(local);
            checks = running;
        }
        return running;
    }

    /** Sets which applications have been stopped on purpose. They get no periodic health checks. */
    public synchronized void hold(Set<String> applications) {
        if (!applications.equals(held)) {
            held = Set.copyOf(applications);
            follow(followed);
        }
    }

    /**
     * Checks once whether an application is ready. An HTTP application must answer a request for its health check path,
     * or by default for its first route.
     *
     * @param strict true to fail on any 5xx status, false to fail only on 502 to 504. Ignored if a health check path is
     *     configured
     * @return a future that never completes exceptionally
     */
    public synchronized CompletableFuture<CheckResult> checkOnce(
            Application application, InetSocketAddress address, boolean strict) {
        UpstreamSpec upstream = LocalUpstream.of(application, address).orElse(null);
        if (upstream == null || closed) {
            return CompletableFuture.completedFuture(new CheckResult(CheckResult.Kind.FAILED, "it cannot be checked"));
        }
        Optional<HealthCheckSpec> own = upstream.endpointPolicy().check();
        HealthCheckSpec check = own.filter(candidate -> candidate.path().isPresent())
                .orElseGet(() -> new HealthCheckSpec(
                        Optional.of(firstPath(application, upstream)),
                        own.flatMap(HealthCheckSpec::host),
                        strict ? NO_SERVER_ERROR : STARTED,
                        MAX_INTERVAL,
                        firstResponse,
                        1,
                        1));
        CompletableFuture<CheckResult> result = new CompletableFuture<>();
        running().checkOnce(upstream.with(upstream.endpointPolicy().with(Optional.of(check))), result::complete);
        return result;
    }

    /**
     * Returns the default path for a health check, taken from the application's first route. The check goes straight to
     * the application. If the load balancer rewrites {@code /blog} to {@code /app}, we must therefore request {@code
     * /app}.
     */
    private static String firstPath(Application application, UpstreamSpec upstream) {
        String first = application.paths().get(0);
        for (FilterSpec filter : upstream.filters()) {
            if (filter.unconditional() instanceof RewriteSpec rewrite
                    && rewrite.replacesPrefix()
                    && (filter instanceof RewriteSpec || rewrite.prefixes().contains(first))) {
                return rewrite.path();
            }
        }
        return first;
    }

    private static UpstreamSpec withShorterInterval(UpstreamSpec upstream) {
        EndpointPolicy endpointPolicy = upstream.endpointPolicy();
        Optional<HealthCheckSpec> check = endpointPolicy
                .check()
                .map(wanted -> wanted.interval().compareTo(MAX_INTERVAL) <= 0 ? wanted : wanted.every(MAX_INTERVAL));
        return upstream.with(endpointPolicy.with(check));
    }

    @Override
    public synchronized void close() {
        closed = true;
        LocalHealthChecks running = checks;
        if (running != null) {
            running.close();
        }
    }
}
