package io.scrimplb.app.hosting.deploy;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.io.Backoff;
import io.scrimplb.membership.HoldMode;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a {@link Service} when its applications are idle, and starts it again when requests are waiting.
 *
 * <p>Stopping takes two steps, so that no request is cut off. First, the load balancers are asked to queue new requests
 * instead of forwarding them. The service is stopped only after each has confirmed that its earlier requests have
 * finished.
 *
 * <p>Times are {@link System#nanoTime()} values. Not thread-safe.
 */
final class Sleeper {
    /**
     * How long the service has to start and become healthy. This is shorter than the timeout for queued requests, so
     * that clients learn of the failed start instead of just timing out.
     */
    static final Duration START_LIMIT = Duration.ofSeconds(50);

    /**
     * Someone else may start a sleeping service, for example with {@code systemctl}. Requests then wait at most ten
     * seconds for its health check to pass.
     */
    private static final Duration WARM_LIMIT = Duration.ofSeconds(10);

    /**
     * How long to wait for all load balancers to pause an idle service's traffic. On timeout, the service is left
     * running.
     */
    private static final Duration FALLING_ASLEEP_LIMIT = Duration.ofSeconds(5);

    /**
     * The minimum idle time while a load balancer outside the cluster may be sending requests that nobody counts. This
     * covers a replacement and the default drain timeout.
     */
    private static final Duration UNCOUNTED_IDLE = Duration.ofMinutes(2);

    /** Polling interval for detecting that the service was started or stopped externally. */
    private static final Duration LOOK_PAUSE = Duration.ofSeconds(30);

    /**
     * A shorter polling interval for detecting a crash quickly. It applies right after the service has started, and
     * while requests are queued.
     */
    private static final Duration SHORT_LOOK_PAUSE = Duration.ofSeconds(1);

    /** Retry delay after a failed start or stop. */
    private static final Backoff RETRY = Backoff.ofMillis(5_000, 300_000);

    private static final Logger log = LoggerFactory.getLogger(Sleeper.class);

    private enum State {
        UNKNOWN,
        AWAKE,
        FALLING_ASLEEP,
        STOPPING,
        ASLEEP,
        STARTING,
        WARMING
    }

    private final ApplicationHost host;
    private final Service service;
    private Map<String, List<Application>> applications = Map.of();
    private State state = State.UNKNOWN;
    private long sinceNanos;
    private long usedNanos;

    /**
     * The last activity counter that each load balancer reported for each application. A changed counter shows that the
     * application was used, even if no request is running now.
     */
    private final Map<String, Long> activity = new HashMap<>();

    private CompletableFuture<?> operation = new CompletableFuture<>();
    private @Nullable CompletableFuture<Boolean> look;
    private long lookedNanos;
    private boolean lookDue = true;
    private HealthWait health;

    /** The time at which this process started the service. Null if something else started the service. */
    private @Nullable Long startedNanos;

    private boolean wanted;
    private int failures;
    private long retryNanos;
    private Optional<String> startFailure = Optional.empty();
    private Optional<String> stopFailure = Optional.empty();

    Sleeper(ApplicationHost host, Service service, long nowNanos) {
        this.host = host;
        this.service = service;
        this.health = new HealthWait(host, false);
        this.retryNanos = nowNanos;
    }

    /** Sets the applications that the service runs. The map holds the endpoints for each application name. */
    void follow(Map<String, List<Application>> next) {
        // If the endpoints have changed, a container may have started or exited. Schedule a check of whether the
        // service is running.
        lookDue |= !next.equals(applications);
        applications = next;
    }

    Set<String> applications() {
        return applications.keySet();
    }

    Service service() {
        return service;
    }

    /** Makes the next {@code step} start the service, skipping any retry delay. May be called in any state. */
    void wake(long nowNanos) {
        wanted = true;
        retryNanos = nowNanos;
        startFailure = Optional.empty();
    }

    boolean isAwake() {
        return (state == State.AWAKE || state == State.FALLING_ASLEEP) && !wanted;
    }

    /** Returns whether the service is waiting to pass its health checks. */
    boolean isWarming() {
        return state == State.WARMING;
    }

    /**
     * Returns whether the service is being started, stopped or checked, in which case {@code step} should be called
     * again soon.
     */
    boolean isBusy() {
        return look != null || wanted || (state != State.AWAKE && state != State.ASLEEP);
    }

    HoldMode mode(long nowNanos) {
        return switch (state) {
            case AWAKE -> HoldMode.WATCH;
            case FALLING_ASLEEP -> HoldMode.PAUSE;
            case ASLEEP -> mayRetry(nowNanos) || startFailure.isEmpty() ? HoldMode.SLEEP : HoldMode.START_FAILED;
            case UNKNOWN, STOPPING, STARTING, WARMING -> HoldMode.SLEEP;
        };
    }

    /** Returns why the last start failed, if it did. */
    Optional<String> startFailure() {
        return startFailure;
    }

    /** Returns the service's last failure to start or stop, as a problem reported for the given application. */
    Optional<Problem> problem(String application) {
        return startFailure
                .map(error -> HostingProblem.WAKE_FAILED.about(application, arg("error", error)))
                .or(() ->
                        stopFailure.map(error -> HostingProblem.SLEEP_FAILED.about(application, arg("error", error))));
    }

    void step(long nowNanos) {
        boolean waiting =
                applications().stream().anyMatch(name -> host.usage(name).waiting() > 0);
        if (state == State.STOPPING || state == State.STARTING) {
            awaitOperation(nowNanos);
        } else if (wanted || (state == State.ASLEEP && waiting && (startFailure.isEmpty() || mayRetry(nowNanos)))) {
            wanted = false;
            startedNanos = nowNanos;
            operation = service.start();
            enter(State.STARTING, nowNanos);
        } else {
            isRunning(waiting || state == State.WARMING, nowNanos).ifPresent(running -> found(running, nowNanos));
            if (state == State.WARMING) {
                warm(nowNanos);
            } else if (state == State.AWAKE && !hasAddresses()) {
                startedNanos = null;
                enter(State.WARMING, nowNanos);
            } else if (state == State.AWAKE || state == State.FALLING_ASLEEP) {
                watch(waiting, nowNanos);
            }
        }
    }

    /**
     * Polls in the background whether the service is running. Returns empty until a new result is available. If the
     * very first check fails, we assume "running" to avoid holding up requests.
     */
    private Optional<Boolean> isRunning(boolean soon, long nowNanos) {
        CompletableFuture<Boolean> asked = look;
        if (asked != null && asked.isDone()) {
            look = null;
            return asked.isCompletedExceptionally()
                    ? Optional.of(true).filter(unused -> state == State.UNKNOWN)
                    : Optional.of(asked.join());
        }
        if (asked == null && (lookDue || nowNanos - lookedNanos >= (soon ? SHORT_LOOK_PAUSE : LOOK_PAUSE).toNanos())) {
            lookDue = false;
            lookedNanos = nowNanos;
            look = service.isRunning();
        }
        return Optional.empty();
    }

    private void found(boolean running, long nowNanos) {
        if (running && (state == State.UNKNOWN || state == State.ASLEEP)) {
            startedNanos = null;
            enter(State.WARMING, nowNanos);
        } else if (!running && state == State.WARMING && startedNanos != null) {
            failToStart("it exited right after starting; check its log", nowNanos);
        } else if (!running && state != State.ASLEEP) {
            log.info("{} is not running; the next request starts it", names());
            enter(State.ASLEEP, nowNanos);
        }
    }

    private void awaitOperation(long nowNanos) {
        // Another thread completes the operation, so all branches must use the same observation.
        boolean done = operation.isDone();
        Optional<String> failure = done ? failure(operation) : Optional.empty();
        if (state == State.STARTING && failure.isPresent()) {
            failToStart(failure.get(), nowNanos);
        } else if (state == State.STARTING && done) {
            enter(State.WARMING, nowNanos);
        } else if (state == State.STARTING && isStartOverdue(nowNanos)) {
            failToStart("it took more than " + START_LIMIT.toSeconds() + " s to start", nowNanos);
        } else if (failure.isPresent()) {
            stopFailure = failure;
            retryNanos = nowNanos + RETRY.after(++failures).toNanos();
            startedNanos = null;
            enter(State.WARMING, nowNanos);
        } else if (done) {
            log.info("{} sleeps", names());
            stopFailure = Optional.empty();
            failures = 0;
            enter(State.ASLEEP, nowNanos);
        }
    }

    private void warm(long nowNanos) {
        Long started = startedNanos;
        boolean passed = health.hasPassed(
                        applications.values().stream().flatMap(List::stream).toList(), nowNanos)
                && hasAddresses();
        if (passed || (started == null && hasAddresses() && nowNanos - sinceNanos >= WARM_LIMIT.toNanos())) {
            if (started != null) {
                log.info("{} woke up in {} ms", names(), TimeUnit.NANOSECONDS.toMillis(nowNanos - started));
            }
            failures = startFailure.isPresent() ? 0 : failures;
            startFailure = Optional.empty();
            enter(State.AWAKE, nowNanos);
        } else if (isStartOverdue(nowNanos) && health.awaitsContainer()) {
            startFailure = Optional.empty();
            enter(State.AWAKE, nowNanos);
        } else if (isStartOverdue(nowNanos)) {
            failToStart(
                    "it is not healthy after " + START_LIMIT.toSeconds() + " s (" + health.reason() + ")", nowNanos);
        }
    }

    private void watch(boolean waiting, long nowNanos) {
        boolean used = isUsed() || waiting;
        boolean known =
                applications().stream().allMatch(name -> host.usage(name).isComplete());
        if (used) {
            usedNanos = nowNanos;
        }
        if (state == State.AWAKE) {
            if (known && nowNanos - usedNanos >= idleLimit().toNanos() && mayRetry(nowNanos)) {
                enter(State.FALLING_ASLEEP, nowNanos);
            }
        } else if (used || (!known && nowNanos - sinceNanos >= FALLING_ASLEEP_LIMIT.toNanos())) {
            enter(State.AWAKE, nowNanos);
        } else if (known) {
            operation = service.stop();
            enter(State.STOPPING, nowNanos);
        }
    }

    /** Returns whether any request or stream may have been active at any time since the last call. */
    private boolean isUsed() {
        boolean used = false;
        Set<String> answered = new HashSet<>();
        boolean complete = true;
        for (String name : applications()) {
            FleetUsage usage = host.usage(name);
            used |= usage.requests(any -> true) + usage.streams(any -> true) > 0;
            complete &= usage.isComplete();
            for (FleetUsage.Answer answer : usage.answers()) {
                String key = answer.id() + ' ' + name;
                answered.add(key);
                used |= answer.usage().activity()
                        != Objects.requireNonNullElse(
                                activity.put(key, answer.usage().activity()), 0L);
            }
        }
        if (complete) {
            // A load balancer that is being replaced continues to serve after it has left the cluster.
            used |= activity.keySet().retainAll(answered);
        }
        return used;
    }

    private Duration idleLimit() {
        Duration configured = applications.values().stream()
                .flatMap(endpoints -> Overlay.sleepOf(endpoints).stream())
                .map(SleepConfig::after)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        boolean allCounted = applications().stream()
                .allMatch(name -> host.usage(name).unreachable().isEmpty());
        return allCounted || configured.compareTo(UNCOUNTED_IDLE) > 0 ? configured : UNCOUNTED_IDLE;
    }

    private boolean isStartOverdue(long nowNanos) {
        return nowNanos - Objects.requireNonNullElse(startedNanos, sinceNanos) >= START_LIMIT.toNanos();
    }

    /**
     * Returns whether every application has an endpoint with an address. A stopped container has none.
     */
    private boolean hasAddresses() {
        return applications.values().stream()
                .allMatch(endpoints -> endpoints.stream().anyMatch(this::hasAddress));
    }

    private boolean hasAddress(Application endpoint) {
        return endpoint.namesContainer()
                ? host.resolved(endpoint).filter(Application::hasPort).isPresent()
                : Overlay.hasAddress(endpoint);
    }

    private boolean mayRetry(long nowNanos) {
        return nowNanos - retryNanos >= 0;
    }

    private void failToStart(String why, long nowNanos) {
        startFailure = Optional.of(why);
        retryNanos = nowNanos + RETRY.after(++failures).toNanos();
        enter(State.ASLEEP, nowNanos);
    }

    private void enter(State next, long nowNanos) {
        state = next;
        sinceNanos = nowNanos;
        usedNanos = nowNanos;
        // Discard any pending poll, because its result would predate this state change.
        look = null;
        lookedNanos = nowNanos;
        health = new HealthWait(host, false);
    }

    private String names() {
        return String.join(", ", new TreeSet<>(applications()));
    }

    private static Optional<String> failure(CompletableFuture<?> result) {
        try {
            result.getNow(null);
            return Optional.empty();
        } catch (CompletionException e) {
            return Optional.of(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
    }
}
