package io.scrimplb.app.main.runtime;

import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.main.warmup.WarmUp;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.handover.DatagramHandover;
import io.scrimplb.app.platform.process.handover.HandoverException;
import io.scrimplb.app.platform.process.handover.HandoverServer;
import io.scrimplb.app.platform.process.handover.HandoverState;
import io.scrimplb.app.platform.process.handover.ReplaceableProcess;
import io.scrimplb.app.platform.process.handover.RunningProcess;
import io.scrimplb.app.platform.process.handover.ServiceManager;
import io.scrimplb.app.platform.process.handover.SuccessorProcess;
import io.scrimplb.app.platform.process.jvm.CompilerPriority;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.app.roles.balancer.ListenAddresses;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.WakeProgress;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a load balancer as a standalone process. Implements both sides of a handover from an old process to a new one;
 * see {@link io.scrimplb.app.platform.process.handover}.
 */
public final class LoadBalancerProcess implements ReplaceableProcess {
    /**
     * How long a handover waits for the new load balancer to become ready. Must be longer than the startup timeouts for
     * finding backends and fetching certificates.
     */
    private static final Duration GETTING_READY = Duration.ofSeconds(15);

    /** When a new process replaces a running load balancer, it gets three seconds to find the backends. */
    private static final Duration FINDING_BACKENDS = Duration.ofSeconds(3);

    /** How long to wait for the first health check results. Slightly longer than a check's default timeout of 2 s. */
    private static final Duration FIRST_CHECKS = Duration.ofMillis(2_500);

    /**
     * How long a handover waits for backends to open their tunnels to the new load balancer. They normally do so within
     * two seconds.
     */
    private static final Duration FIRST_TUNNELS = Duration.ofSeconds(5);

    /**
     * The old process may have requests queued for an application that is still starting. The new process waits up to
     * 90 seconds for them before taking over. Keep this above the request queue timeout and below systemd's reload
     * timeout.
     */
    private static final Duration HOLDS = Duration.ofSeconds(90);

    /** The transport options that allow the proxy to use epoll. */
    private static final Set<ProxyOptions.Transport> EPOLL =
            EnumSet.of(ProxyOptions.Transport.AUTO, ProxyOptions.Transport.EPOLL);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final Backoff RESUME_RETRY = Backoff.ofMillis(1_000, 15_000);

    private static final String STOPPED = "the new process was stopped";

    private static final Logger log = LoggerFactory.getLogger(LoadBalancerProcess.class);

    private final StateDirectory state;
    private final SignalLoop signals;
    private volatile LoadBalancer running;
    /**
     * Completes when the previous {@code LoadBalancer} object has finished its requests. A previous object exists only
     * after a failed handover; see {@link #resume}.
     */
    private volatile CompletableFuture<?> retiring = CompletableFuture.completedFuture(null);

    private LoadBalancerProcess(StateDirectory state, SignalLoop signals, LoadBalancer running) {
        this.state = state;
        this.signals = signals;
        this.running = running;
    }

    /**
     * Runs a load balancer until a signal ends it, or until another process has replaced it.
     *
     * @param replaces whether to replace the running process. Starts normally if there is none
     * @param opened the result of {@link ListenDefaults#openEarly}; must be empty if {@code replaces} is true
     * @param onStarted receives the status once the load balancer has started
     */
    public static void run(
            LoadedConfig config,
            boolean replaces,
            Map<ListenAddress, List<Integer>> opened,
            SignalLoop signals,
            Consumer<ControlStatus> onStarted)
            throws StartException {
        CompilerPriority.lower();
        StateDirectory state =
                new StateDirectory(config.config().loadBalancer().tls().statePath());
        Optional<RunningProcess> before = replaces ? find(state) : Optional.empty();
        var upgrade = new StateUpgrade(state.path(), Role.LOAD_BALANCER);
        if (replaces && before.isEmpty()) {
            upgrade.run();
            upgrade.markIfNew();
        }
        LoadBalancer started = before.isPresent()
                ? replace(config, before.get(), upgrade, signals)
                : start(config, new HandoverState(opened, List.of(), 0, 0, Set.of()), false);
        LoadBalancerProcess process = new LoadBalancerProcess(state, signals, started);
        try (HandoverServer server = HandoverServer.open(state, Version.current(), process)) {
            ServiceManager.notifyReady(System.getenv());
            onStarted.accept(started.status());
            signals.await(started);
        }
        // After a failed handover, this process starts a new LoadBalancer instance and drains the old one in the
        // background. Wait for that drain, which takes at most the drain timeout.
        process.retiring.join();
    }

    private static LoadBalancer start(LoadedConfig config, HandoverState handedOver, boolean replacing)
            throws StartException {
        Set<Integer> ports = handedOver.sockets().keySet().stream()
                .filter(listener -> !listener.udp())
                .map(listener -> listener.address().getPort())
                .collect(Collectors.toSet());
        return LoadBalancer.start(
                config,
                config.onlyOrchestrator()
                        ? ListenDefaults.closed()
                        : ListenDefaults.ofThisMachine(config.config().loadBalancer(), ports),
                handedOver,
                replacing,
                // A process that replaces another has already warmed up.
                replacing || config.onlyOrchestrator() ? proxy -> {} : WarmUp::requestPath);
    }

    private static Optional<RunningProcess> find(StateDirectory state) throws StartException {
        try {
            Optional<RunningProcess> found = RunningProcess.find(state, SavedStates.DIRECTORY, Version.current());
            if (found.isEmpty()) {
                log.info(
                        "no process is using the state directory {}, so there is no load balancer to"
                                + " replace; starting normally",
                        state.path());
            }
            return found;
        } catch (HandoverException e) {
            throw new StartException(
                    StartException.Kind.FAILED, "the running load balancer cannot be replaced: " + e.getMessage());
        }
    }

    private static StartException failure(String why) {
        return new StartException(
                StartException.Kind.FAILED, "the running load balancer was not replaced and keeps running: " + why);
    }

    private static LoadBalancer replace(
            LoadedConfig config, RunningProcess before, StateUpgrade upgrade, SignalLoop signals)
            throws StartException {
        try (before) {
            ProxyOptions.Transport transport = config.config().loadBalancer().transport();
            String missing = SocketApi.EPOLL.missing();
            if (missing != null || !EPOLL.contains(transport)) {
                before.abort("the new process does not use epoll");
                if (missing == null) {
                    ServiceManager.recommendRestart(System.getenv());
                }
                throw failure("only the epoll transport can take over the sockets of a running process"
                        + (missing == null ? "; restart it instead" : ", and it cannot be used: " + missing));
            }
            WarmUp.runBeforeReplacing(config.config().loadBalancer().tls().on());
            before.awaitHolds(HOLDS, signals::isOver);
            if (signals.isOver()) {
                before.abort(STOPPED);
                throw failure(STOPPED);
            }
            return replace(config, before, before.takeOver(), upgrade, signals);
        } catch (HandoverException e) {
            throw failure(e.getMessage());
        }
    }

    private static LoadBalancer replace(
            LoadedConfig config,
            RunningProcess before,
            HandoverState handedOver,
            StateUpgrade upgrade,
            SignalLoop signals)
            throws StartException, HandoverException {
        LoadBalancer next;
        try {
            checkNewAddresses(config, handedOver.sockets().keySet());
            upgrade.beginReplacing();
            next = start(config, handedOver, true);
        } catch (StartException | RuntimeException | Error e) {
            abort(before, upgrade, e);
            throw e;
        }
        try {
            next.replaced(before::isAlive);
            Duration limit = before.wasReady() ? GETTING_READY : FINDING_BACKENDS;
            List<String> obstacles = awaitReady(next, handedOver, limit, () -> before.hasEnded() || signals.isOver());
            // Check that the new load balancer works before it takes over. If the old process has already exited, take
            // over unconditionally.
            if (!before.hasEnded()) {
                if (signals.isOver()) {
                    throw failure(STOPPED);
                }
                checkServes(next, handedOver);
                if (before.wasReady() && !obstacles.isEmpty()) {
                    throw failure("the new process did not become ready: " + String.join("; ", obstacles)
                            + hints(next, obstacles));
                }
                awaitFirstChecks(next);
            }
            next.acceptClients();
            DatagramHandover datagrams = before.hasEnded()
                    ? DatagramHandover.NONE
                    : before.dismiss(next.proxy().handover().shared());
            next.proxy().handover().takeOver(datagrams.ports());
            next.proxy().handover().shareOnly(Set.of());
            upgrade.finish();
            next.acceptChanges();
            return next;
        } catch (StartException | HandoverException | RuntimeException | Error e) {
            next.release();
            abort(before, upgrade, e);
            next.drain();
            next.close();
            throw e;
        }
    }

    /** Hands the state directory back in the format of the old process, which then resumes its work. */
    private static void abort(RunningProcess before, StateUpgrade upgrade, Throwable cause) {
        try {
            upgrade.undo();
        } catch (IOException e) {
            log.warn("the upgrade of the state directory cannot be undone: {}", IoErrorText.text(e));
        } finally {
            before.abort(String.valueOf(cause.getMessage()));
        }
    }

    /**
     * Aborts the handover if an address that the old process does not know cannot be bound. It also has sockets on the
     * addresses for which it is waiting.
     */
    private static void checkNewAddresses(LoadedConfig config, Set<ListenAddress> open) throws StartException {
        // A wildcard may be that of a port for parent load balancers, and says nothing about the other ports.
        List<InetAddress> before = open.stream()
                .filter(socket -> !socket.isWildcard())
                .map(socket -> socket.address().getAddress())
                .toList();
        Optional<Problem> obstacle = new ListenAddresses(config.config().loadBalancer())
                .obstacleToChange(ListenDefaults.wildcard(), before, open);
        if (obstacle.isPresent() && !config.onlyOrchestrator()) {
            throw failure(obstacle.get().details());
        }
    }

    /**
     * Waits for the new load balancer's first health checks and tunnel connections. Clients notice no delay, because
     * the old process is still serving them.
     */
    private static void awaitFirstChecks(LoadBalancer next) {
        long start = System.nanoTime();
        while (!next.proxy().healthChecks().areAllChecked() && System.nanoTime() - start < FIRST_CHECKS.toNanos()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        while (next.proxy().handover().lacksTunnel() && System.nanoTime() - start < FIRST_TUNNELS.toNanos()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /**
     * Aborts the handover unless the new load balancer has found its cluster and applications. This keeps the old
     * process serving if the new one is misconfigured, for example with a wrong {@code cluster-secret}.
     */
    private static void checkServes(LoadBalancer next, HandoverState before) throws StartException {
        // Check cluster membership separately from the applications. A process that failed to join may still have
        // applications, loaded from its configuration or saved state.
        if (!hasFoundCluster(next, before)) {
            throw failure("the new process finds no other cluster member, while the running process has "
                    + before.otherMembers()
                    + "; check cluster-secret, cluster-name and the addresses to join. If the new version uses a"
                    + " different cluster protocol, upgrade and restart all load balancers and backends together."
                    + " To leave the cluster on purpose, restart the load balancer instead of replacing it");
        }
        int applications = before.applications();
        int served = next.status().registry().served();
        if (served == 0 && applications > 0) {
            ServiceManager.recommendRestart(System.getenv());
            throw failure("the new process has no applications, while the running process serves " + applications
                    + "; if the load balancer is meant to have no applications, restart it instead of replacing it");
        }
        if (served < applications) {
            log.warn("serving {} applications; the previous process served {}", served, applications);
        }
    }

    private static boolean hasFoundCluster(LoadBalancer next, HandoverState before) {
        return before.otherMembers() == 0 || next.status().registry().otherMembers() > 0;
    }

    /**
     * Waits until the new load balancer is ready, has joined the cluster and serves as many applications as the old
     * one.
     *
     * @param enough returns true to end the wait early
     * @return the remaining obstacles to readiness, if any
     */
    private static List<String> awaitReady(
            LoadBalancer next, HandoverState before, Duration limit, BooleanSupplier enough) {
        long start = System.nanoTime();
        while (true) {
            List<String> obstacles = next.notReady();
            long waited = System.nanoTime() - start;
            int served = next.status().registry().served();
            boolean complete = served >= before.applications() || (served > 0 && waited >= FINDING_BACKENDS.toNanos());
            boolean over = hasFoundCluster(next, before)
                    ? (obstacles.isEmpty() && complete) || waited >= limit.toNanos()
                    : waited >= GETTING_READY.toNanos();
            if (over || enough.getAsBoolean()) {
                return obstacles;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** The status of the new process ends with it, so its last message has to say what to do. */
    private static String hints(LoadBalancer next, List<String> obstacles) {
        return next.status().registry().problems().stream()
                .filter(problem -> obstacles.contains(problem.message()))
                .map(problem -> " " + problem.hint())
                .collect(Collectors.joining());
    }

    @Override
    public Optional<String> obstacle() {
        if (signals.isOver()) {
            return Optional.of("it is stopping");
        }
        if (running.proxy().handover().isSupported()) {
            return Optional.empty();
        }
        ServiceManager.recommendRestart(System.getenv());
        return Optional.of(
                "only the epoll transport can hand over its sockets; to update the load balancer, restart it instead");
    }

    @Override
    public boolean isStopping() {
        return signals.isOver();
    }

    @Override
    public boolean isReady() {
        return running.notReady().isEmpty();
    }

    @Override
    public Set<String> held() {
        return running.held();
    }

    @Override
    public Optional<WakeProgress> wake(String member, String application) {
        return running.wake(member, application);
    }

    @Override
    public HandoverState offer() {
        ProxyEngine proxy = running.proxy();
        return new HandoverState(
                proxy.handover().offer(),
                proxy.handover().ticketKeys(),
                running.status().registry().served(),
                running.status().registry().otherMembers(),
                running.configuredAddresses());
    }

    @Override
    public void keep() {
        running.proxy().handover().shareOnly(Set.of());
    }

    @Override
    public void release() {
        running.release();
        // Restart the watchdog, so that it does not report the threads we just stopped as stuck.
        var unused = signals.continueWith(running);
    }

    @Override
    public DatagramHandover handOver(Set<ListenAddress> served) {
        return new DatagramHandover(running.proxy().handover().handOver(served));
    }

    @Override
    public void replaced(Set<ListenAddress> served) {
        running.proxy().handover().shareOnly(served);
        running.wakeThrough(new SuccessorProcess(state));
        signals.retire();
    }

    /**
     * Recovers from a failed handover. The running load balancer has already left the cluster, so this method starts a
     * fresh instance in the same process and hands the sockets to it. Retries until it succeeds or shutdown is
     * requested.
     */
    @Override
    public void resume() {
        LoadBalancer before = running;
        before.proxy().handover().takeOver(Map.of());
        String logged = "";
        for (int attempt = 1; !signals.isOver(); attempt++) {
            String fault;
            try {
                var upgrade = new StateUpgrade(state.path(), Role.LOAD_BALANCER);
                upgrade.undo();
                upgrade.check();
                HandoverState handedOver = offer().copy(state);
                succeed(before, before.startAgain(handedOver), handedOver);
                return;
            } catch (StartException e) {
                fault = String.valueOf(e.getMessage());
            } catch (IOException e) {
                fault = IoErrorText.text(e);
            } catch (RuntimeException | OutOfMemoryError e) {
                // Keep retrying, because nothing else would restart the load balancer.
                fault = e.toString();
            }
            if (!fault.equals(logged)) {
                log.warn(
                        "cannot resume normal operation after the failed replacement ({}); serving clients with"
                                + " the last known routes, and trying again",
                        fault);
                logged = fault;
            }
            LockSupport.parkNanos(RESUME_RETRY.after(attempt).toNanos());
        }
    }

    /**
     * Replaces one load balancer instance with another inside this process, to recover from a failed handover. Waits
     * until {@code next} is ready, and then switches client traffic to it.
     *
     * @param next the new instance. On failure it is closed, to free its ports for another attempt
     */
    private void succeed(LoadBalancer before, LoadBalancer next, HandoverState handedOver) {
        boolean done = false;
        try {
            // During this wait, the old instance keeps serving clients with its last known routes.
            awaitReady(next, handedOver, GETTING_READY, signals::isOver);
            awaitFirstChecks(next);
            done = signals.continueWith(next);
        } finally {
            if (!done) {
                next.close();
            }
        }
        if (done) {
            running = next;
            next.acceptClients();
            Set<ListenAddress> served = next.proxy().handover().shared();
            next.proxy()
                    .handover()
                    .takeOver(
                            copy(new DatagramHandover(before.proxy().handover().handOver(served)))
                                    .ports());
            before.proxy().handover().shareOnly(served);
            retire(before, next);
        }
    }

    private DatagramHandover copy(DatagramHandover datagrams) {
        try {
            return datagrams.copy(state);
        } catch (IOException e) {
            log.warn(
                    "UDP flows cannot be handed over to the new process ({}); each client's next datagram starts"
                            + " a new flow",
                    IoErrorText.text(e));
            return DatagramHandover.NONE;
        }
    }

    /** Drains and closes the old load balancer in the background. */
    private void retire(LoadBalancer before, LoadBalancer next) {
        before.wakeThrough(new SuccessorProcess(state));
        retiring = Worker.runOnce("retire", () -> {
            before.drain();
            before.close();
            next.proxy().handover().shareOnly(Set.of());
        });
    }
}
