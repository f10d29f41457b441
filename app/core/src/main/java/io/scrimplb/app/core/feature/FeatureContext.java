package io.scrimplb.app.core.feature;

import io.scrimplb.app.core.admin.Resource;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.membership.EventFanOut;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.seed.io.FailureLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** What the features of a role register when they open, in their order. Thread-safe. */
public final class FeatureContext {
    private static final Duration CATCH_UP_WAIT = Duration.ofSeconds(5);
    private static final Duration CATCH_UP_POLL = Duration.ofMillis(10);

    private final List<Resource> resources = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<Problem>>> problemSources = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> readinessChecks = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> catchUpChecks = new CopyOnWriteArrayList<>();
    private final List<MembershipEvents> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> reloadListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> checks = new CopyOnWriteArrayList<>();
    private final FailureLog failures = new FailureLog("listing problems");
    private final Problems problems = new Problems();
    private final Metrics metrics = new Metrics();

    /** Where a feature registers its meters. */
    public Metrics metrics() {
        return metrics;
    }

    /** Adds to the admin API. */
    public void addResources(List<Resource> added) {
        resources.addAll(added);
    }

    /**
     * Adds to the problems that status, doctor, console and alerts show.
     *
     * @param source everything that is wrong now, such as a {@link Problems}. Asked on any thread; must not block
     */
    public void addProblems(Supplier<List<Problem>> source) {
        problemSources.add(() -> {
            try {
                return source.get();
            } catch (RuntimeException | LinkageError e) {
                failures.add(e);
                return List.of(CoreProblem.PROBLEM_LIST_INCOMPLETE.of());
            }
        });
    }

    /** @param check looks for problems that no event announces. Runs about once a second on a thread that the role has anyway, so it must be quick */
    public void addCheck(Runnable check) {
        checks.add(check);
    }

    /** Runs what {@link #addCheck} has got. */
    public void runChecks() {
        checks.forEach(failures::run);
    }

    /** @param check the reasons why {@code /readyz} has to fail now. Asked on any thread; must not block */
    public void addReadinessCheck(Supplier<List<String>> check) {
        readinessChecks.add(check);
    }

    /**
     * As {@link #addReadinessCheck}, for state that has to come from other load balancers. After a start or a pause, clients wait some seconds for it.
     */
    public void addCatchUpCheck(Supplier<List<String>> check) {
        catchUpChecks.add(check);
        addReadinessCheck(check);
    }

    /** Whether all checks of {@link #addCatchUpCheck} pass. */
    public boolean isCaughtUp() {
        return all(catchUpChecks).isEmpty();
    }

    /**
     * Wraps resources so that a change waits, for at most 5 seconds, until this load balancer has caught up with its
     * peers. The change then gets a later timestamp than any change that the peers have already acknowledged. GET
     * requests do not wait.
     */
    public List<Resource> afterCatchUp(List<Resource> changing) {
        return changing.stream()
                .map(resource -> resource.method().equals("GET")
                        ? resource
                        : new Resource(resource.method(), resource.path(), resource.access(), request -> {
                            awaitCatchUp();
                            return resource.handler().answer(request);
                        }))
                .toList();
    }

    private void awaitCatchUp() {
        long end = System.nanoTime() + CATCH_UP_WAIT.toNanos();
        while (!isCaughtUp()
                && System.nanoTime() - end < 0
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(CATCH_UP_POLL.toNanos());
        }
    }

    /** For what happens between backends and load balancers. What happens among load balancers comes from {@code Peers}. */
    public void addListener(MembershipEvents listener) {
        listeners.add(listener);
    }

    /** @param listener runs after each attempt to reload the configuration; must not block */
    public void onReload(Runnable listener) {
        reloadListeners.add(listener);
    }

    /** Runs the listeners of {@link #onReload}. */
    public void reloaded() {
        reloadListeners.forEach(Runnable::run);
    }

    public List<Resource> resources() {
        return List.copyOf(resources);
    }

    /** The problems of all sources. One that lasts keeps the time that it had at the first call. */
    public List<Problem> problems() {
        problems.set(all(problemSources));
        return problems.get();
    }

    /** The reasons of all readiness checks. */
    public List<String> notReady() {
        return all(readinessChecks);
    }

    /** Passes each event to all listeners. */
    public MembershipEvents listeners() {
        return new EventFanOut(listeners, new FailureLog("cluster events")::run);
    }

    private static <T> List<T> all(List<Supplier<List<T>>> sources) {
        // An idle process does this every second, and a stream for each source would be most of the cost.
        List<T> all = new ArrayList<>();
        for (Supplier<List<T>> source : sources) {
            all.addAll(source.get());
        }
        return List.copyOf(all);
    }
}
