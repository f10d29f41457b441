package io.scrimplb.app.runtime;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Whether a load balancer is ready for clients. Thread-safe. */
final class Readiness {
    /** Once in a cluster, a load balancer is not ready until all backends have answered, or this time has passed. */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The same while it has no endpoint at all: clients would only get errors. Less than a replacement may take. */
    static final long SETTLE_WITHOUT_ENDPOINTS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final BooleanSupplier inNoCluster;
    private final BooleanSupplier answered;
    private final BooleanSupplier hasEndpoints;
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
     * @param hasEndpoints whether it can serve any application
     * @param certificates reasons why clients do not get the right certificates yet
     * @param obstacles other reasons why it cannot serve clients
     * @param nanoTime as {@link System#nanoTime}
     */
    Readiness(
            BooleanSupplier inNoCluster,
            BooleanSupplier answered,
            BooleanSupplier hasEndpoints,
            Supplier<List<String>> certificates,
            Supplier<List<String>> obstacles,
            LongSupplier nanoTime) {
        this.inNoCluster = inNoCluster;
        this.answered = answered;
        this.hasEndpoints = hasEndpoints;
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
        long limit = hasEndpoints.getAsBoolean() ? SETTLE_NANOS : SETTLE_WITHOUT_ENDPOINTS_NANOS;
        return nanoTime.getAsLong() - askingSinceNanos > limit;
    }
}
