package io.scrimplb.proxy;

import io.scrimplb.proxy.check.CheckResult;
import io.scrimplb.proxy.check.CheckTarget;
import io.scrimplb.proxy.check.HealthRequest;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.health.EjectionState;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.health.OutlierDetector;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.StatusRange;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.FailFastLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.EndpointTrials;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes endpoints out of use ("ejects" them) when they stop responding or return too many errors. Ejected endpoints are
 * then probed in the background until they recover, so that no client request has to serve as the test.
 *
 * <p>Only a certain percentage of an application's endpoints may be ejected. This class makes all its decisions on one
 * event loop, so that two simultaneous ejections cannot exceed that limit.
 */
final class BackgroundTrials implements VersionProbes {
    /** How often to look for endpoints that need a probe. The timer does not run while all endpoints are healthy. */
    private static final long SCAN_MILLIS = 250;

    /** Maximum number of probes started per scan. */
    private static final int MAX_TRIALS = 100;

    /**
     * How long to wait before probing an endpoint that seems unresponsive. If the endpoint is merely slow, it usually
     * responds during the wait, and no probe is needed.
     */
    private static final long WATCH_MILLIS = 500;

    /**
     * How long a probe waits for a response. A busy application may have to finish a client's request before it answers
     * the probe, so the timeout is generous. The wait does not delay new requests, because they avoid the suspect
     * endpoint.
     */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

    /** Minimum connect timeout for a probe. Applications that are usually slow get a longer timeout. */
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(5);
    private static final int USUAL_TIMES = 4;

    /** Accepts every status code, since any response shows that the application is alive. */
    private static final List<StatusRange> ANY = List.of(new StatusRange(100, 999));

    private static final List<StatusRange> NO_SERVER_ERROR = List.of(new StatusRange(100, 499));
    private static final HealthCheckSpec HOME_PAGE = new HealthCheckSpec("/", MIN_TIMEOUT, MIN_TIMEOUT, 1, 1);
    private static final HealthCheckSpec CONNECT =
            new HealthCheckSpec(Optional.empty(), Optional.empty(), ANY, MIN_TIMEOUT, MIN_TIMEOUT, 1, 1);

    private static final Logger log = LoggerFactory.getLogger(BackgroundTrials.class);

    private final EventLoops loops;
    private final Loop loop;
    private final EndpointTrials trials;
    private final ProxyContext context;
    private final Supplier<CompiledSpec> current;
    private final TrialLimiter turns = new TrialLimiter(MAX_TRIALS);
    private final AtomicBoolean planned = new AtomicBoolean();

    BackgroundTrials(EventLoops loops, ProxyContext context, Supplier<CompiledSpec> current) {
        this.context = context;
        this.current = current;
        this.loops = loops;
        this.loop = loops.loops().get(0);
        this.trials = context.trials();
    }

    void start() {
        trials.onCase(() -> plan(SCAN_MILLIS / 2));
    }

    private void plan(long delayMillis) {
        if (planned.compareAndSet(false, true)) {
            try {
                loop.executor().schedule(this::scan, delayMillis, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                log.debug("not probing endpoints, because the proxy has stopped");
            } catch (Error e) {
                FailFastLoops.escalate(e);
            }
        }
    }

    private void scan() {
        try {
            long now = loop.tick();
            trials.takeOpen(candidate -> {
                if (candidate.suspicion() == EjectionReason.SILENT) {
                    watch(candidate.upstream(), candidate.endpoint());
                } else {
                    compare(candidate.upstream(), candidate.endpoint());
                }
            });
            turns.scan();
            trials.forEachEjected((upstream, endpoint) -> {
                EjectionState ejection = endpoint.state().health().ejection();
                boolean wanted = !endpoint.state().health().has(EndpointFact.DISABLED)
                        && !endpoint.state().health().isHeld();
                if (wanted
                        && turns.isTurn()
                        && ejection.beginTrial(now, upstream.queue().isBusy())) {
                    turns.countTrial();
                    tryAgain(upstream, endpoint, ejection);
                }
            });
        } catch (RuntimeException e) {
            // Keep going. If the periodic scan stopped, ejected endpoints would never return to service.
            log.debug("could not probe endpoints", e);
        } catch (Error e) {
            FailFastLoops.escalate(e);
        }
        planned.set(false);
        if (!trials.isEmpty()) {
            plan(SCAN_MILLIS);
        }
    }

    /**
     * Schedules another look at an endpoint that is late in answering requests, to find out whether it is hung. Does
     * nothing if the endpoint has caught up or has been removed.
     */
    private void watch(Upstream upstream, Endpoint endpoint) {
        if (!endpoint.state().retired() && !endpoint.state().health().stall().endWatch()) {
            loop.executor().schedule(() -> ask(upstream, endpoint), WATCH_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Sends a test request to an endpoint with overdue responses. If the test is answered, the application is merely
     * slow, not hung.
     */
    private void ask(Upstream before, Endpoint endpoint) {
        Upstream upstream = context.snapshot().upstreams().getOrDefault(before.name(), before);
        EndpointState state = endpoint.state();
        EndpointHealth health = state.health();
        if (!health.stall().isStalled() || health.ejection().isEjected() || health.isExcluded() || state.retired()) {
            watch(upstream, endpoint);
            return;
        }
        long askedNanos = loop.tick();
        request(upstream, endpoint, check(upstream), ANY, answerTimeout(), result -> {
            // If clients received responses while the probe was running, the endpoint works, so ignore the result of
            // the probe.
            if (health.stall().isStalledSince(askedNanos)) {
                evaluate(upstream, endpoint, result.kind());
            }
            watch(upstream, endpoint);
        });
    }

    private void evaluate(Upstream upstream, Endpoint endpoint, CheckResult.Kind answer) {
        EndpointHealth health = endpoint.state().health();
        if (answer == CheckResult.Kind.REFUSED) {
            trials.failed(upstream, endpoint, Outcome.REFUSED, loop.now());
        } else if (answer == CheckResult.Kind.LATE) {
            eject(upstream, endpoint, EjectionReason.SILENT);
        } else if (answer == CheckResult.Kind.FAILED && health.stall().isBroken()) {
            eject(upstream, endpoint, EjectionReason.CLOSING);
        } else {
            health.stall().markResponsive(loop.now());
        }
    }

    @Override
    public void probe(String application, Runnable answered) {
        loop.executor().execute(() -> {
            Upstream upstream = context.snapshot().upstreams().get(application);
            if (upstream != null) {
                upstream.admitted().stream()
                        .filter(candidate -> !candidate
                                .state()
                                .health()
                                .liveness(loop.tick())
                                .isDown())
                        .forEach(candidate -> probe(upstream, candidate, answered));
            }
        });
    }

    private void probe(Upstream upstream, Endpoint endpoint, Runnable answered) {
        if (endpoint.state().health().isHeld() || current.get().isUdp(upstream.name())) {
            // We cannot probe UDP, paused or sleeping endpoints, so assume that they are alive.
            answered.run();
            return;
        }
        request(upstream, endpoint, check(upstream), ANY, answerTimeout(), result -> {
            if (result.kind() == CheckResult.Kind.PASSED) {
                answered.run();
            } else if (result.kind() == CheckResult.Kind.REFUSED) {
                trials.failed(upstream, endpoint, Outcome.REFUSED, loop.now());
            }
        });
    }

    @Override
    public void onEjection(Runnable listener) {
        trials.onVersionEjected(listener);
    }

    private Duration answerTimeout() {
        return Duration.ofNanos(Math.min(
                ANSWER_TIMEOUT.toNanos(), context.snapshot().deadlines().firstByte()));
    }

    /** Ejects an endpoint if its error rate is much higher than that of the other endpoints. */
    private void compare(Upstream upstream, Endpoint endpoint) {
        List<OutlierDetector.Sample> others = upstream.admitted().stream()
                .filter(other -> other.state() != endpoint.state() && other.fit())
                .map(other -> sample(other.state()))
                .toList();
        if (!OutlierDetector.isOutlier(sample(endpoint.state()), others, loop.now())) {
            return;
        }
        if (endpoint.state().health().errors().isWidespread()) {
            eject(upstream, endpoint, EjectionReason.ERRORS);
            return;
        }
        // A few clients may have provoked the errors, so confirm them with a request of our own. It asks for the home
        // page, because a health check path often keeps working when the real pages fail.
        request(upstream, endpoint, HOME_PAGE, NO_SERVER_ERROR, answerTimeout(), result -> {
            if (result.kind() == CheckResult.Kind.FAILED && !endpoint.state().retired()) {
                eject(
                        context.snapshot().upstreams().getOrDefault(upstream.name(), upstream),
                        endpoint,
                        EjectionReason.ERRORS);
            }
        });
    }

    private static OutlierDetector.Sample sample(EndpointState state) {
        return new OutlierDetector.Sample(
                state.health().errors(), state.counters().responses());
    }

    private void eject(Upstream upstream, Endpoint endpoint, EjectionReason reason) {
        EndpointHealth health = endpoint.state().health();
        // Eject the endpoint only if enough others remain to take its traffic. Error responses do not trigger a
        // failover, so standby endpoints are not counted when we eject for errors.
        List<Endpoint> others = reason == EjectionReason.ERRORS ? upstream.admitted() : upstream.endpoints();
        List<EndpointHealth> all = others.stream()
                .filter(candidate -> candidate.weight() > 0)
                .map(candidate -> candidate.state().health())
                .toList();
        boolean allowed =
                OutlierDetector.mayEject(health, all, upstream.endpointPolicy().maxEjectedPercent());
        if (allowed && !health.isHeld() && health.ejection().eject(reason, loop.now())) {
            trials.eject(upstream, endpoint);
            if (endpoint.state().shouldLogFault(reason.description(), loop.now())) {
                log.warn(
                        "endpoint {} of {} {}; it gets no new clients until it works again",
                        endpoint.shown(),
                        upstream.name(),
                        reason.description());
            }
        }
    }

    /**
     * Tests whether an ejected endpoint has recovered, and if so puts it back into use. An endpoint that was
     * unreachable only has to accept a connection. Any other endpoint has to answer a test request.
     */
    private void tryAgain(Upstream upstream, Endpoint endpoint, EjectionState ejection) {
        if (current.get().isUdp(upstream.name())) {
            // A UDP endpoint cannot be probed, because no datagram is safe to send to every application. Put the
            // endpoint back into use and let the next client test it. If the endpoint fails again, it is ejected for
            // twice as long.
            ejection.trialPassed(loop.now());
            upstream.queue().wake(Integer.MAX_VALUE);
            return;
        }
        EjectionReason reason =
                ejection.ejection().map(current -> current.reason()).orElse(EjectionReason.UNREACHABLE);
        request(
                upstream,
                endpoint,
                reason.unreachable() ? CONNECT : check(upstream),
                reason == EjectionReason.ERRORS ? NO_SERVER_ERROR : ANY,
                // Use a long timeout for HTTP probes. Otherwise one slow page could keep a healthy endpoint ejected.
                // Waiting is harmless, because no client is involved.
                reason.unreachable() ? timeout(endpoint) : answerTimeout(),
                result -> {
                    if (result.kind() == CheckResult.Kind.PASSED) {
                        endpoint.state().health().prepareReturn(loop.now());
                        ejection.trialPassed(loop.now());
                        endpoint.state().connected(loop.now());
                        endpoint.state().health().stall().answered();
                        upstream.queue().wake(Integer.MAX_VALUE);
                    } else {
                        ejection.trialFailed(loop.now());
                        if (result.kind() == CheckResult.Kind.REFUSED && !reason.unreachable()) {
                            // A refused connection means that the application has exited. Record this to require a
                            // health check after the restart.
                            trials.failed(upstream, endpoint, Outcome.REFUSED, loop.now());
                        }
                    }
                });
    }

    /**
     * Returns the check to use for probes. Requests the application's health check path, or the home page if no path is
     * configured.
     */
    private static HealthCheckSpec check(Upstream upstream) {
        return upstream.commonCheck().filter(check -> check.path().isPresent()).orElse(HOME_PAGE);
    }

    private Duration timeout(Endpoint endpoint) {
        long usual = USUAL_TIMES * endpoint.state().responseTime().nanos(loop.now());
        return Duration.ofNanos(Math.min(MAX_TIMEOUT.toNanos(), Math.max(MIN_TIMEOUT.toNanos(), usual)));
    }

    private void request(
            Upstream upstream,
            Endpoint endpoint,
            HealthCheckSpec check,
            List<StatusRange> expected,
            Duration timeout,
            Consumer<CheckResult> result) {
        HealthCheckSpec once =
                new HealthCheckSpec(check.path(), check.host(), expected, check.interval(), timeout, 1, 1);
        new HealthRequest(
                        loop,
                        new CheckTarget(endpoint, once, upstream, current.get().filters(upstream.name())),
                        found -> {
                            loop.tick();
                            result.accept(found);
                        })
                .begin(loops);
    }
}
