package io.scrimplb.app.core.admin;

import io.scrimplb.app.core.process.SocketTable;
import io.scrimplb.app.core.process.Worker;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the admin ports of all Scrimp LB processes on this machine. The proxy must never forward to these ports,
 * because they trust local connections.
 *
 * <p>Each process makes its admin port known by opening a special UDP socket; see {@link #MARK}. We find these sockets
 * in the kernel's socket table, which works only on Linux.
 *
 * <p>Thread-safe and lock-free. May be called on event loops.
 */
public final class AdminPorts {

    /**
     * An otherwise unused loopback address through which processes advertise their admin ports. For example, a process
     * with admin port 9000 connects a UDP socket to port 9000 of this address. Other processes see that socket in the
     * kernel's socket table.
     */
    private static final InetAddress MARK = new InetSocketAddress("127.83.67.76", 0).getAddress();

    /**
     * A process connects a UDP socket to this address while it polls a crowded table. This tells a new process to wait
     * for the next poll, even if the table has shrunk since the last one.
     */
    private static final InetSocketAddress POLLING = new InetSocketAddress("127.83.67.77", 1);

    /** How long to cache the list of this machine's admin ports. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /**
     * With up to 500 UDP sockets, an event loop can read the kernel's socket table in about a millisecond. A larger
     * table counts as crowded and is read by a worker thread instead. Otherwise, any local user could stall an event
     * loop by opening many sockets.
     */
    static final int MAX_SOCKETS = 500;

    /** The pause between two reads of a crowded table. */
    private static final Duration CROWDED_PAUSE = Duration.ofSeconds(1);

    /** A list from a crowded table is never used beyond this age, and a new process waits this long before it listens. */
    static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * If a poll is overdue, the caller reads the table itself, provided that it had at most this many sockets. Otherwise,
     * all endpoints on this machine are refused until the poll has finished.
     */
    private static final int MAX_SOCKETS_WHEN_OVERDUE = 10_000;

    private static final Logger log = LoggerFactory.getLogger(AdminPorts.class);

    private final Supplier<Optional<InetSocketAddress>> own;
    private final Worker worker;
    private final int maxSocketsWhenOverdue;
    private final AtomicBoolean polling = new AtomicBoolean();
    private volatile Reading reading;

    /**
     * A snapshot of this machine's admin ports.
     *
     * @param sockets the size of the socket table
     * @param marks the UDP sockets that local processes open to advertise their admin ports
     * @param verdicts cached results of {@code contains}
     */
    private record Reading(
            long nanos, int sockets, List<SocketTable.Entry> marks, Map<InetSocketAddress, Boolean> verdicts) {
        boolean crowded() {
            return sockets > MAX_SOCKETS;
        }
    }

    /**
     * Creates the detector.
     *
     * @param own supplies the admin address of this process
     */
    public AdminPorts(Supplier<Optional<InetSocketAddress>> own) {
        this(own, Worker.named("admin-ports"), MAX_SOCKETS_WHEN_OVERDUE);
    }

    AdminPorts(Supplier<Optional<InetSocketAddress>> own, Worker worker, int maxSocketsWhenOverdue) {
        this.own = own;
        this.worker = worker;
        this.maxSocketsWhenOverdue = maxSocketsWhenOverdue;
        this.reading = new Reading(worker.nanoTime() - FRESH_NANOS, 0, List.of(), new ConcurrentHashMap<>());
    }

    /** The UDP socket that marks a port as an admin port. */
    record Mark(Closeable socket, long nanos) {

        /**
         * Marks {@code port} as an admin port until {@link #close} is called. The mark is a UDP socket that other local
         * processes can see.
         */
        static Mark of(int port) {
            Closeable socket = () -> {};
            try {
                if (SocketTable.isAvailable()) {
                    socket = openMarker(new InetSocketAddress(MARK, port));
                }
            } catch (IOException e) {
                log.warn(
                        "cannot mark port {} as an admin address ({}), so other Scrimp LB processes on"
                                + " this machine could expose it as a TCP application; set admin-token to protect"
                                + " it",
                        port,
                        e.getMessage());
            }
            return new Mark(socket, System.nanoTime());
        }

        /**
         * Waits until other processes will recognise this port as an admin port. Each process briefly caches the list
         * of admin ports, so this method waits for those caches to expire.
         */
        void awaitSeen() {
            long seenNanos = nanos + cacheNanos();
            while (System.nanoTime() - seenNanos < 0) {
                LockSupport.parkNanos(seenNanos - System.nanoTime());
            }
        }

        /** Returns the longest time that other processes may need to notice a new admin port. */
        private static long cacheNanos() {
            try {
                SocketTable.Search pollers = SocketTable.datagramSocketsTo(POLLING.getAddress());
                if (pollers.found().isEmpty() && pollers.examined() <= MAX_SOCKETS) {
                    return FRESH_NANOS;
                }
            } catch (IOException e) {
                log.debug("cannot read the socket table, so it is assumed to be crowded", e);
            }
            return MAX_AGE_NANOS;
        }

        void close() {
            closeMarker(socket);
        }
    }

    private static Closeable openMarker(InetSocketAddress address) throws IOException {
        DatagramChannel channel = DatagramChannel.open(StandardProtocolFamily.INET);
        try {
            return channel.connect(address);
        } catch (IOException e) {
            closeMarker(channel);
            throw e;
        }
    }

    private static void closeMarker(Closeable marker) {
        try {
            marker.close();
        } catch (IOException e) {
            log.debug("cannot close a marker socket", e);
        }
    }

    /** Returns whether a connection to the endpoint would reach an admin address on this machine. */
    public boolean contains(InetSocketAddress endpoint) {
        int port = endpoint.getPort();
        Reading now = reading();
        boolean outdated = now.crowded() && worker.nanoTime() - now.nanos() >= MAX_AGE_NANOS;
        Optional<InetSocketAddress> bound = own.get().filter(address -> address.getPort() == port);
        List<String> users = now.marks().stream()
                .filter(mark -> mark.remote().getPort() == port)
                .map(SocketTable.Entry::userId)
                .toList();
        if (endpoint.isUnresolved() || (!outdated && bound.isEmpty() && users.isEmpty())) {
            return false;
        }
        Boolean verdict = now.verdicts().get(endpoint);
        if (verdict != null && !outdated) {
            return verdict;
        }
        try {
            // Converts an IPv4-mapped address to IPv4 and removes any zone ID.
            InetAddress host = InetAddress.getByAddress(endpoint.getAddress().getAddress());
            if (!isThisHost(host)) {
                now.verdicts().put(endpoint, false);
                return false;
            }
            if (outdated
                    || bound.filter(address -> overlap(address.getAddress(), host))
                            .isPresent()) {
                return true;
            }
            List<SocketTable.Entry> listeners = SocketTable.listeners(new InetSocketAddress(host, port));
            // Any local user can mark a port as an admin port, and could abuse this to block someone else's
            // application. So ignore the mark if a different user is listening on the port.
            boolean admin = listeners.isEmpty()
                    ? !users.isEmpty()
                    : listeners.stream().allMatch(listener -> users.contains(listener.userId()));
            now.verdicts().put(endpoint, admin);
            return admin;
        } catch (IOException unknown) {
            return true;
        }
    }

    private Reading reading() {
        Reading last = reading;
        long age = worker.nanoTime() - last.nanos();
        if (polling.get() ? age < MAX_AGE_NANOS || last.sockets() > maxSocketsWhenOverdue : age < FRESH_NANOS) {
            return last;
        }
        Reading next = read();
        if (next.crowded() && polling.compareAndSet(false, true)) {
            return startPolling();
        }
        return next;
    }

    private Reading startPolling() {
        Closeable marker = () -> {};
        try {
            marker = openMarker(POLLING);
        } catch (IOException e) {
            log.debug("cannot tell other processes that the socket table is being polled", e);
        }
        Closeable opened = marker;
        worker.after(CROWDED_PAUSE, () -> poll(opened));
        // Read again, to find a process that started after the last read but too early to see the marker.
        return read();
    }

    private void poll(Closeable marker) {
        boolean crowded = false;
        try {
            crowded = read().crowded();
        } finally {
            if (crowded) {
                worker.after(CROWDED_PAUSE, () -> poll(marker));
            } else {
                polling.set(false);
                closeMarker(marker);
            }
        }
    }

    private Reading read() {
        long now = worker.nanoTime();
        try {
            SocketTable.Search marks = SocketTable.datagramSocketsTo(MARK);
            Reading next = new Reading(now, marks.examined(), marks.found(), new ConcurrentHashMap<>());
            reading = next;
            return next;
        } catch (IOException e) {
            // Keep the last known admin ports for now. The likely cause is a lack of file descriptors, which also stops
            // us from connecting to any port that we missed.
            return reading;
        }
    }

    private static boolean isThisHost(InetAddress host) throws IOException {
        return host.isLoopbackAddress() || host.isAnyLocalAddress() || NetworkInterface.getByInetAddress(host) != null;
    }

    private static boolean overlap(InetAddress one, InetAddress other) {
        return one.isAnyLocalAddress() || other.isAnyLocalAddress() || one.equals(other);
    }
}
