package io.scrimplb.app.routing.local;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.local.LocalApplications.Served;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens, checks and retires the directories and Unix sockets of a process. {@link #serve} and {@link #close} must not be
 * called concurrently. The other methods are thread-safe and take no lock.
 */
final class ServedTargets implements LocalEndpoint.Finder {
    /**
     * How long an application's previous directory or socket is still served after a change. This gives load balancers
     * time to learn of the change.
     */
    private static final Duration LINGER = Duration.ofSeconds(10);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(3);

    /** Interval between attempts to reach a stopped application. */
    private static final Duration STOPPED_INTERVAL = Duration.ofMillis(100);

    /**
     * Paths are checked one at a time to save threads. If a check takes over 50 ms, the next starts anyway, so that one
     * slow disk cannot delay the rest.
     */
    private static final long CHECK_WAIT_MILLIS = 50;

    /** The time limit for examining all directories. It must be shorter than the timeout of {@code scrimp doctor}. */
    private static final Duration EXAMINATION_TIME = Duration.ofSeconds(6);

    private final Predicate<String> isHeld;
    private final DirectoryServers directories;
    private final @Nullable PortServer portServer;
    private final Worker timer = Worker.named("path-checks");

    /** Runs calls that may block. A target occupies at most two threads: one for its check and one for connecting. */
    private final DiskQueue disk = DiskQueue.forSeveralDisks("paths");

    private final Map<Served, Target> current = new ConcurrentHashMap<>();

    /**
     * The open directories and Unix sockets, keyed by the port number assigned to each. Unlike {@code current}, this
     * map also includes those that have been retired but not yet closed.
     */
    private final Map<Integer, Target> open = new ConcurrentHashMap<>();

    /** Maps the address of each open directory or socket to its display name. */
    private final Map<String, String> labels = new ConcurrentHashMap<>();

    /** The display names of the targets in {@code current}, keyed by port number. */
    private volatile Map<Integer, String> currentLabels = Map.of();

    ServedTargets(
            Optional<LocalApplications.Admission> admission,
            DirectoryServers directories,
            Predicate<String> isHeld,
            Duration connectTimeout) {
        this.isHeld = isHeld;
        this.directories = directories;
        this.portServer = admission.isPresent() ? new PortServer(admission.get(), this, connectTimeout) : null;
    }

    /**
     * Serves each directory or Unix socket on its own port, and returns the ports.
     *
     * <p>A site that moves to another directory or socket gets a new port. This keeps a load balancer that has missed
     * the update from serving the new content under the old access rules.
     */
    Map<Served, Integer> serve(Set<Served> targets) {
        Map<Served, Integer> numbers = new HashMap<>();
        targets.forEach(served ->
                numbers.put(served, current.computeIfAbsent(served, this::start).number()));
        current.forEach((served, target) -> {
            if (!targets.contains(served)) {
                current.remove(served);
                timer.after(LINGER, target::close);
            }
        });
        currentLabels = current.values().stream()
                .collect(Collectors.toUnmodifiableMap(Target::number, target -> target.endpoint.label()));
        return numbers;
    }

    private Target start(Served served) {
        try {
            Target target = new Target(served.name(), served.target());
            open.put(target.number(), target);
            labels.put(AddressText.of(target.port.address()), target.endpoint.label());
            target.stoppedOrStarted();
            return target;
        } catch (IOException e) {
            throw new UncheckedIOException("no port can be opened for application " + served.name(), e);
        }
    }

    @Override
    public Optional<LocalEndpoint> find(InetSocketAddress address) {
        Target target = open.get(address.getPort());
        return target != null && target.port.address().equals(address)
                ? Optional.of(target.endpoint)
                : Optional.empty();
    }

    Set<Integer> open() {
        return Collections.unmodifiableSet(open.keySet());
    }

    Set<String> failing() {
        Set<String> failing = new HashSet<>();
        for (Target target : current.values()) {
            if (target.isFailing()) {
                failing.add(Application.identity(target.application, Integer.toString(target.number())));
            }
        }
        return failing;
    }

    Map<Integer, String> targets() {
        return currentLabels;
    }

    String label(String address) {
        return labels.getOrDefault(address, address);
    }

    /**
     * Checks the served directories for problems, one after another. The whole run is limited to {@code
     * EXAMINATION_TIME}. Each directory gets a share of the time that is left, so a slow one cannot use it all.
     */
    List<Problem> examine() {
        long end = System.nanoTime() + EXAMINATION_TIME.toNanos();
        List<Problem> findings = new ArrayList<>();
        List<Target> targets = List.copyOf(current.values());
        for (int i = 0; i < targets.size(); i++) {
            Target target = targets.get(i);
            if (target.endpoint instanceof DirectoryServer directory) {
                Duration share = Duration.ofNanos(end - System.nanoTime()).dividedBy(targets.size() - i);
                for (Problem finding : directory.examine(share)) {
                    findings.add(finding.withSubject(Subject.application(target.application)));
                }
            }
        }
        return findings;
    }

    List<Problem> checkNow(String application) {
        List<Problem> faults = new ArrayList<>();
        current.forEach((served, target) -> {
            if (served.name().equals(application) && !isHeld.test(application)) {
                target.endpoint
                        .checkPaths()
                        .or(() -> served.target() instanceof LocalTarget.UnixSocket socket
                                ? refusal(socket.path())
                                : Optional.empty())
                        .ifPresent(faults::add);
            }
        });
        return faults;
    }

    /** The file of a socket remains after its program has ended, so only a connection shows that it listens. */
    private static Optional<Problem> refusal(Path socket) {
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            probe.configureBlocking(false);
            probe.connect(UnixDomainSocketAddress.of(socket));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    RoutingProblem.SOCKET_CLOSED.of(arg("socket", socket), arg("error", IoErrorText.text(e))));
        }
    }

    List<Problem> problems() {
        return Stream.concat(
                        current.values().stream().map(Target::problem),
                        Stream.ofNullable(portServer).map(PortServer::problem))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Closes all targets and ports. Does not wait for the disk. */
    void close() {
        timer.close();
        open.values().forEach(Target::close);
        if (portServer != null) {
            portServer.close();
        }
    }

    /** One directory or socket with its port number and its periodic check. */
    private final class Target {
        private final String application;
        private final LocalPort port;
        private final ServedEndpoint endpoint;
        private final ApplicationProblem ofPaths;
        private final Semaphore checking = new Semaphore(1);
        private Worker.Scheduled nextCheck = Worker.Scheduled.NONE;
        private boolean closed;
        private volatile boolean faulty;

        /**
         * Whether the last check found the application deliberately stopped or still starting. Errors are expected in
         * those states, so the target is not reported as failing while this is true.
         */
        private volatile boolean faultsIgnored;

        Target(String application, LocalTarget target) throws IOException {
            BooleanSupplier held = () -> isHeld.test(application);
            this.application = application;
            this.faultsIgnored = held.getAsBoolean();
            this.port = new LocalPort(application, portServer);
            this.ofPaths = new ApplicationProblem(application, held);
            this.endpoint = target instanceof LocalTarget.Directory directory
                    ? directories.create(application, directory, held)
                    : new SocketEndpoint(
                            (LocalTarget.UnixSocket) target,
                            new ApplicationProblem(application, held),
                            disk,
                            timer,
                            this::stoppedOrStarted);
        }

        int number() {
            return port.address().getPort();
        }

        void stoppedOrStarted() {
            updatePortAndCheckAfter(Duration.ZERO);
        }

        private synchronized void updatePortAndCheckAfter(Duration delay) {
            if (!closed) {
                port.setListening(
                        !endpoint.hasStopped(),
                        cause -> ofPaths.set(RoutingProblem.CONNECTIONS_NOT_ACCEPTED.of(
                                arg("error", String.valueOf(cause.getMessage())))));
                nextCheck.cancel();
                nextCheck = timer.after(delay, this::startCheck);
            }
        }

        private void startCheck() {
            if (checking.tryAcquire()) {
                try {
                    FutureTask<?> task = new FutureTask<>(this::check, true);
                    disk.execute(task);
                    task.get(CHECK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException slowDisk) {
                    // Stop waiting. The check continues on its own thread, and schedules the next check when it
                    // finishes.
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } catch (ExecutionException e) {
                    throw new IllegalStateException("could not check " + endpoint.label(), e);
                }
            }
        }

        private void check() {
            try {
                boolean held = isHeld.test(application);
                Optional<Problem> fault = endpoint.checkPaths();
                fault.ifPresentOrElse(ofPaths::set, ofPaths::clear);
                faulty = fault.isPresent();
                faultsIgnored = held;
            } finally {
                checking.release();
                updatePortAndCheckAfter(endpoint.hasStopped() ? STOPPED_INTERVAL : CHECK_INTERVAL);
            }
        }

        boolean isFailing() {
            return !faultsIgnored && (faulty || endpoint.isFailing());
        }

        Optional<Problem> problem() {
            return ofPaths.get().or(endpoint::problem);
        }

        synchronized void close() {
            closed = true;
            nextCheck.cancel();
            open.remove(number(), this);
            labels.remove(AddressText.of(port.address()));
            port.close();
            endpoint.close();
        }
    }
}
