package io.scrimplb.app.routing.control;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.planner.PlanInputs;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.planner.Source;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.FailureLog;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the proxy's configuration up to date. The loop applies queued events to the registry, builds a new spec from
 * the registry, and installs the spec in the proxy. All work runs on one thread, which survives any exception. Posting
 * an event is thread-safe and does not block.
 *
 * <p>If an update fails, the loop reports a problem and retries. Meanwhile, the proxy keeps its last spec, in which the
 * applications that have changed are closed, because the change may have been a password. If even that spec cannot be
 * installed, all requests wait.
 */
public final class ControlLoop implements AnnouncementEvents, RegistryAccess, AutoCloseable {
    /**
     * How often the proxy may be reconfigured.
     *
     * @param swapInterval the minimum time between two updates; 0 for no limit
     * @param retryInterval the delay before retrying a failed update or a port that could not be bound; must be
     *     positive
     */
    public record Timing(Duration swapInterval, Duration retryInterval) {
        /** Returns the default timing: at least 100 ms between updates of the proxy, and 5 s between retries. */
        public static Timing defaults() {
            return new Timing(Duration.ofMillis(100), Duration.ofSeconds(5));
        }
    }

    /** Says that the routes cannot be updated. The message is for the operator. */
    public static final class NotAppliedException extends Exception {
        private static final long serialVersionUID = 1;

        NotAppliedException(Problem problem) {
            super(problem.details(), null, false, false);
        }
    }

    private static final Logger log = LoggerFactory.getLogger(ControlLoop.class);
    /** The thread wakes up at least this often, to notice when the wall clock is set or the host's addresses change. */
    private static final long MAX_SLEEP_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** How long the start waits for the endpoints of saved backends to accept or refuse a connection. */
    private static final Duration FIRST_CHECK_WAIT = Duration.ofSeconds(1);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

    private final Registry registry;
    private final ControlOutput output;
    private final Clock clock;
    private final FailureLog failures = new FailureLog(log, "updating the routes");
    private final Mailbox mailbox = new Mailbox();
    private final SwapThrottle pacer;

    private final ProblemTracker problemTracker = new ProblemTracker(log);
    private final RouteLog routeLog = new RouteLog(log);
    private final Thread thread;
    private final AtomicBoolean started = new AtomicBoolean();

    /**
     * Holds any announcement of local applications that arrives before {@code start}. The {@code start} method applies
     * it, so that the first proxy configuration is complete.
     */
    private volatile Predicate<Registry> ownAtStart = known -> false;

    private volatile ProxySpec inForce = ProxySpec.empty();

    /** Whether the next spec must be passed to {@code output} even if it equals the previous one. */
    private boolean wanted = true;

    /**
     * Whether a failure may have left the proxy with an outdated spec. Cleared when a spec is next applied
     * successfully.
     */
    private boolean behind;

    /** The last spec that the planner made and the proxy took, and its inputs. */
    private ProxySpec planned = ProxySpec.empty();

    private @Nullable PlanInputs plannedFrom;

    /** The events that were taken from the mailbox, but have yet to be handled. */
    private final Deque<Mailbox.Event> unhandled = new ArrayDeque<>();

    /** Why the last update failed, or null if it succeeded. */
    private volatile @Nullable Problem failure;

    private volatile boolean closed;

    /** The plan of the spec in force, until clients are accepted. */
    private @Nullable Plan unserved;

    private Set<String> unbound = Set.of();
    private Map<String, Claims> certificateHosts = Map.of();
    /** The latest rejection messages sent to each backend, keyed by member ID. */
    private Map<String, List<String>> refusals = Map.of();

    /** Futures to complete once all changes made so far have taken effect. */
    private final List<CompletableFuture<ControlStatus>> waiting = new ArrayList<>();

    /** The futures among them that fail if an update fails. */
    private final Set<CompletableFuture<ControlStatus>> impatient = ConcurrentHashMap.newKeySet();

    private volatile ControlStatus status = ControlStatus.EMPTY;

    /**
     * @param registry from now on, only this loop may use the registry
     * @param output receives the results
     * @param timing how often to reconfigure the proxy, and how soon to retry
     * @param clock the registry's clock
     */
    public ControlLoop(Registry registry, ControlOutput output, Timing timing, Clock clock) {
        this.registry = registry;
        this.output = output;
        this.clock = clock;
        this.pacer = new SwapThrottle(timing, System.nanoTime());
        this.thread = new Thread(this::run, "scrimp-control");
        this.thread.setDaemon(true);
    }

    /**
     * Applies the initial proxy configuration on the calling thread, then starts the control thread. Events may be
     * posted before this call.
     *
     * @param policy the initial policy
     * @param savedBackends the backends known before the restart. They are used until the cluster provides newer
     *     information
     * @param leased the endpoints registered through the admin API
     * @param material the certificates for TLS listeners
     * @return the errors from applying the configuration, such as a port that is in use
     * @throws IllegalStateException if the loop has already been started
     */
    public List<SpecProblem> start(
            RegistryPolicy policy,
            List<StaticBackend> staticApplications,
            List<SavedBackend> savedBackends,
            List<LeasedEndpoint> leased,
            TlsMaterial material) {
        if (!started.compareAndSet(false, true)) {
            throw new IllegalStateException("the control loop has already been started");
        }
        registry.setPolicy(policy);
        registry.setStaticApplications(staticApplications);
        registry.restore(savedBackends);
        leased.forEach(registry::leased);
        // Register this machine's applications before the proxy starts serving. Otherwise, the first requests to a
        // protected application get a 503, as if the application were down.
        var unused = ownAtStart.test(registry);
        // Load the certificates before configuring the proxy, or the first clients would get a self-signed certificate.
        registry.setTlsMaterial(material);
        checkRestoredEndpoints();
        List<SpecProblem> problems = swap();
        publish();
        thread.start();
        return problems;
    }

    /**
     * Keeps endpoints that have stopped since the previous run out of the first spec. A request then waits for their
     * backend, instead of being refused by an address that has never worked in this process.
     */
    private void checkRestoredEndpoints() {
        List<InetSocketAddress> endpoints = registry.takeEndpointsToCheck();
        Map<InetSocketAddress, Boolean> results = new ConcurrentHashMap<>();
        var unanswered = new CountDownLatch(endpoints.size());
        for (InetSocketAddress endpoint : endpoints) {
            output.check(endpoint, reachable -> {
                results.put(endpoint, reachable);
                postCheckResult(endpoint, reachable);
                unanswered.countDown();
            });
        }
        try {
            var unused = unanswered.await(FIRST_CHECK_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        results.forEach(registry::checked);
    }

    private void postCheckResult(InetSocketAddress endpoint, boolean reachable) {
        mailbox.post(new Mailbox.RegistryEvent(known -> known.checked(endpoint, reachable)));
    }

    @Override
    public void viewChanged(ClusterView view) {
        mailbox.postView(view);
    }

    @Override
    public void announced(Member member, Announcement announcement, MemberFacts facts) {
        mailbox.postAnnouncement(member, announcement, facts);
    }

    /** Queues the announcement of the applications that this load balancer hosts itself; see {@link Registry#registerSelf}. */
    public void announcedOwn(Member self, Announcement announcement, Set<Integer> ports) {
        if (started.get()) {
            // Queue our announcement behind those already received from backends. When an application moves from here
            // to a backend, we must add the new endpoint before removing ours.
            mailbox.post(new Mailbox.RegistryEvent(known -> known.registerSelf(self, ports)));
            mailbox.postAnnouncement(self, announcement, Source.OWN);
        } else {
            Predicate<Registry> own =
                    known -> known.registerSelf(self, ports) | known.applyAnnouncement(self, announcement, Source.OWN);
            ownAtStart = own;
            // start() may be running on another thread and miss the assignment above. Queue the announcement too, so
            // that it is still applied before we accept clients.
            mailbox.post(new Mailbox.RegistryEvent(own));
        }
    }

    @Override
    public void problemFound(ClusterProblem problem) {
        mailbox.postProblem(problem);
    }

    @Override
    public void notFound(ClusterProblem problem) {
        mailbox.post(new Mailbox.RegistryEvent(known -> {
            problemTracker.addNotFound(problem, clock.instant());
            return true;
        }));
    }

    /**
     * Replaces the static applications after a reload; see {@link Registry#setStaticApplications}.
     *
     * @return a future that completes when the change has taken effect; see {@link #change}
     */
    public CompletableFuture<ControlStatus> staticApplications(List<StaticBackend> applications) {
        List<StaticBackend> copy = List.copyOf(applications);
        return change(known -> known.setStaticApplications(copy));
    }

    /**
     * Replaces the operator's policy after a reload; see {@link Registry#policy}.
     *
     * @return a future that completes when the change has taken effect; see {@link #change}
     */
    public CompletableFuture<ControlStatus> policy(RegistryPolicy policy) {
        return change(known -> known.setPolicy(policy));
    }

    /** Replaces the certificates of TLS listeners. */
    public void setTlsMaterial(TlsMaterial material) {
        mailbox.postTlsMaterial(material);
    }

    /**
     * Submits a change to the registry.
     *
     * @param change modifies the registry, and returns whether the proxy may need an update. Runs on the control thread
     *     and must not block
     * @return a future that completes on the control thread once the proxy has been updated with this change and all
     *     earlier announcements, possibly after retries. The future fails if {@code change} throws, and never completes if the control thread exits first
     */
    @Override
    public CompletableFuture<ControlStatus> change(Predicate<Registry> change) {
        CompletableFuture<ControlStatus> done = new CompletableFuture<>();
        mailbox.post(new Mailbox.RegistryEvent(known -> {
            try {
                boolean changed = change.test(known);
                // The change may have overtaken announcements that are being throttled, but its answer must not.
                runAfterAnnouncements(unused -> waiting.add(done));
                return changed;
            } catch (RuntimeException | Error e) {
                done.completeExceptionally(e);
                throw e;
            }
        }));
        return done;
    }

    /**
     * Returns a future that completes once the proxy has been updated with all earlier changes. Unlike that of {@link
     * #change}, it does not wait for retries, but fails with {@link NotAppliedException}. Use it to answer a person.
     */
    public CompletableFuture<ControlStatus> confirm() {
        CompletableFuture<ControlStatus> done = change(known -> false);
        impatient.add(done);
        var unused = done.whenComplete((current, cause) -> impatient.remove(done));
        return done;
    }

    /** Returns why the routes cannot be updated at present. May be called from any thread. */
    public Optional<Problem> failure() {
        return Optional.ofNullable(failure);
    }

    /** Runs a short task that reads the registry, once the announcements received so far have been applied. */
    public void runAfterAnnouncements(Consumer<Registry> task) {
        mailbox.post(new Mailbox.OrderedEvent(task));
    }

    /** Like {@link #runAfterAnnouncements}, but waits for the result. Returns empty if there is none in time. */
    public <T> Optional<T> ask(Function<Registry, T> question, Duration limit) {
        var answer = new CompletableFuture<Optional<T>>();
        runAfterAnnouncements(known -> {
            try {
                answer.complete(Optional.of(question.apply(known)));
            } finally {
                // While updates fail, a question that needs a plan may fail too.
                if (failure != null) {
                    answer.complete(Optional.empty());
                }
            }
        });
        return TimeLimit.awaitOrElse(answer, limit, Optional.empty());
    }

    /** Runs a short task on the control thread, after the pending events. */
    public void execute(Runnable task) {
        mailbox.post(new Mailbox.RegistryEvent(known -> {
            task.run();
            return false;
        }));
    }

    /**
     * Reapplies the current spec even though it is unchanged. Extensions must call this to activate changes to their
     * own settings, such as logins.
     */
    public void applyAgain() {
        mailbox.post(new Mailbox.RegistryEvent(known -> {
            wanted = true;
            return true;
        }));
    }

    /** Returns the spec most recently passed to the output. May be called from any thread. */
    public ProxySpec spec() {
        return inForce;
    }

    /** Returns the latest status. May be called from any thread. */
    public ControlStatus status() {
        return status;
    }

    /** Stops the control thread and waits up to 2 s for it to exit. The proxy keeps its last spec. Idempotent. */
    @Override
    public void close() {
        closed = true;
        mailbox.close();
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            thread.join(CLOSE_WAIT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (true) {
            try {
                long pause = pacer.pauseLeft(System.nanoTime());
                List<Mailbox.Event> events =
                        pause > 0 ? mailbox.takeOthers(Math.min(pause, sleepNanos())) : mailbox.take(sleepNanos());
                if (events == null) {
                    return;
                }
                unhandled.addAll(events);
                turn();
            } catch (InterruptedException e) {
                // No interrupt is expected, because close() signals this thread through the mailbox.
                log.debug("interrupted", e);
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        }
    }

    /** Never throws, although memory may still be short. */
    private void fail(Throwable cause) {
        behind = true;
        wanted = true;
        // A proxy that is stopping refuses every spec, and must still serve its last requests.
        boolean suspends = !closeChanged() && !closed;
        output.setSuspended(suspends);
        pacer.swapped(System.nanoTime(), false);
        try {
            report(cause, suspends);
        } catch (RuntimeException | Error e) {
            failures.add(e);
        }
    }

    /** Returns false if the proxy may still serve something that a change has protected. */
    private boolean closeChanged() {
        try {
            if (plannedFrom == null || !unhandled.isEmpty()) {
                return false;
            }
            ProxySpec safe = plannedFrom.closeChanged(planned, registry.inputs());
            var unused = output.apply(safe);
            inForce = safe;
            return true;
        } catch (RuntimeException | Error e) {
            return false;
        }
    }

    private void report(Throwable cause, boolean suspended) {
        Problem known = failure;
        Problem problem = RoutingProblem.CHANGE_NOT_APPLIED
                .of(
                        arg("error", FailureLog.describe(cause)),
                        arg(
                                "consequence",
                                suspended
                                        ? "all requests wait"
                                        : "new applications are not served, and those that have changed answer 503"))
                .withSince(known == null ? clock.instant() : known.since());
        List<Problem> problems = new ArrayList<>(status.problems());
        problems.remove(known);
        problems.add(0, problem);
        status =
                new ControlStatus(status.revision(), status.registry(), status.listeners(), problems, status.settled());
        failure = problem;
        if (!problem.equals(known)) {
            log.error("{}", problem.details(), cause);
        }
        failImpatient(problem);
    }

    private void failImpatient(Problem problem) {
        impatient.forEach(future -> future.completeExceptionally(new NotAppliedException(problem)));
    }

    private long sleepNanos() {
        long now = System.nanoTime();
        long wait = Math.min(MAX_SLEEP_NANOS, pacer.nanosUntilDue(now));
        wait = atMost(registry.timeUntilDeadline().orElse(Duration.ofNanos(wait)), wait);
        wait = until(routeLog.limiter().due(), wait);
        wait = until(problemTracker.limiter().due(), wait);
        return Math.max(0, wait);
    }

    private long until(Optional<Instant> deadline, long waitNanos) {
        return deadline.isEmpty() ? waitNanos : atMost(Duration.between(clock.instant(), deadline.get()), waitNanos);
    }

    private static long atMost(Duration left, long waitNanos) {
        return left.compareTo(Duration.ofNanos(waitNanos)) < 0 ? left.toNanos() : waitNanos;
    }

    private void turn() {
        long start = System.nanoTime();
        try {
            update();
        } finally {
            long now = System.nanoTime();
            pacer.worked(now, now - start);
        }
    }

    private void update() {
        boolean changed = false;
        boolean hasClusterProblem = false;
        for (Mailbox.Event event; (event = unhandled.peek()) != null; unhandled.remove()) {
            changed |= take(event);
            hasClusterProblem |= event instanceof Mailbox.ClusterProblemEvent;
        }
        // The first clients get the spec in force, however soon the next one follows.
        reportServed();
        changed |= registry.expire();
        for (InetSocketAddress endpoint : registry.takeEndpointsToCheck()) {
            output.check(endpoint, reachable -> postCheckResult(endpoint, reachable));
        }
        routeLog.limiter().tick(clock.instant());
        problemTracker.limiter().tick(clock.instant());
        if (changed) {
            pacer.request();
        }
        if (pacer.due(System.nanoTime())) {
            swap();
            publish();
            behind = false;
            if (failure != null) {
                failure = null;
                log.info("resolved: the routes are up to date again");
            }
        } else if (hasClusterProblem && !behind) {
            // The problem becomes visible without waiting for the proxy's next configuration update.
            publish();
        }
        if (!waiting.isEmpty() && !pacer.requested() && !behind) {
            List<CompletableFuture<ControlStatus>> done = List.copyOf(waiting);
            waiting.clear();
            done.forEach(future -> future.complete(status));
        }
        if (!pacer.requested()) {
            failure().ifPresent(this::failImpatient);
        }
    }

    /**
     * Handles one event. An event that throws an exception is dropped without affecting later events.
     *
     * @throws OutOfMemoryError if the event must be repeated, because its sender does not hear of the failure
     */
    private boolean take(Mailbox.Event event) {
        try {
            if (event instanceof Mailbox.ViewEvent view) {
                Registry.ViewOutcome outcome = registry.applyView(view.view());
                outcome.members().forEach(this::report);
                if (view.view().count(Role.LOAD_BALANCER) > 1
                        && outcome.members().stream()
                                .anyMatch(member ->
                                        member.role() == Role.LOAD_BALANCER && member.event() == MemberEvent.JOIN)) {
                    problemTracker.clearNotFound();
                }
                return outcome.changed();
            }
            if (event instanceof Mailbox.AnnouncementEvent announcement) {
                boolean changed =
                        registry.applyAnnouncement(announcement.member, announcement.latest, announcement.facts);
                if (changed && log.isDebugEnabled()) {
                    log.debug(
                            "{} offers {} applications",
                            announcement.member.id(),
                            announcement.latest.applications().size());
                }
                return changed;
            }
            if (event instanceof Mailbox.RegistryEvent other) {
                return other.change().test(registry);
            }
            if (event instanceof Mailbox.MaterialEvent certificates) {
                return registry.setTlsMaterial(certificates.material());
            }
            if (event instanceof Mailbox.OrderedEvent ordered) {
                ordered.task().accept(registry);
            }
            if (event instanceof Mailbox.ClusterProblemEvent found) {
                problemTracker.addFromCluster(found.problem(), clock.instant());
            }
            return false;
        } catch (RuntimeException | Error e) {
            if (e instanceof OutOfMemoryError
                    && (event instanceof Mailbox.ViewEvent || event instanceof Mailbox.AnnouncementEvent)) {
                registry.invalidate();
                throw e;
            }
            // While updates fail, so do the questions that need a plan. They are part of the same problem.
            if (!behind) {
                failures.add(e);
            }
            return registry.invalidate();
        }
    }

    private void report(MemberChange change) {
        log.info(
                "{} {}: {}",
                change.role() == Role.BACKEND ? "backend" : "load balancer",
                change.handle(),
                change.event().label());
        output.memberChanged(change);
    }

    private List<SpecProblem> swap() {
        ProxySpec next = registry.spec();
        PlanInputs inputs = registry.inputs();
        List<SpecProblem> problems = List.of();
        boolean again = wanted || !unbound.isEmpty();
        output.handlesKnown(registry.handles(), registry.machineNames());
        output.drainsAnnounced(registry.announcedDrains());
        output.heapEstimated(registry.plan().heapBytes());
        if (again || !next.equals(inForce)) {
            problems = output.apply(next);
            inForce = next;
            unserved = registry.plan();
            wanted = false;
            unbound = problems.stream()
                    .filter(SpecProblem::bindFailure)
                    .map(SpecProblem::name)
                    .collect(Collectors.toSet());
            problemTracker.setFromProxy(problems, clock.instant());
        }
        planned = inForce;
        plannedFrom = inputs;
        output.setSuspended(false);
        reportServed();
        pacer.swapped(System.nanoTime(), unbound.isEmpty());
        return problems;
    }

    private void reportServed() {
        Plan plan = unserved;
        if (plan != null && registry.isAccepting()) {
            unserved = null;
            output.served(plan);
        }
    }

    private void publish() {
        List<ListenerStatus> listeners = new ArrayList<>();
        ProxySpec spec = inForce;
        for (ListenerSpec listenerSpec : output.listens() ? spec.listeners() : List.<ListenerSpec>of()) {
            listeners.add(new ListenerStatus(
                    ListenPort.of(listenerSpec),
                    listenerSpec.addresses(),
                    protocol(listenerSpec),
                    !unbound.contains(listenerSpec.name())));
        }
        RegistryStatus known = registry.status();
        Instant now = clock.instant();
        routeLog.settle(known.applications(), now);
        Map<String, Claims> hosts = registry.plan().certificateHosts();
        if (!hosts.equals(certificateHosts)) {
            certificateHosts = hosts;
            output.certificateHostsChanged(hosts);
        }
        // settled() is also true before any backend has joined. To avoid mistaking that empty state for the complete
        // list of backends, also require at least one served application.
        boolean complete =
                registry.settled() && known.served() > 0 && registry.spec().equals(inForce);
        output.backendsKnown(registry.backendsToSave(), complete);
        reportRefusals(registry.refusals());
        status = new ControlStatus(
                spec.revision(), known, listeners, problemTracker.settle(known.problems(), now), registry.settled());
    }

    private void reportRefusals(Map<String, List<String>> next) {
        next.forEach((member, lines) -> {
            if (!lines.equals(refusals.getOrDefault(member, List.of()))) {
                output.refused(member, lines);
            }
        });
        refusals = next;
    }

    private static String protocol(ListenerSpec listener) {
        if (listener instanceof HttpListenerSpec http) {
            return http.tls()
                    ? "https"
                    : http.redirectPort().isPresent() && http.redirectsUnrouted() ? "redirect" : "http";
        }
        return listener instanceof UdpListenerSpec ? "udp" : "tcp";
    }
}
