package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.roles.balancer.LoadBalancerStatus.Activity;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.Status;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the load balancer in the background. It samples traffic for the {@link TrafficHistory}, tracks availability
 * and runs the periodic checks of all features.
 *
 * <p>It also polls the status and records each difference from the previous poll in the {@link EventLog}, so features
 * need not report their own changes. A change that is reverted between two polls goes unnoticed.
 */
public final class FleetMonitor implements Feature {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * The pause after a status poll, as a multiple of the poll's duration. This limits polling to about 1% of a CPU
     * core.
     */
    private static final int PAUSE_FACTOR = 100;

    /** The polling interval during normal operation, when traffic flows without failures or route changes. */
    private static final Duration HEALTHY_PAUSE = Duration.ofSeconds(10);

    /** The maximum polling interval, which is also used while there are no requests or route changes. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

    private final Supplier<Status> status;
    private final Supplier<Activity> activity;
    private final BooleanSupplier settled;
    private final EventLog events;
    private final TrafficHistory history;
    private final SavedHistory saved;
    private final Supplier<Set<String>> closed;
    private final Worker worker;

    /** Whether this load balancer is accepting clients. Application uptime is recorded only while this is true. */
    private boolean serving = true;

    private boolean sampling = true;
    private Runnable checks = () -> {};

    private volatile @Nullable Status last;

    // Used only by the worker.
    private long pollNanos;
    private long polledAtNanos;
    private Activity polled = new Activity(0, 0);
    private boolean changing;

    /**
     * @param settled tests whether the initial cluster state is known. Status changes are logged only from then on
     * @param closed supplies the names of the applications in maintenance mode
     */
    public FleetMonitor(
            Supplier<Status> status,
            Supplier<Activity> activity,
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
        worker.repeat(INTERVAL, () -> {
            checks.run();
            poll();
            saved.saveChanges(System.nanoTime());
        });
        worker.repeat(history.untilNextSample(), history::untilNextSample, this::sample);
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
        Status known = last;
        if (known != null && serving) {
            history.ledger()
                    .observe(known, closed.get()::contains, history.clock().millis(), System.nanoTime());
        }
    }

    private void poll() {
        long start = worker.nanoTime();
        Activity present = activity.get();
        boolean changed = present.changes() != polled.changes();
        long pause = PAUSE_FACTOR * pollNanos;
        if (!changed && !changing) {
            pause = Math.max(pause, (present.traffic() == polled.traffic() ? LONGEST_PAUSE : HEALTHY_PAUSE).toNanos());
        }
        if (last == null ? !settled.getAsBoolean() : start - polledAtNanos < Math.min(pause, LONGEST_PAUSE.toNanos())) {
            return;
        }
        changing = changed;
        polled = present;
        polledAtNanos = start;
        Status now = status.get();
        events.setTitles(now.titles());
        if (last == null) {
            now.members().stream()
                    .filter(MemberStatus::self)
                    .forEach(self -> events.add(ClusterEvent.info(
                            "load-balancer-started",
                            ClusterEvent.Target.of(self),
                            "started with version " + now.version() + downtimeText())));
        } else {
            StatusChanges.between(last, now).forEach(events::add);
        }
        boolean first = last == null;
        last = now;
        pollNanos = worker.nanoTime() - start;
        if (first) {
            // Take the first sample right away, to avoid overstating the downtime caused by a restart.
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

    /** Stops sampling, after waiting for any sample in progress. */
    private synchronized void stop() {
        leave();
        sampling = false;
        worker.close();
    }

    private String downtimeText() {
        return saved.timeSincePreviousRun()
                .map(time -> ", after it was not running for about " + FailureEvents.text(time))
                .orElse("");
    }
}
