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
 * Detects the admin addresses of all load balancers and backends on this machine, so that they cannot be used as
 * endpoints. Otherwise, a remote client could reach an admin server through a TCP application and be trusted as a local
 * client.
 *
 * <p>Each process advertises its admin port with a <em>marker</em>: an idle UDP socket connected to the same port
 * number at {@link #MARK}. Linux lists this socket for all users of the network namespace, and removes it when the
 * process dies. On other systems, a process knows only its own admin address.
 *
 * <p>A marker counts only if the same user owns the listener on that port, so nobody can block another user's
 * application.
 *
 * <p>Thread-safe. Event loops may call this class, because it takes no locks and reads only in-memory kernel tables.
 */
public final class AdminPorts {

    /**
     * An otherwise unused loopback address through which processes advertise their admin ports. For example, a process
     * with admin port 9000 connects a UDP socket to port 9000 of this address. Other processes see that socket in the
     * kernel's socket table.
     */
    private static final InetAddress MARK = new InetSocketAddress("127.83.67.76", 0).getAddress();

    /** How long the list of ports that local processes have marked as admin ports is cached. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /**
     * A read of the kernel's socket table counts as slow if it takes longer than this. Any local user can cause that by
     * opening many sockets. While reads are slow, they run less often and on a worker thread, so that they do not block
     * an event loop.
     */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final Duration SLOW_PAUSE = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(AdminPorts.class);

    private final Supplier<Optional<InetSocketAddress>> own;
    private final Worker worker = Worker.named("admin-ports");
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile boolean slow;
    private volatile Reading reading = new Reading(System.nanoTime() - FRESH_NANOS, List.of(), Map.of());

    /**
     * A snapshot of the UDP sockets with which local processes mark their admin ports.
     *
     * @param verdicts caches whether an endpoint is an admin address, for endpoints whose port is marked
     */
    private record Reading(long nanos, List<SocketTable.Entry> marks, Map<InetSocketAddress, Boolean> verdicts) {}

    /**
     * Creates the detector.
     *
     * @param own supplies the admin address of this process
     */
    public AdminPorts(Supplier<Optional<InetSocketAddress>> own) {
        this.own = own;
    }

    /** The UDP socket that marks a port as an admin port. */
    record Mark(Closeable socket, long nanos) {

        /**
         * Opens a UDP socket that shows other local processes that the port is an admin port, until {@link #close} is
         * called.
         */
        static Mark of(int port) {
            Closeable socket = () -> {};
            try {
                if (SocketTable.isAvailable()) {
                    DatagramChannel channel = DatagramChannel.open(StandardProtocolFamily.INET);
                    socket = channel;
                    channel.connect(new InetSocketAddress(MARK, port));
                }
            } catch (IOException e) {
                log.warn(
                        "cannot mark port {} as an admin address ({}), so other processes on this machine"
                                + " may forward raw TCP to it; set admin-token",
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
            while (System.nanoTime() - nanos < FRESH_NANOS) {
                LockSupport.parkNanos(nanos + FRESH_NANOS - System.nanoTime());
            }
        }

        void close() {
            try {
                socket.close();
            } catch (IOException e) {
                log.debug("cannot close the marker of the admin port", e);
            }
        }
    }

    /** Returns whether a connection to the endpoint would reach an admin address on this machine. */
    public boolean contains(InetSocketAddress endpoint) {
        int port = endpoint.getPort();
        Reading now = reading();
        Optional<InetSocketAddress> bound = own.get().filter(address -> address.getPort() == port);
        List<String> users = now.marks().stream()
                .filter(mark -> mark.remote().getPort() == port)
                .map(SocketTable.Entry::userId)
                .toList();
        if (endpoint.isUnresolved() || (bound.isEmpty() && users.isEmpty())) {
            return false;
        }
        Boolean verdict = now.verdicts().get(endpoint);
        if (verdict != null) {
            return verdict;
        }
        try {
            // Converts an IPv4-mapped address to IPv4 and removes any zone ID.
            InetAddress host = InetAddress.getByAddress(endpoint.getAddress().getAddress());
            if (!isThisHost(host)) {
                now.verdicts().put(endpoint, false);
                return false;
            }
            if (bound.filter(address -> overlap(address.getAddress(), host)).isPresent()) {
                return true;
            }
            List<SocketTable.Entry> listeners = SocketTable.listeners(new InetSocketAddress(host, port));
            // Any local user can advertise any port as an admin port, so check that those who did also own the
            // listening sockets. If nothing listens yet, assume that it is an admin port, because a process advertises
            // its port just before binding it.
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
        if (System.nanoTime() - last.nanos() < FRESH_NANOS) {
            return last;
        }
        if (!slow) {
            return read();
        }
        if (refreshing.compareAndSet(false, true)) {
            worker.execute(() -> {
                read();
                worker.after(SLOW_PAUSE, () -> refreshing.set(false));
            });
        }
        return last;
    }

    private Reading read() {
        Reading last = reading;
        long now = System.nanoTime();
        List<SocketTable.Entry> marks;
        try {
            marks = SocketTable.datagramSockets().stream()
                    .filter(socket -> socket.remote().getAddress().equals(MARK))
                    .toList();
        } catch (IOException e) {
            // The read can fail because clients have exhausted the file descriptors. Keep the previous list of admin
            // ports in that case.
            marks = last.marks();
        }
        Reading next = new Reading(now, marks, new ConcurrentHashMap<>());
        reading = next;
        slow = System.nanoTime() - now > SLOW_NANOS;
        return next;
    }

    private static boolean isThisHost(InetAddress host) throws IOException {
        return host.isLoopbackAddress() || host.isAnyLocalAddress() || NetworkInterface.getByInetAddress(host) != null;
    }

    private static boolean overlap(InetAddress one, InetAddress other) {
        return one.isAnyLocalAddress() || other.isAnyLocalAddress() || one.equals(other);
    }
}
