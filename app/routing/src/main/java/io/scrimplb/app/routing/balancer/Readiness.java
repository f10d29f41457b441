package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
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
     * How long to stay unready once the first application can be served, to give the remaining backends time to
     * announce theirs.
     */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * Maximum time to stay unready while waiting for the first backend to announce an application. The limit is long
     * because a load balancer without routes can only return errors.
     */
    static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(60);

    /**
     * Maximum time that an isolated load balancer stays unready while it looks for its cluster.
     *
     * <p>The limit prevents a deadlock when backends join through an address that forwards only to ready load
     * balancers. The load balancer would wait for backends that cannot reach it until it is ready.
     */
    static final long ISOLATION_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * Maximum time to wait for the cluster or for the first backend while this process is replacing another. The usual
     * limits of one minute or more would make {@code --replace} time out.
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
    private volatile long askingSinceNanos;
    private volatile long servingSinceNanos;
    private volatile boolean replacing;
    private volatile boolean joined;
    private volatile boolean metAnother;
    private volatile boolean started;
    private volatile boolean settled;
    private volatile boolean certified;
    private volatile boolean draining;

    /**
     * @param inNoCluster whether the load balancer depends on a cluster for its routes but has not joined yet
     * @param isolation why the load balancer may have missed its cluster; empty if it has found another member or has
     *     something to route
     * @param answered whether all backends have announced their applications
     * @param serves whether any application has a route and an endpoint
     * @param certificates reasons why the correct certificates cannot be served yet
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
    void replacesAnother() {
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
        beginToAsk();
        startedNanos = nanoTime.getAsLong();
        started = true;
        // Start the grace period after which isolation is reported as a problem. It begins with the first check(),
        // which might otherwise not run until a user requests the status.
        problem.check();
        isolation
                .get()
                .ifPresent(why ->
                        log.info("not ready for clients yet: no backend has announced an application, and {}", why));
    }

    /** Restarts the wait for announcements when the first other member is found, which may be long after startup. */
    @Override
    public void viewChanged(ClusterView view) {
        boolean hasAnother = view.members().size() > 1;
        boolean firstOther = hasAnother && !metAnother;
        if (!joined || (firstOther && !replacing)) {
            beginToAsk();
        } else if (firstOther) {
            // This process is replacing another, which will not wait long for it to become ready. Give the new members
            // a few seconds to announce their applications, but do not restart the longer timer (askingSinceNanos).
            servingSinceNanos = nanoTime.getAsLong();
        }
        joined = true;
        metAnother = metAnother || hasAnother;
    }

    private void beginToAsk() {
        long now = nanoTime.getAsLong();
        askingSinceNanos = now;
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
     * Returns why this load balancer has not found its cluster, if it is alone and knows no announced application. This
     * can be the case even after it has become ready. Returns empty otherwise, and also during startup and shutdown.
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
            // The time allowed for backends to announce their applications must not run before the join, so keep
            // resetting it. The reset in viewChanged() is not enough, because a readiness check may come between the
            // join and the first view.
            beginToAsk();
            return List.of("not in a cluster yet");
        }
        // Check for isolation before checking whether all backends have answered. An isolated load balancer knows no
        // backends, so it would trivially pass that check.
        boolean waits = !settled && nanoTime.getAsLong() - startedNanos <= limit(ISOLATION_NANOS);
        Optional<ClusterProblem> isolated = waits ? isolation.get() : Optional.empty();
        if (isolated.isPresent()) {
            return List.of("no backend has announced an application, and " + isolated.get());
        }
        // Once true, 'settled' stays true, so that a backend that joins later does not make the load balancer unready.
        settled = settled || answered.getAsBoolean() || hasAskedLongEnough();
        if (!settled) {
            return List.of("backends are still being asked for their applications");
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

    private boolean hasAskedLongEnough() {
        long now = nanoTime.getAsLong();
        if (serves.getAsBoolean()) {
            return now - servingSinceNanos > SETTLE_NANOS;
        }
        // No application can be served yet, so keep resetting this timer. It measures the short wait for further
        // backends, which should start only when the first application can be served.
        servingSinceNanos = now;
        return now - askingSinceNanos > limit(SETTLE_WITHOUT_ROUTES_NANOS);
    }

    private long limit(long usualNanos) {
        return replacing ? SETTLE_WHILE_REPLACING_NANOS : usualNanos;
    }
}
