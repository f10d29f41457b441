package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.proxy.check.CheckResult;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Repeats health checks, one endpoint at a time, until every endpoint has passed once. Not thread-safe. */
final class HealthWait {
    /** Retry delay after a refused connection. It is short because such an attempt is cheap. */
    private static final long REFUSED_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The normal delay before retrying a failed health check. It avoids flooding the application with requests. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Check(Application endpoint, CompletableFuture<CheckResult> result) {}

    private final ApplicationHost host;
    private final boolean strict;
    private final Set<Application> passed = new HashSet<>();
    private @Nullable Check running;
    private @Nullable Long nextNanos;
    private String reason = "it has no address";
    private boolean awaitsContainer;

    /**
     * @param strict how to judge an application that has no health check path configured: true to fail on any 5xx
     *     status, false to fail only on 502 to 504. See {@link ApplicationHost#check}
     */
    HealthWait(ApplicationHost host, boolean strict) {
        this.host = host;
        this.strict = strict;
    }

    /**
     * Advances the health checks without blocking. Call this repeatedly until it returns true. Endpoints that have no
     * address, or that have not passed their container's own check, are ignored.
     *
     * @return true if there is at least one endpoint to check and all of them have passed
     */
    boolean hasPassed(List<Application> endpoints, long nowNanos) {
        List<Application> reachable = endpoints.stream()
                .flatMap(endpoint -> host.resolved(endpoint).stream())
                .filter(Application::hasPort)
                .toList();
        List<Application> all =
                reachable.stream().filter(endpoint -> !endpoint.isUnhealthy()).toList();
        awaitsContainer = all.isEmpty() && !reachable.isEmpty();
        Check last = running;
        if (last != null && !all.contains(last.endpoint())) {
            // The endpoint being checked has been removed. Do not wait for the result, because the address of a removed
            // container will never respond.
            running = null;
        } else if (last != null) {
            CheckResult result = last.result().getNow(null);
            if (result == null) {
                return false;
            }
            running = null;
            if (result.kind() == CheckResult.Kind.PASSED) {
                passed.add(last.endpoint());
            } else {
                reason = result.reason().isEmpty() ? reason : result.reason();
                nextNanos = nowNanos + (result.kind() == CheckResult.Kind.REFUSED ? REFUSED_PAUSE_NANOS : PAUSE_NANOS);
            }
        }
        Optional<Application> open =
                all.stream().filter(endpoint -> !passed.contains(endpoint)).findFirst();
        if (open.isPresent() && (nextNanos == null || nowNanos - nextNanos >= 0)) {
            reason = nextNanos == null ? "it has not responded yet" : reason;
            running = new Check(open.get(), host.check(open.get(), strict));
        }
        return open.isEmpty() && !all.isEmpty();
    }

    /** Returns the reason why the last check failed. */
    String reason() {
        return awaitsContainer ? "its container has not passed its HEALTHCHECK" : reason;
    }

    /** Returns whether only containers that have not passed their own check accept connections. They are worth a try. */
    boolean awaitsContainer() {
        return awaitsContainer;
    }
}
