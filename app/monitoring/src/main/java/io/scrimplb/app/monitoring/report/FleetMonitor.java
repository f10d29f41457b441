package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Samples the traffic for the {@link TrafficHistory}, and polls the status to write its changes to the {@link EventLog}. So no
 * other feature has to report its changes, and one that begins and ends between two polls is no event. The status also tells which applications are
 * available. Its thread also runs the checks of all features.
 */
public final class FleetMonitor implements Feature {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** With thousands of applications a poll takes longer, and the next one comes later. So they never take more than 1 % of a core. */
    private static final int PAUSE_FACTOR = 100;

    /** Between two polls while no client sends anything and no route changes. Also the most after a poll that was held up. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

    private final Supplier<AdminStatus> status;
    private final LongSupplier activity;
    private final BooleanSupplier settled;
    private final EventLog events;
    private final TrafficHistory history;
    private final SavedHistory saved;
    private final Supplier<Set<String>> closed;
    private final Worker worker;

    /** Whether clients are accepted. The time after that is not available. */
    private boolean serving = true;

    private boolean sampling = true;
    private Runnable checks = () -> {};

    private volatile @Nullable AdminStatus last;

    // Used only by the worker.
    private long pollNanos;
    private long polledAtNanos;
    private long polledActivity;
    private boolean changing;

    /**
     * @param activity a number that changes with each request and each change of the routes
     * @param settled whether the cluster is known. What appears before is no event
     * @param closed names of the applications in maintenance
     */
    public FleetMonitor(
            Supplier<AdminStatus> status,
            LongSupplier activity,
            BooleanSupplier settled,
            EventLog events,
            TrafficHistory history,
            SavedHistory saved,
            Supplier<Set<String>> closed,
            Worker worker) {
        this.saved = saved;
        this.closed = closed;
        this.status = status;
        this.activity = activity;
        this.settled = settled;
        this.events = events;
        this.history = history;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        saved.load();
        checks = context::runChecks;
    }

    @Override
    public void start() {
        worker.every(INTERVAL, () -> {
            checks.run();
            poll();
        });
        worker.every(history.untilNextSample(), history::untilNextSample, this::sample);
    }

    private synchronized void sample() {
        if (sampling) {
            long now = System.nanoTime();
            observe();
            history.sample(now);
            saved.saveIfDue(now);
        }
    }

    private synchronized void observe() {
        AdminStatus known = last;
        if (known != null && serving) {
            history.ledger()
                    .observe(known, closed.get()::contains, history.clock().millis(), System.nanoTime());
        }
    }

    private void poll() {
        long start = System.nanoTime();
        long present = activity.getAsLong();
        long pause = changing || present != polledActivity ? PAUSE_FACTOR * pollNanos : LONGEST_PAUSE.toNanos();
        if (last == null ? !settled.getAsBoolean() : start - polledAtNanos < Math.min(pause, LONGEST_PAUSE.toNanos())) {
            return;
        }
        changing = present != polledActivity;
        polledActivity = present;
        polledAtNanos = start;
        AdminStatus now = status.get();
        if (last == null) {
            now.members().stream()
                    .filter(MemberStatus::self)
                    .forEach(self -> events.add(ClusterEvent.info(
                            "load-balancer-started",
                            ClusterEvent.Target.of(self),
                            "started with version " + now.version())));
        } else {
            StatusChanges.between(last, now).forEach(events::add);
        }
        boolean first = last == null;
        last = now;
        pollNanos = System.nanoTime() - start;
        if (first) {
            // The outage since the last run ends now.
            observe();
        }
    }

    @Override
    public synchronized void leave() {
        observe();
        serving = false;
    }

    @Override
    public void release() {
        stop();
        saved.release();
    }

    @Override
    public void close() {
        stop();
        saved.close();
    }

    /** Waits for a sample that has begun. */
    private synchronized void stop() {
        leave();
        sampling = false;
        worker.close();
    }
}
