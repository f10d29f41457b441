package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.peers.PauseDetector;
import io.scrimplb.app.platform.process.Worker;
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
 * Makes clients wait until the load balancer's routes are up to date. Stale routes could cause a needless 503 or lead
 * to a disabled application. Thread-safe.
 *
 * <p>At startup, clients wait in the kernel's listen backlog, unless {@link LateListening} keeps the ports closed.
 *
 * <p>A suspended process can also miss updates. The routes therefore expire unless this class renews them regularly.
 * After a suspension, requests wait until the process has caught up.
 */
public final class ClientGate implements AutoCloseable {
    /**
     * Maximum time that clients have to wait for up-to-date routes. After that, they are served with the routes known
     * so far. Time during which the whole process is suspended does not count.
     */
    static final Duration MAX_WAIT = Duration.ofSeconds(10);

    private static final Duration POLL = Duration.ofMillis(10);
    private static final Duration RENEWAL = Duration.ofSeconds(1);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(PauseDetector.PAUSE_MILLIS);
    private static final long FOREVER_NANOS = Long.MAX_VALUE / 2;

    private final Runnable accept;
    private final LongConsumer expireRoutesAt;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
    private volatile boolean routesKnown;
    private volatile boolean inForce;
    private volatile boolean suspended;
    private volatile BooleanSupplier shared = () -> false;
    private volatile BooleanSupplier prepared = () -> true;

    /** Guarded by this. */
    private long renewedUntilNanos;

    // Once the worker has started, these fields are accessed only on its thread.
    private boolean waiting = true;
    private long waitingSince;
    private long steppedAt;
    private boolean expires;
    private @Nullable CompletableFuture<?> applied;

    /**
     * To save a thread, polling is suspended while this load balancer has no peers. Running this task resumes polling.
     * Null while polling is active.
     */
    private @Nullable Runnable resumePolling;

    /**
     * @param accept tells the proxy to accept connections
     * @param expireRoutesAt sets when the proxy's routes become stale and requests must wait
     * @param nanoTime a monotonic clock such as {@link System#nanoTime}
     */
    ClientGate(Runnable accept, LongConsumer expireRoutesAt, Worker worker, LongSupplier nanoTime) {
        this.accept = accept;
        this.expireRoutesAt = expireRoutesAt;
        this.worker = worker;
        this.nanoTime = nanoTime;
        this.renewedUntilNanos = nanoTime.getAsLong() + FOREVER_NANOS;
    }

    /**
     * Begins the startup period in which clients wait for the routes to become known. Call this after telling the proxy
     * not to accept connections, and before opening the ports.
     */
    void shut() {
        waitingSince = nanoTime.getAsLong();
        worker.after(Duration.ofNanos(Readiness.SETTLE_NANOS), this::markRoutesKnown);
    }

    /**
     * Records that enough routes are known to serve clients, so that startup need not wait for more backends to
     * announce their applications.
     */
    void markRoutesKnown() {
        routesKnown = true;
    }

    /**
     * Makes the wait at startup also last until a condition holds, within the same time limit.
     *
     * @param condition must not block
     */
    void alsoAwait(BooleanSupplier condition) {
        prepared = condition;
    }

    /**
     * Starts polling until the state shared by the load balancers has arrived, and then applies it to the proxy.
     * Clients are kept waiting until that is done. The callbacks must not block.
     *
     * @param shared tests whether there are other load balancers to share state with
     * @param arrived tests whether the state has been received
     * @param apply applies the state asynchronously. It is called again if it fails, or if this process was suspended
     *     and may have missed changes
     */
    void follow(BooleanSupplier shared, BooleanSupplier arrived, Supplier<CompletableFuture<?>> apply) {
        this.shared = shared;
        steppedAt = nanoTime.getAsLong();
        worker.execute(() -> run(arrived, apply));
    }

    /** Resumes polling if another load balancer has appeared. */
    void viewChanged() {
        if (shared.getAsBoolean()) {
            worker.execute(() -> {
                if (resumePolling != null) {
                    resumePolling.run();
                }
            });
        }
    }

    private void run(BooleanSupplier arrived, Supplier<CompletableFuture<?>> apply) {
        Runnable next = () -> run(arrived, apply);
        try {
            step(arrived, apply);
        } finally {
            resumePolling = waiting || expires || !inForce ? null : next;
            if (resumePolling == null) {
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
        if (waiting && (isUpToDate() || now - waitingSince >= MAX_WAIT.toNanos())) {
            waiting = false;
            accept.run();
            opened.complete(true);
        }
        if (!waiting) {
            expires = shared.getAsBoolean();
            renewUntil(now + (expires ? PAUSE_NANOS : FOREVER_NANOS));
        }
    }

    private synchronized void renewUntil(long nanos) {
        renewedUntilNanos = nanos;
        if (!suspended) {
            expireRoutesAt.accept(nanos);
        }
    }

    /** Sets whether requests wait without a time limit of this gate, because the routes cannot be updated. */
    synchronized void setSuspended(boolean next) {
        if (suspended != next) {
            suspended = next;
            // The clocks of the event loops lag a little.
            expireRoutesAt.accept(next ? nanoTime.getAsLong() - PAUSE_NANOS : renewedUntilNanos);
        }
    }

    private boolean isUpToDate() {
        return routesKnown && inForce && (opened.isDone() || prepared.getAsBoolean());
    }

    /** Returns a future that completes when the wait at startup has ended. */
    CompletableFuture<?> opened() {
        return opened;
    }

    List<String> notReady() {
        if (suspended) {
            return List.of("the routes cannot be updated");
        }
        return inForce ? List.of() : List.of("the settings shared between the load balancers are not in effect yet");
    }

    @Override
    public void close() {
        worker.close();
    }
}
