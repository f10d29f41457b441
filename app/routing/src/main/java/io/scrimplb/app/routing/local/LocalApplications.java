package io.scrimplb.app.routing.local;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages the applications that this process serves itself. Nothing is loaded and no thread is started until the first
 * application is added. Thread-safe.
 */
public final class LocalApplications implements Feature, LocalEndpoint.Finder {

    /**
     * Decides which connections to accept. Clients must not connect directly, because they could then bypass the load
     * balancers' filters and forge their address.
     */
    @FunctionalInterface
    public interface Admission {
        /**
         * Returns whether a connection may be accepted now. Must not block. A result of false is not final: the caller
         * keeps asking for a few seconds before it rejects the connection.
         */
        boolean admits(InetSocketAddress from, InetSocketAddress to);
    }

    /** A directory or Unix socket to serve, together with the name of its application. */
    public record Served(String name, LocalTarget target) {
        /** Returns empty for an application that has its own port. */
        public static Optional<Served> of(Application application) {
            return application.local().map(target -> new Served(application.name(), target));
        }
    }

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private final Duration connectTimeout;
    private final Optional<Admission> admission;
    private final Optional<Path> state;
    private final DirectoryServers.Provider directories;

    private volatile @Nullable ServedTargets served;
    private volatile Set<String> held = Set.of();
    private boolean closed;

    /**
     * @param admission decides which TCP connections to accept. Pass an empty Optional to disable listening; the
     *     applications can then be reached only through this process's own proxy and tunnels
     * @param state the directory for temporary files, or empty to use the system default
     */
    public LocalApplications(
            Optional<Admission> admission, Optional<Path> state, DirectoryServers.Provider directories) {
        this(admission, state, directories, CONNECT_TIMEOUT);
    }

    /** @param connectTimeout how long a connection to a port waits for the application's Unix socket */
    LocalApplications(
            Optional<Admission> admission,
            Optional<Path> state,
            DirectoryServers.Provider directories,
            Duration connectTimeout) {
        this.connectTimeout = connectTimeout;
        this.admission = admission;
        this.state = state;
        this.directories = directories;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(this::problems);
        context.addExamination(this);
    }

    @Override
    public List<Problem> examine() {
        ServedTargets running = served;
        return running == null ? List.of() : running.examine();
    }

    /** Returns what is wrong with the directories and sockets of an application. Blocks while it reads the disk. */
    public List<Problem> checkNow(String application) {
        ServedTargets running = served;
        return running == null ? List.of() : running.checkNow(application);
    }

    /**
     * Sets the directories and sockets to serve. A target keeps its port as long as it is served under the same name.
     * Does not access the disk.
     *
     * @return the port of each target; empty after {@link #close}
     */
    public synchronized Map<Served, Integer> serve(Set<Served> targets) {
        ServedTargets running = served;
        if (closed || (running == null && targets.isEmpty())) {
            return Map.of();
        }
        if (running == null) {
            running =
                    new ServedTargets(admission, directories.open(state), name -> held.contains(name), connectTimeout);
            served = running;
        }
        return running.serve(targets);
    }

    /**
     * Sets the names of the applications that are stopped deliberately or still starting. A missing socket is not
     * reported for these applications.
     */
    public void hold(Set<String> applications) {
        held = Set.copyOf(applications);
    }

    /** Returns the open ports, including ports that are about to close. Does not lock. */
    public Set<Integer> ports() {
        ServedTargets running = served;
        return running == null ? Set.of() : running.open();
    }

    /** Returns the identities of the endpoints whose directory, socket or php-fpm is unavailable. Does not lock. */
    public Set<String> failing() {
        ServedTargets running = served;
        return running == null ? Set.of() : running.failing();
    }

    /**
     * Returns a display label for an address: the directory or socket served there, or else the address itself. Does
     * not lock.
     */
    public String label(String address) {
        ServedTargets running = served;
        return running == null ? address : running.label(address);
    }

    /** Returns the labels of the served directories and sockets, by port. Does not lock. */
    public Map<Integer, String> targets() {
        ServedTargets running = served;
        return running == null ? Map.of() : running.targets();
    }

    @Override
    public Optional<LocalEndpoint> find(InetSocketAddress address) {
        ServedTargets running = served;
        return running == null ? Optional.empty() : running.find(address);
    }

    public List<Problem> problems() {
        ServedTargets running = served;
        return running == null ? List.of() : running.problems();
    }

    /**
     * Does nothing, because a process that replaces this one opens its own ports and does not need ours. Ours stay open
     * so that requests in flight can finish.
     */
    @Override
    public void release() {}

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        ServedTargets running = served;
        if (running != null) {
            running.close();
        }
    }
}
