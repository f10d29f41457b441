package io.scrimplb.app.platform.feature;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.TaskFailures;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.io.FailureLog;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.EventFanOut;
import io.scrimplb.membership.MembershipEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Collects the resources, checks and listeners that features register when they open. The order of registration is
 * preserved. Thread-safe.
 */
public final class FeatureContext {
    private static final Duration CATCH_UP_WAIT = Duration.ofSeconds(5);
    private static final Duration CATCH_UP_POLL = Duration.ofMillis(10);

    private final List<Resource> resources = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<Problem>>> problemSources = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> readinessChecks = new CopyOnWriteArrayList<>();
    private final List<Supplier<List<String>>> catchUpChecks = new CopyOnWriteArrayList<>();
    private final Map<String, ProtectionTable> protectionTables = new ConcurrentHashMap<>();
    private final List<Runnable> damagedTables = new CopyOnWriteArrayList<>();
    private final List<MembershipEvents> listeners = new CopyOnWriteArrayList<>();
    private final FailureLog eventFailures = new FailureLog("cluster events");
    private final List<Runnable> reloadListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> checks = new CopyOnWriteArrayList<>();
    private final List<Feature> examined = new CopyOnWriteArrayList<>();
    private final FailureLog failures = new FailureLog("listing problems");
    private final Problems problems = new Problems();
    private final Metrics metrics = new Metrics();
    private final LateAddresses lateAddresses = new LateAddresses();

    public FeatureContext() {
        problemSources.add(lateAddresses::problems);
        if (LoggerFactory.getILoggerFactory() instanceof TaskFailures tasks) {
            problemSources.add(tasks::problems);
        }
        var announcements =
                new AnnouncementReader(listeners, MemoryPlan::maxDefinitions, Worker.named("announcements"));
        listeners.add(announcements);
        problemSources.add(announcements::problems);
    }

    /** Returns the means to bind a configured address that the machine may not have yet. */
    public LateAddresses lateAddresses() {
        return lateAddresses;
    }

    /** Returns the registry in which features register their meters. */
    public Metrics metrics() {
        return metrics;
    }

    /** Adds resources to the admin API. */
    public void addResources(List<Resource> added) {
        resources.addAll(added);
    }

    /**
     * Registers a source of problems. The problems appear in {@code scrimp status}, {@code scrimp doctor}, the console
     * and alerts.
     *
     * @param source supplies the current problems, and can be a {@link Problems} instance. It may be called on any
     *     thread and must not block
     */
    public void addProblems(Supplier<List<Problem>> source) {
        problemSources.add(() -> {
            try {
                return source.get();
            } catch (RuntimeException | LinkageError e) {
                failures.add(e);
                return List.of(PlatformProblem.PROBLEM_LIST_INCOMPLETE.of());
            }
        });
    }

    /**
     * Registers a feature whose {@link Feature#examine} method is called by {@code scrimp doctor}. Problems found in
     * this way do not trigger alerts.
     */
    public void addExamination(Feature feature) {
        examined.add(feature);
    }

    /** Runs the registered features' checks for {@code scrimp doctor}, and returns the problems found. Blocks. */
    public List<Problem> examine() {
        return examined.stream().flatMap(feature -> feature.examine().stream()).toList();
    }

    /**
     * Adds a periodic check, for problems that can be detected only by polling.
     *
     * @param check runs about once a second on a shared thread, so it must be quick
     */
    public void addCheck(Runnable check) {
        checks.add(check);
    }

    /** Runs the checks registered with {@link #addCheck}. */
    public void runChecks() {
        checks.forEach(failures::run);
    }

    /**
     * Adds a readiness check.
     *
     * @param check supplies the reasons why {@code /readyz} should currently fail. It may be called on any thread and
     *     must not block
     */
    public void addReadinessCheck(Supplier<List<String>> check) {
        readinessChecks.add(check);
    }

    /**
     * Adds a readiness check that fails until a feature has received the current state from the other load balancers.
     * After startup or a process pause, client requests wait up to a few seconds for this check to pass.
     *
     * @param check supplies the reasons why the feature is not up to date, or an empty list if it is
     */
    public void addCatchUpCheck(Supplier<List<String>> check) {
        catchUpChecks.add(check);
        addReadinessCheck(check);
    }

    /** A replicated table that decides who may see something. */
    @FunctionalInterface
    public interface ProtectionTable {
        /**
         * Tells whether we have the entries that a peer had at the given time, and starts fetching them if not.
         *
         * @param peer the peer's member ID
         * @param millis a value of {@code Worker.millis()}
         * @param onDisk whether the entries must also have been saved
         */
        CompletableFuture<Boolean> hasEntriesOf(String peer, long millis, boolean onDisk);
    }

    /**
     * Reports that the saved entries of a protection table are damaged beyond repair.
     *
     * @param rewrite saves the remaining entries in place of the damaged files
     */
    public void reportDamagedTable(Runnable rewrite) {
        damagedTables.add(rewrite);
    }

    /** Returns what {@link #reportDamagedTable} was given. */
    public List<Runnable> damagedTables() {
        return List.copyOf(damagedTables);
    }

    /** Registers a table without which a new load balancer serves nothing. */
    public void addProtectionTable(String name, ProtectionTable table) {
        protectionTables.put(name, table);
    }

    /** Returns the sorted names of the tables for which {@link ProtectionTable#hasEntriesOf} is false. */
    public CompletableFuture<List<String>> missingProtectionOf(String peer, long millis, boolean onDisk) {
        Map<String, CompletableFuture<Boolean>> saved = new TreeMap<>();
        protectionTables.forEach((name, table) -> saved.put(name, table.hasEntriesOf(peer, millis, onDisk)));
        return CompletableFuture.allOf(saved.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> saved.entrySet().stream()
                        .filter(table -> !table.getValue().join())
                        .map(Map.Entry::getKey)
                        .toList());
    }

    /** Returns whether all checks registered with {@link #addCatchUpCheck} pass. */
    public boolean isCaughtUp() {
        return all(catchUpChecks).isEmpty();
    }

    /**
     * Wraps API resources so that changes wait until this load balancer has received the shared state from its peers.
     * The wait lasts at most 5 seconds. GET requests never wait.
     *
     * <p>A change made too early could get an older timestamp than the peers' latest change, and would then be
     * overwritten.
     */
    public List<Resource> afterCatchUp(List<Resource> changing) {
        return changing.stream()
                .map(resource -> resource.method().equals("GET")
                        ? resource
                        : new Resource(
                                resource.method(),
                                resource.path(),
                                resource.access(),
                                resource.maxBodyBytes(),
                                request -> {
                                    awaitCatchUp();
                                    return resource.handler().answer(request);
                                }))
                .toList();
    }

    private void awaitCatchUp() {
        TimeLimit limit = new TimeLimit(CATCH_UP_WAIT);
        while (!isCaughtUp() && !limit.isOver() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(CATCH_UP_POLL.toNanos());
        }
    }

    /**
     * Adds a listener for events between backends and load balancers. Use {@code Peers} for events among load
     * balancers.
     */
    public void addListener(MembershipEvents listener) {
        listeners.add(listener);
    }

    /**
     * Adds a reload listener.
     *
     * @param listener called after each attempt to reload the configuration, and when a load balancer has adopted settings of another; must not block
     */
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

    /**
     * Returns the current problems from all sources. An ongoing problem keeps the timestamp with which it was first
     * reported.
     */
    public List<Problem> problems() {
        problems.set(all(problemSources));
        return problems.get();
    }

    /** Returns the failure reasons from all readiness checks. */
    public List<String> notReady() {
        return all(readinessChecks);
    }

    /** Returns a listener that forwards each event to all registered listeners. */
    public MembershipEvents listeners() {
        return new EventFanOut(listeners, eventFailures::run);
    }

    private static <T> List<T> all(List<Supplier<List<T>>> sources) {
        // Use a plain loop. This code runs every second even in an idle process, and creating a stream for each source
        // would account for most of its cost.
        List<T> all = new ArrayList<>();
        for (Supplier<List<T>> source : sources) {
            all.addAll(source.get());
        }
        return List.copyOf(all);
    }
}
