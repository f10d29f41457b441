package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.membership.Application;
import io.scrimplb.proxy.check.CheckResult;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Checks endpoints one after the other until each has passed once. Not thread-safe. */
final class HealthWait {
    /** After a refused connection, which costs nothing. */
    private static final long REFUSED_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** After a bad answer, which costs the application some work. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Check(Application endpoint, CompletableFuture<CheckResult> result) {}

    private final ApplicationHost host;
    private final boolean strict;
    private final Set<Application> passed = new HashSet<>();
    private @Nullable Check running;
    private @Nullable Long nextNanos;
    private String reason = "it has no address";

    /** @param strict as in {@link ApplicationHost#check} */
    HealthWait(ApplicationHost host, boolean strict) {
        this.host = host;
        this.strict = strict;
    }

    /** Goes on, and returns whether all endpoints with an address have passed. There has to be one. */
    boolean hasPassed(List<ApplicationDefinition> endpoints, long nowNanos) {
        List<Application> all = endpoints.stream()
                .flatMap(one -> host.resolved(one).stream())
                .filter(Application::hasPort)
                .toList();
        Check last = running;
        if (last != null && !all.contains(last.endpoint())) {
            // Nothing answers at the address of a container that is gone.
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
                all.stream().filter(one -> !passed.contains(one)).findFirst();
        if (open.isPresent() && (nextNanos == null || nowNanos - nextNanos >= 0)) {
            reason = nextNanos == null ? "it has not responded yet" : reason;
            running = new Check(open.get(), host.check(open.get(), strict));
        }
        return open.isEmpty() && !all.isEmpty();
    }

    /** Why the last check has failed. */
    String reason() {
        return reason;
    }
}
