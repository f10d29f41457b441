package io.scrimplb.app.routing.local;

import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.local.LocalApplications.Served;
import io.scrimplb.app.routing.local.server.LocalServer;
import io.scrimplb.membership.Application;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.FailFastLoops;
import io.scrimplb.proxy.transport.SocketApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages the ports and event loops of the local applications.
 *
 * <p>File servers get separate event loops, so that a slow disk does not stall other traffic. All applications behind
 * Unix sockets share one further loop.
 *
 * <p>{@link #serve} and {@link #close} must not be called concurrently.
 */
final class LocalPorts {

    /** Maximum number of event loops for disk I/O. Beyond this, applications share loops. */
    private static final int MAX_FILE_LOOPS = 8;

    /**
     * How long an old port stays open after its application has changed, so that load balancers can learn the new port.
     */
    private static final long LINGER_SECONDS = 10;

    private static final long CLOSE_WAIT_SECONDS = 2;

    private final Gate gate;
    private final boolean onlyLoopback;
    private final Predicate<String> isHeld;
    private final DirectoryServers directories;
    private final List<EventLoop> fileLoops = new ArrayList<>();
    private final Map<Served, LocalPort> current = new ConcurrentHashMap<>();

    /**
     * All open ports by number, including ports that are about to close.
     *
     * <p>New applications are assigned to the event loop with the fewest ports. Counting the closing ports steers
     * applications away from a loop that is stuck on disk I/O.
     */
    private final Map<Integer, LocalPort> open = new ConcurrentHashMap<>();

    private @Nullable EventLoops socketLoop;

    LocalPorts(
            LocalApplications.Admission admission,
            boolean onlyLoopback,
            DirectoryServers directories,
            Predicate<String> isHeld) {
        this.isHeld = isHeld;
        this.gate = new Gate(admission, Gate.MAX_CONNECTIONS);
        this.onlyLoopback = onlyLoopback;
        this.directories = directories;
    }

    /**
     * Opens a port for each target and returns the port numbers. An application gets a new port whenever its directory
     * or socket changes. Otherwise an outdated route could reach the new target with the old filters.
     */
    Map<Served, Integer> serve(Set<Served> targets) {
        Map<Served, Integer> numbers = new HashMap<>();
        targets.forEach(served -> numbers.put(
                served, current.computeIfAbsent(served, this::listen).number()));
        current.forEach((served, port) -> {
            if (!targets.contains(served)) {
                current.remove(served);
                port.closeAfter(LINGER_SECONDS, () -> open.remove(port.number()));
            }
        });
        return numbers;
    }

    private LocalPort listen(Served served) {
        BooleanSupplier held = () -> isHeld.test(served.name());
        LocalServer server;
        if (served.target() instanceof LocalTarget.Directory directory) {
            server = directories.create(served.name(), directory, held);
        } else {
            if (socketLoop == null) {
                socketLoop = EventLoops.single(SocketApi.NIO);
            }
            server = new SocketRelay(
                    served.name(),
                    (LocalTarget.UnixSocket) served.target(),
                    socketLoop.loops().get(0),
                    held);
        }
        try {
            LocalPort port = new LocalPort(served.name(), server, fileLoop(), gate, onlyLoopback, held);
            open.put(port.number(), port);
            return port;
        } catch (IOException e) {
            throw new UncheckedIOException("no port can be opened for application " + served.name(), e);
        }
    }

    private EventLoop fileLoop() {
        List<EventLoop> used = open.values().stream().map(LocalPort::loop).toList();
        if (fileLoops.size() < MAX_FILE_LOOPS && used.containsAll(fileLoops)) {
            fileLoops.add(
                    new FailFastLoops(1, new DefaultThreadFactory("scrimp-files", true), NioIoHandler.newFactory())
                            .next());
        }
        return Collections.min(fileLoops, Comparator.comparingInt(loop -> Collections.frequency(used, loop)));
    }

    Set<Integer> open() {
        return Collections.unmodifiableSet(open.keySet());
    }

    Set<String> failing() {
        return current.entrySet().stream()
                .filter(one -> one.getValue().isFailing())
                .map(one -> Application.identity(
                        one.getKey().name(), Integer.toString(one.getValue().number())))
                .collect(Collectors.toSet());
    }

    Map<Integer, String> targets() {
        Map<Integer, String> targets = new HashMap<>();
        current.forEach(
                (served, port) -> targets.put(port.number(), served.target().label()));
        return targets;
    }

    String label(String address) {
        for (Map.Entry<Served, LocalPort> port : current.entrySet()) {
            if (address.equals("127.0.0.1:" + port.getValue().number())) {
                return port.getKey().target().label();
            }
        }
        return address;
    }

    List<Problem> problems() {
        return Stream.concat(current.values().stream().map(LocalPort::problem), Stream.of(gate.problem()))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Closes all ports and connections. Waits only briefly for an event loop that is blocked on disk I/O. */
    void close() {
        List<Future<?>> ends = new ArrayList<>();
        fileLoops.forEach(loop -> ends.add(loop.parent().shutdownGracefully(0, CLOSE_WAIT_SECONDS, TimeUnit.SECONDS)));
        if (socketLoop != null) {
            socketLoop.close();
        }
        open.values().forEach(LocalPort::release);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_WAIT_SECONDS);
        ends.forEach(end -> end.awaitUninterruptibly(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
    }
}
