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

/** Whether a load balancer is ready for clients. Thread-safe. */
public final class Readiness implements MembershipEvents, Feature {
    /** Once it has something to serve, a load balancer waits at most this long for the answers of the other backends. */
    static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** How long it waits for a first answer. Clients would only get errors, so this is only for a backend that never answers. */
    static final long SETTLE_WITHOUT_ROUTES_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** How long it waits for a cluster that it may have missed. Not for ever: backends may join at an address that needs it ready. */
    static final long ISOLATION_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** Instead of these two, for a process that replaces another one. Shorter than {@code --replace} waits for it. */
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
     * @param inNoCluster whether it needs a cluster to have anything to route, and is in none
     * @param isolation why it may have missed its cluster; empty if it has found another member, or has something to route
     * @param answered whether all backends have announced their applications
     * @param serves whether any application has a route and an endpoint
     * @param certificates reasons why clients do not get the right certificates yet
     * @param obstacles other reasons why it cannot serve clients
     * @param nanoTime as {@link System#nanoTime}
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

    /** This process takes the clients of another one. */
    void replacesAnother() {
        replacing = true;
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addProblems(() -> problem.check().stream().toList());
    }

    /** The start of all other features is complete. */
    @Override
    public void start() {
        beginToAsk();
        startedNanos = nanoTime.getAsLong();
        started = true;
        // Its time runs from now: without a cluster, nothing reads the status until a user does.
        problem.check();
        isolation
                .get()
                .ifPresent(
                        why -> log.info("not ready for clients yet: no announced application is known, and {}", why));
    }

    /** Backends can answer only once it has found other members, perhaps long after the start. */
    @Override
    public void viewChanged(ClusterView view) {
        boolean hasAnother = view.members().size() > 1;
        boolean firstOther = hasAnother && !metAnother;
        if (!joined || (firstOther && !replacing)) {
            beginToAsk();
        } else if (firstOther) {
            // Only the short wait: the process before this one would not wait for a second long one.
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

    /** No new clients are accepted from now on. */
    @Override
    public void leave() {
        draining = true;
    }

    @Override
    public void close() {
        leave();
    }

    /** Why it is alone without announced applications, also after it has stopped waiting. Empty while it starts or drains. */
    Optional<ClusterProblem> whyIsolated() {
        return started && !draining ? isolation.get() : Optional.empty();
    }

    /** The reasons why it is not ready; empty if it is. */
    public List<String> notReady() {
        if (draining) {
            return List.of("draining");
        }
        if (!started) {
            return List.of("starting");
        }
        if (inNoCluster.getAsBoolean()) {
            // The next call may come after the join, but before its view.
            beginToAsk();
            return List.of("not in a cluster yet");
        }
        // Before the next check, which passes in a cluster without backends.
        boolean waits = !settled && nanoTime.getAsLong() - startedNanos <= limit(ISOLATION_NANOS);
        Optional<ClusterProblem> isolated = waits ? isolation.get() : Optional.empty();
        if (isolated.isPresent()) {
            return List.of("no announced application is known, and " + isolated.get());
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
        long now = nanoTime.getAsLong();
        if (serves.getAsBoolean()) {
            return now - servingSinceNanos > SETTLE_NANOS;
        }
        // If the first answer is late, the others are late too, and get their time after it.
        servingSinceNanos = now;
        return now - askingSinceNanos > limit(SETTLE_WITHOUT_ROUTES_NANOS);
    }

    private long limit(long usualNanos) {
        return replacing ? SETTLE_WHILE_REPLACING_NANOS : usualNanos;
    }
}
