package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.MembershipEvents;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Determines whether a load balancer is ready for clients. Thread-safe. */
public final class Readiness implements MembershipEvents, Feature {
    /**
     * At startup, the load balancer is not ready until all backends have announced their applications. Once it can
     * serve one application, it waits at most this long for the remaining backends.
     */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * How long to delay readiness if no backend has announced an application. The delay is long because a load balancer
     * without routes can only return errors.
     */
    static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(60);

    /**
     * A load balancer that cannot find its cluster stops waiting after five minutes. Some networks route traffic only
     * to ready load balancers, so backends cannot join until we report ready.
     */
    static final long ISOLATION_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * With {@code --replace}, we wait only ten seconds for the cluster and the first backend. The normal wait of a
     * minute or more exceeds the handover timeout.
     */
    static final long SETTLE_WHILE_REPLACING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Logger log = LoggerFactory.getLogger(Readiness.class);

    private final BooleanSupplier inNoCluster;
    private final Supplier<Optional<ClusterProblem>> isolation;
    private final BooleanSupplier answered;
    private final BooleanSupplier serves;
    private final Supplier<List<String>> certificates;
    private final Supplier<List<String>> obstacles;
    private final LongSupplier nanoTime;
    private final IsolationProblem problem = new IsolationProblem(this::whyIsolated, Clock.systemUTC());
    private volatile long startedNanos;
    private volatile long waitingSinceNanos;
    private volatile long servingSinceNanos;
    private volatile boolean replacing;
    private volatile boolean joined;
    private volatile boolean hasSeenPeer;
    private volatile boolean started;
    private volatile boolean settled;
    private volatile boolean certified;
    private volatile boolean draining;

    /**
     * @param inNoCluster whether the load balancer needs a cluster but has not joined one yet
     * @param isolation a possible reason why the load balancer has found no other member and no application; empty once
     *     it has found either
     * @param answered whether all backends have announced their applications
     * @param serves whether any application has a route and an endpoint
     * @param certificates reasons why the certificates are not ready
     * @param obstacles other reasons why clients cannot be served
     * @param nanoTime a monotonic clock such as {@link System#nanoTime}
     */
    Readiness(
            BooleanSupplier inNoCluster,
            Supplier<Optional<ClusterProblem>> isolation,
            BooleanSupplier answered,
            BooleanSupplier serves,
            Supplier<List<String>> certificates,
            Supplier<List<String>> obstacles,
            LongSupplier nanoTime) {
        this.inNoCluster = inNoCluster;
        this.isolation = isolation;
        this.answered = answered;
        this.serves = serves;
        this.certificates = certificates;
        this.obstacles = obstacles;
        this.nanoTime = nanoTime;
    }

    /** Records that this process is taking over from another process. */
    void markReplacing() {
        replacing = true;
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addProblems(() -> problem.check().stream().toList());
    }

    /** Called after all other features have started. */
    @Override
    public void start() {
        restartAnnouncementWait();
        startedNanos = nanoTime.getAsLong();
        started = true;
        // A failure to find the cluster is reported as a problem only once it has lasted for a while. Call check() now
        // just to start that timer.
        problem.check();
        isolation
                .get()
                .ifPresent(why ->
                        log.info("not ready for clients yet: no backend has announced an application, and {}", why));
    }

    /**
     * Restarts the wait for backends' announcements on first contact with another member. That contact may come long
     * after startup, and no announcement can arrive earlier.
     */
    @Override
    public void viewChanged(ClusterView view) {
        boolean hasAnother = view.members().size() > 1;
        boolean firstOther = hasAnother && !hasSeenPeer;
        if (!joined || (firstOther && !replacing)) {
            restartAnnouncementWait();
        } else if (firstOther) {
            // We have just found other cluster members, which need time to announce their applications. Allow only a
            // few seconds, because the process that we are replacing will not wait long.
            servingSinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        hasSeenPeer = hasSeenPeer || hasAnother;
    }

    private void restartAnnouncementWait() {
        long now = nanoTime.getAsLong();
        waitingSinceNanos = now;
        servingSinceNanos = now;
    }

    /** Reports the load balancer as draining, so that it gets no new clients. */
    @Override
    public void leave() {
        draining = true;
    }

    @Override
    public void close() {
        leave();
    }

    /**
     * If this load balancer has found neither other members nor applications, returns the likely reason. This can
     * happen even while it reports ready. Always returns empty during startup and shutdown.
     */
    Optional<ClusterProblem> whyIsolated() {
        return started && !draining ? isolation.get() : Optional.empty();
    }

    /** Returns the reasons why the load balancer is not ready, or an empty list if it is ready. */
    public List<String> notReady() {
        if (draining) {
            return List.of("draining");
        }
        if (!started) {
            return List.of("starting");
        }
        if (inNoCluster.getAsBoolean()) {
            // Restart the timeout for backends to announce their applications. They cannot reach us until we have
            // joined the cluster.
            restartAnnouncementWait();
            return List.of("not in a cluster yet");
        }
        // Check for isolation first. An isolated load balancer knows no backends, so the later test "all backends have
        // answered" would pass trivially.
        boolean waits = !settled && nanoTime.getAsLong() - startedNanos <= limit(ISOLATION_NANOS);
        Optional<ClusterProblem> isolated = waits ? isolation.get() : Optional.empty();
        if (isolated.isPresent()) {
            return List.of("no backend has announced an application, and " + isolated.get());
        }
        // Wait for announcements only at startup. A backend that joins later must not make the load balancer unready.
        settled = settled || answered.getAsBoolean() || hasWaitedLongEnough();
        if (!settled) {
            return List.of("waiting for the backends to announce their applications");
        }
        if (!certified) {
            List<String> missing = certificates.get();
            if (!missing.isEmpty()) {
                return missing;
            }
            // Wait for certificates only once. During later certificate changes the load balancer stays ready, because
            // it serves the old certificate until the new one is in use.
            certified = true;
        }
        return obstacles.get();
    }

    private boolean hasWaitedLongEnough() {
        long now = nanoTime.getAsLong();
        if (serves.getAsBoolean()) {
            return now - servingSinceNanos > SETTLE_NANOS;
        }
        // SETTLE_NANOS is measured from the moment the first application can be served. Until then, keep moving the
        // start time forward.
        servingSinceNanos = now;
        return now - waitingSinceNanos > limit(SETTLE_WITHOUT_ROUTES_NANOS);
    }

    private long limit(long usualNanos) {
        return replacing ? SETTLE_WHILE_REPLACING_NANOS : usualNanos;
    }
}
