package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.process.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets clients wait after a start or a pause, until the load balancer has routes and the state that it shares with the others. Otherwise
 * they would get 503, or reach an application that an operator has closed meanwhile. Thread-safe.
 *
 * <p>After a start they wait in the backlog. After a pause, the event loops may run before anything has noticed it. So the routes expire
 * unless this class renews them, and requests wait while they are expired.
 */
public final class ClientGate implements AutoCloseable {
    /** Clients are served after this time in any case. Further pauses do not count, and do not begin it anew. */
    public static final Duration LONGEST = Duration.ofSeconds(10);

    private static final Duration POLL = Duration.ofMillis(10);
    private static final Duration RENEWAL = Duration.ofSeconds(1);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(PauseDetector.PAUSE_MILLIS);
    private static final long FOR_EVER_NANOS = Long.MAX_VALUE / 2;

    private final Runnable accept;
    private final LongConsumer expireRoutesAt;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private volatile boolean routesKnown;
    private volatile boolean inForce;
    private volatile BooleanSupplier shared = () -> false;

    // Only for the worker, once it runs.
    private boolean waiting = true;
    private long waitingSince;
    private long steppedAt;
    private boolean expires;
    private @Nullable CompletableFuture<?> applied;

    /** The next step, while none is planned. A single load balancer thus has no thread for the gate. */
    private @Nullable Runnable resting;

    /**
     * @param accept lets the proxy accept connections
     * @param expireRoutesAt sets the time from which the proxy lets requests wait
     * @param nanoTime as {@link System#nanoTime}
     */
    ClientGate(Runnable accept, LongConsumer expireRoutesAt, Worker worker, LongSupplier nanoTime) {
        this.accept = accept;
        this.expireRoutesAt = expireRoutesAt;
        this.worker = worker;
        this.nanoTime = nanoTime;
    }

    /** The wait after the start begins. Call it when the proxy has paused accepting, before the ports open. */
    void shut() {
        waitingSince = nanoTime.getAsLong();
        worker.after(Duration.ofNanos(Readiness.SETTLE_NANOS), this::routesKnown);
    }

    /** There is no reason to wait for the first answers of backends any more. */
    void routesKnown() {
        routesKnown = true;
    }

    /**
     * Begins to follow the shared state. None of the functions may block.
     *
     * @param shared whether there are other load balancers, whose changes this one can miss
     * @param arrived whether this one has their state
     * @param apply called each time it has caught up, and again if that fails; completed when the proxy uses the state
     */
    void follow(BooleanSupplier shared, BooleanSupplier arrived, Supplier<CompletableFuture<?>> apply) {
        this.shared = shared;
        steppedAt = nanoTime.getAsLong();
        worker.execute(() -> run(arrived, apply));
    }

    /** Another load balancer may have come. */
    void viewChanged() {
        if (shared.getAsBoolean()) {
            worker.execute(() -> {
                if (resting != null) {
                    resting.run();
                }
            });
        }
    }

    private void run(BooleanSupplier arrived, Supplier<CompletableFuture<?>> apply) {
        Runnable next = () -> run(arrived, apply);
        try {
            step(arrived, apply);
        } finally {
            resting = waiting || expires || !inForce ? null : next;
            if (resting == null) {
                worker.after(waiting ? POLL : RENEWAL, next);
            }
        }
    }

    private void step(BooleanSupplier arrived, Supplier<CompletableFuture<?>> apply) {
        long now = nanoTime.getAsLong();
        if ((expires || waiting) && now - steppedAt >= PAUSE_NANOS) {
            waitingSince = waiting ? waitingSince + (now - steppedAt) : now;
            waiting = true;
            applied = null;
        }
        steppedAt = now;
        if (arrived.getAsBoolean() && (applied == null || applied.isCompletedExceptionally())) {
            applied = apply.get();
        }
        inForce = applied != null && applied.isDone() && !applied.isCompletedExceptionally();
        if (waiting && ((routesKnown && inForce) || now - waitingSince >= LONGEST.toNanos())) {
            waiting = false;
            accept.run();
        }
        if (!waiting) {
            expires = shared.getAsBoolean();
            expireRoutesAt.accept(now + (expires ? PAUSE_NANOS : FOR_EVER_NANOS));
        }
    }

    List<String> notReady() {
        return inForce ? List.of() : List.of("the shared state is not in effect yet");
    }

    @Override
    public void close() {
        worker.close();
    }
}
