package io.scrimplb.proxy.check;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.HealthCheckState;
import io.scrimplb.proxy.health.HealthState.FailedCheck;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.transport.loop.FailFastLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks one endpoint periodically and records its health. Each instance is assigned an event loop, on which most
 * methods run.
 */
final class CheckedEndpoint implements EndpointHealth.Checker {
    /**
     * Maximum random delay before checking an endpoint that a peer reported as unhealthy. The delay spreads the checks
     * when one fault affects many endpoints.
     */
    private static final long MAX_RECHECK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Minimum interval between logged failures, so that an application cannot flood the log. */
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Logger log = LoggerFactory.getLogger(CheckedEndpoint.class);

    private final HealthChecks checks;
    private final Loop loop;
    private final HealthCheckState series;
    private final EndpointKey key;
    private final EndpointHealth health;
    private CheckTarget target;

    /**
     * The newest check settings, which the event loop may not have applied yet. Only {@link HealthChecks} accesses this
     * field, under its lock.
     */
    private CheckTarget latest;

    private @Nullable ScheduledFuture<?> next;
    private @Nullable HealthRequest request;
    /** Callbacks waiting for the next result. Usually empty. */
    private final List<Consumer<LastCheck>> waiting = new ArrayList<>(0);

    private boolean hinted;
    private boolean stopped;

    /** Time of the last logged failure, or null if none has been logged. */
    private @Nullable Long loggedNanos;

    /** Whether the endpoint's current failure was logged. If so, the recovery will be logged too. */
    private boolean logged;

    /** The latest result, published for other threads. */
    private volatile LastCheck last = LastCheck.NONE;

    CheckedEndpoint(HealthChecks checks, Loop loop, CheckTarget target) {
        this.checks = checks;
        this.loop = loop;
        this.health = target.endpoint().state().health();
        this.target = target;
        this.latest = target;
        this.series = new HealthCheckState(new SplittableRandom(), checks.local());
        this.key = target.endpoint().key();
    }

    /** Returns the event loop that runs this endpoint's checks. May be called from any thread. */
    Loop loop() {
        return loop;
    }

    /** Returns the key of the endpoint being checked. May be called from any thread. */
    EndpointKey key() {
        return key;
    }

    /** Returns the latest result. May be called from any thread. */
    LastCheck last() {
        return last;
    }

    /**
     * Records the latest health check settings.
     *
     * @return true if the settings have changed. The caller must then call {@code retarget} on the event loop
     */
    boolean updateTarget(CheckTarget wanted) {
        boolean different = !wanted.equals(latest);
        latest = wanted;
        return different;
    }

    @Override
    public void restart() {
        loop.executor().execute(this::start);
    }

    @Override
    public void resume() {
        loop.executor().execute(() -> {
            abort();
            series.restart();
            plan(checks.firstDelayNanos());
        });
    }

    @Override
    public void confirm() {
        loop.executor().execute(() -> {
            if (series.healthy()) {
                checkNow(result -> {});
            }
        });
    }

    /**
     * Restarts the health checks, and requires the endpoint to pass a new check. As an exception, earlier results stay
     * valid when a machine checks its own applications.
     */
    private void start() {
        if (stopped) {
            return;
        }
        abort();
        if (!checks.local()) {
            health.requireCheck();
            series.restart();
        }
        plan(checks.firstDelayNanos());
    }

    /**
     * Applies new settings for this endpoint. Checking starts over if the health check definition or the application
     * version has changed.
     */
    void retarget(CheckTarget changed) {
        boolean same = target.check().equals(changed.check())
                && target.endpoint().version().equals(changed.endpoint().version());
        target = changed;
        if (!same) {
            start();
        }
    }

    /**
     * Brings the next health check forward if this load balancer has just become responsible for the endpoint.
     * Otherwise, the check could still be a minute away.
     */
    void shareChanged() {
        ScheduledFuture<?> planned = next;
        if (planned != null
                && checks.isOwn(key)
                && planned.getDelay(TimeUnit.NANOSECONDS)
                        > 2 * target.check().interval().toNanos()) {
            plan(series.firstDelayNanos(target.check()));
        }
    }

    /** Schedules an early check because a peer found the endpoint unhealthy. */
    void suspect() {
        if (series.healthy()) {
            hinted = true;
            series.suspect(target.check());
            if (request == null) {
                plan(ThreadLocalRandom.current().nextLong(MAX_RECHECK_DELAY_NANOS));
            }
        }
    }

    /** Checks the endpoint immediately. A single failure marks it unhealthy. */
    void checkNow(Consumer<LastCheck> answer) {
        if (health.isHeld()) {
            answer.accept(last);
            return;
        }
        waiting.add(answer);
        series.suspect(target.check());
        if (request == null) {
            plan(0);
        }
    }

    void stop() {
        stopped = true;
        cancel();
        abort();
        boolean failed = health.failedCheck().isPresent();
        health.checked(null);
        if (failed) {
            // Checks are ending while the endpoint is marked unhealthy. No later check will clear that mark, so clear
            // it now by reporting the endpoint as healthy.
            checks.changed(new CheckChange(key, true, "", hinted));
        }
    }

    private void abort() {
        HealthRequest running = request;
        request = null;
        if (running != null) {
            running.abort();
        }
    }

    private void plan(long delayNanos) {
        cancel();
        if (!stopped && !health.isHeld()) {
            next = loop.executor().schedule(this::check, delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void cancel() {
        ScheduledFuture<?> planned = next;
        next = null;
        if (planned != null) {
            planned.cancel(false);
        }
    }

    private void check() {
        next = null;
        loop.tick();
        HealthRequest begun = new HealthRequest(loop, target, this::recordResult);
        request = begun;
        try {
            begun.begin(checks.loops());
        } catch (RuntimeException e) {
            // The check could not be started, so report it as inconclusive. Some result must be reported, because that
            // is what schedules the next check.
            log.debug("could not check {}", target.endpoint(), e);
            begun.abort();
            recordResult(CheckResult.UNKNOWN);
        } catch (Error e) {
            FailFastLoops.escalate(e);
        }
    }

    private void recordResult(CheckResult result) {
        request = null;
        List<Consumer<LastCheck>> answered = List.copyOf(waiting);
        waiting.clear();
        if (result.kind() != CheckResult.Kind.UNKNOWN) {
            boolean passed = result.kind() == CheckResult.Kind.PASSED;
            last = last.next(result, loop.nanoTime());
            if (!passed) {
                health.checkTimedOut(result.kind() == CheckResult.Kind.LATE, loop.now());
            }
            if (series.add(outcome(result), target.check())) {
                changed(passed, result.reason());
            }
            if (passed && series.healthy()) {
                health.checkTimedOut(false, loop.now());
            }
            hinted &= !passed;
        } else if (series.healthy() && checks.loops().dialer().lacksTunnel(key.address())) {
            // The tunnel to the endpoint is down. The endpoint may have restarted by the time the tunnel is back, so it
            // must pass a new check.
            health.requireCheck();
            series.restart();
        }
        plan(Math.max(series.nextDelayNanos(target.check(), checks.isOwn(key)), checks.leastDelayNanos()));
        answered.forEach(callback -> callback.accept(last));
    }

    private static Outcome outcome(CheckResult result) {
        return switch (result.kind()) {
            case PASSED -> Outcome.ANSWERED;
            case REFUSED -> Outcome.REFUSED;
            case LATE -> Outcome.TIMEOUT;
            case FAILED -> Outcome.BAD_RESPONSE;
            case UNKNOWN -> Outcome.ABANDONED;
        };
    }

    private void changed(boolean healthy, String reason) {
        Endpoint endpoint = target.endpoint();
        boolean wasHealthy = health.failedCheck().isEmpty();
        health.checked(healthy ? null : new FailedCheck(reason, Instant.now()));
        // Wake queued requests, which may be waiting for this endpoint to pass its first check.
        target.upstream().queue().wake(Integer.MAX_VALUE);
        if (healthy == wasHealthy) {
            return;
        }
        String address = endpoint.shown();
        if (healthy) {
            if (logged) {
                log.info("{} of {} passes its health check again", address, key.upstream());
            }
            logged = false;
        } else if (loggedNanos == null || loop.now() - loggedNanos > QUIET_NANOS) {
            loggedNanos = loop.now();
            logged = true;
            log.warn("{} of {} fails its health check: {}", address, key.upstream(), reason);
        }
        checks.changed(new CheckChange(key, healthy, reason, hinted));
    }
}
