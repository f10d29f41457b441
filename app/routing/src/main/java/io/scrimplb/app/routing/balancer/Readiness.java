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
     * Once the first application is available, readiness is delayed by up to this time so that other backends can
     * announce theirs.
     */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * How long to delay readiness if no backend has announced an application. The delay is long because a load balancer
     * without routes can only return errors.
     */
    static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(60);

    /**
     * How long a load balancer reports "not ready" while it cannot find its cluster.
     *
     * <p>The limit prevents a deadlock. In some networks, backends can reach a load balancer only after it reports
     * "ready".
     */
    static final long ISOLATION_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * The startup timeout for finding the cluster and the first backend when {@code --replace} is used. The normal
     * timeouts are a minute or more, which is longer than {@code --replace} waits.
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
     * @param inNoCluster whether the load balancer needs a cluster but has not joined one yet
     * @param isolation why the cluster may be unreachable; empty once any member or application is known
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
        // Isolation is reported only after a grace period, which begins with the first check(). Start the period now.
        problem.check();
        isolation
                .get()
                .ifPresent(why ->
                        log.info("not ready for clients yet: no backend has announced an application, and {}", why));
    }

    /**
     * Restarts the announcement timeout when this load balancer first meets another member. The first contact may
     * happen long after startup.
     */
    @Override
    public void viewChanged(ClusterView view) {
        boolean hasAnother = view.members().size() > 1;
        boolean firstOther = hasAnother && !metAnother;
        if (!joined || (firstOther && !replacing)) {
            beginToAsk();
        } else if (firstOther) {
            // Give the new members a few seconds to announce their applications. Restarting the full startup wait would
            // make the handover time out.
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
     * Returns why this load balancer is isolated, or empty if it is not. Always empty during startup and shutdown.
     *
     * <p>A load balancer is isolated if it knows no other member and no announced application. It may still report
     * itself as ready.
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
            // The announcement timeout must not run before we have joined, so reset it. The reset in viewChanged() is
            // not enough, because the first view arrives slightly after the join.
            beginToAsk();
            return List.of("not in a cluster yet");
        }
        // Check for isolation first. An isolated load balancer knows no backends, so the later test "all backends have
        // answered" would pass trivially.
        boolean waits = !settled && nanoTime.getAsLong() - startedNanos <= limit(ISOLATION_NANOS);
        Optional<ClusterProblem> isolated = waits ? isolation.get() : Optional.empty();
        if (isolated.isPresent()) {
            return List.of("no backend has announced an application, and " + isolated.get());
        }
        // Never reset 'settled' to false. Otherwise, every new backend would briefly make the load balancer unready.
        settled = settled || answered.getAsBoolean() || hasAskedLongEnough();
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

    private boolean hasAskedLongEnough() {
        long now = nanoTime.getAsLong();
        if (serves.getAsBoolean()) {
            return now - servingSinceNanos > SETTLE_NANOS;
        }
        // No application is served yet, so keep the SETTLE_NANOS timer from starting.
        servingSinceNanos = now;
        return now - askingSinceNanos > limit(SETTLE_WITHOUT_ROUTES_NANOS);
    }

    private long limit(long usualNanos) {
        return replacing ? SETTLE_WHILE_REPLACING_NANOS : usualNanos;
    }
}
