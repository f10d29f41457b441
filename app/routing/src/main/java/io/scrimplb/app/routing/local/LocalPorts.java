package io.scrimplb.app.routing.local;

import io.netty.channel.EventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.core.process.Problem;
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
 * The ports of the local applications, and their event loops. Each application uses the disk on a loop of its own, which may block: a slow
 * disk holds up neither other applications nor any loop that forwards. One further loop forwards for all Unix sockets. Only one caller at a
 * time may {@link #serve} or {@link #close}.
 */
final class LocalPorts {

    /** Further applications share a loop. */
    private static final int MAX_FILE_LOOPS = 8;

    /** A port stays open so long after its application has changed, until the load balancers know the new one. */
    private static final long LINGER_SECONDS = 10;

    private static final long CLOSE_WAIT_SECONDS = 2;

    private final Gate gate;
    private final boolean onlyLoopback;
    private final Predicate<String> isHeld;
    private final DirectoryServers directories;
    private final List<EventLoop> fileLoops = new ArrayList<>();
    private final Map<Served, LocalPort> current = new ConcurrentHashMap<>();

    /** Also those that linger. A port is removed on its loop, so a loop that hangs never looks unused. */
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

    /** A new target gets a new port. So it is never reached through a route that has the filters of the old one. */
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

    /** Closes all ports and connections. Does not wait long for a loop that hangs on its disk. */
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
