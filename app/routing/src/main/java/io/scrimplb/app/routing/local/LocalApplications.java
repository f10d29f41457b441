package io.scrimplb.app.routing.local;

import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Problem;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The applications that this process serves itself. Loads nothing and starts no thread until there is one. Thread-safe. */
public final class LocalApplications implements Feature {

    /** Says who may connect. Anybody else would bypass the filters of the load balancers, and could forge the client's address. */
    @FunctionalInterface
    public interface Admission {
        /** Must not block. After a no, it is asked again for some seconds. */
        boolean admits(InetSocketAddress from, InetSocketAddress to);
    }

    /** A directory or socket of the application with this name. */
    public record Served(String name, LocalTarget target) {}

    private final Admission admission;
    private final boolean onlyLoopback;
    private final Optional<Path> state;
    private final DirectoryServers.Provider directories;

    private volatile @Nullable LocalPorts ports;
    private volatile Set<String> held = Set.of();
    private boolean closed;

    /**
     * @param onlyLoopback whether no other machine has to connect
     * @param state the directory for temporary files; empty for that of the system
     */
    public LocalApplications(
            Admission admission, boolean onlyLoopback, Optional<Path> state, DirectoryServers.Provider directories) {
        this.admission = admission;
        this.onlyLoopback = onlyLoopback;
        this.state = state;
        this.directories = directories;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(this::problems);
    }

    /**
     * Sets what to serve. An application keeps its port while its target stays the same. Does not touch the disk.
     *
     * @param targets by the name of the application
     * @return the ports by the same names; empty after {@link #close}
     */
    public Map<String, Integer> serve(Map<String, LocalTarget> targets) {
        Set<Served> all = new HashSet<>();
        targets.forEach((name, target) -> all.add(new Served(name, target)));
        Map<String, Integer> numbers = new HashMap<>();
        serve(all).forEach((served, port) -> numbers.put(served.name(), port));
        return numbers;
    }

    /** The same for applications that may have several targets. */
    public synchronized Map<Served, Integer> serve(Set<Served> targets) {
        LocalPorts running = ports;
        if (closed || (running == null && targets.isEmpty())) {
            return Map.of();
        }
        if (running == null) {
            running = new LocalPorts(admission, onlyLoopback, directories.open(state), name -> held.contains(name));
            ports = running;
        }
        return running.serve(targets);
    }

    /** Sets the names of the applications that are stopped on purpose, or are just starting. A missing socket is no problem of theirs. */
    public void hold(Set<String> applications) {
        held = Set.copyOf(applications);
    }

    /** The open ports. Some may be about to close. Takes no lock. */
    public Set<Integer> ports() {
        LocalPorts running = ports;
        return running == null ? Set.of() : running.open();
    }

    /** The identities of the endpoints that lack their directory, their socket or their php-fpm. Takes no lock. */
    public Set<String> failing() {
        LocalPorts running = ports;
        return running == null ? Set.of() : running.failing();
    }

    /** Returns the directory or socket that is served at an address, or else the address. Takes no lock. */
    public String label(String address) {
        LocalPorts running = ports;
        return running == null ? address : running.label(address);
    }

    /** The directories and sockets by their ports. Takes no lock. */
    public Map<Integer, String> targets() {
        LocalPorts running = ports;
        return running == null ? Map.of() : running.targets();
    }

    public List<Problem> problems() {
        LocalPorts running = ports;
        return running == null ? List.of() : running.problems();
    }

    /** Goes on, because this process still finishes its requests. The next one opens ports of its own. */
    @Override
    public void release() {}

    @Override
    public synchronized void close() {
        closed = true;
        LocalPorts running = ports;
        if (running != null) {
            running.close();
        }
    }
}
