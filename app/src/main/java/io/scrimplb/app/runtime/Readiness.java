package io.scrimplb.app.runtime;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Whether a load balancer is ready for clients. Thread-safe. */
final class Readiness {
    /** After its start or a later join, a load balancer waits at most this long for the answers of all backends. */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The same while it serves nothing: clients would only get errors. Shorter than {@code --replace} waits for it. */
    static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final BooleanSupplier inNoCluster;
    private final BooleanSupplier answered;
    private final BooleanSupplier serves;
    private final Supplier<List<String>> certificates;
    private final Supplier<List<String>> obstacles;
    private final LongSupplier nanoTime;
    private volatile long askingSinceNanos;
    private volatile boolean started;
    private volatile boolean settled;
    private volatile boolean certified;
    private volatile boolean draining;

    /**
     * @param inNoCluster whether it needs a cluster to have anything to route, and is in none
     * @param answered whether all backends have announced their applications
     * @param serves whether any application has a route and an endpoint
     * @param certificates reasons why clients do not get the right certificates yet
     * @param obstacles other reasons why it cannot serve clients
     * @param nanoTime as {@link System#nanoTime}
     */
    Readiness(
            BooleanSupplier inNoCluster,
            BooleanSupplier answered,
            BooleanSupplier serves,
            Supplier<List<String>> certificates,
            Supplier<List<String>> obstacles,
            LongSupplier nanoTime) {
        this.inNoCluster = inNoCluster;
        this.answered = answered;
        this.serves = serves;
        this.certificates = certificates;
        this.obstacles = obstacles;
        this.nanoTime = nanoTime;
    }

    /** The start is complete. */
    void started() {
        askingSinceNanos = nanoTime.getAsLong();
        started = true;
    }

    /** It has found its cluster, perhaps long after the start. Only from now on can backends answer. */
    void joined() {
        askingSinceNanos = nanoTime.getAsLong();
    }

    /** No new clients are accepted from now on. */
    void draining() {
        draining = true;
    }

    boolean isDraining() {
        return draining;
    }

    /** The reasons why it is not ready; empty if it is. */
    List<String> notReady() {
        if (draining) {
            return List.of("draining");
        }
        if (!started) {
            return List.of("starting");
        }
        if (inNoCluster.getAsBoolean()) {
            // The next call may come after the join, but before joined().
            askingSinceNanos = nanoTime.getAsLong();
            return List.of("in no cluster yet");
        }
        // Stays true: a backend that joins later does not make the load balancer unready.
        settled = settled || answered.getAsBoolean() || hasAskedLongEnough();
        if (!settled) {
            return List.of("backends are still being asked for their applications");
        }
        if (!certified) {
            List<String> missing = certificates.get();
            if (!missing.isEmpty()) {
                return missing;
            }
            // Stays true: the old certificates are served until a renewed one is in use.
            certified = true;
        }
        return obstacles.get();
    }

    private boolean hasAskedLongEnough() {
        long limit = serves.getAsBoolean() ? SETTLE_NANOS : SETTLE_WITHOUT_ROUTES_NANOS;
        return nanoTime.getAsLong() - askingSinceNanos > limit;
    }
}
