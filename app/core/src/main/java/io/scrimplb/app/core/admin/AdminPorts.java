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
 * Knows the admin addresses of all load balancers and backends on this machine, so that none becomes an endpoint. An admin address
 * recognises a forwarded HTTP request by its headers, but raw TCP looks like a local client.
 *
 * <p>Each process marks its admin port with a UDP socket that is connected to this port of {@link #MARK}, and never sends anything. Linux
 * lists that socket for all users of the network namespace, and removes it when the process dies. A mark counts only for a listener of
 * the same user, so nobody can block the application of another user. On other systems a process knows only its own admin address.
 *
 * <p>Thread-safe. Takes no lock, and reads only tables that the kernel has in memory, so event loops may ask.
 */
public final class AdminPorts {

    /** An address on loopback that nothing else uses. */
    private static final InetAddress MARK = new InetSocketAddress("127.83.67.76", 0).getAddress();

    /** How long a reading of the marks is used.  */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** Any local user can make the table long. After a reading that takes longer, a worker does the next one, with a pause. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final Duration SLOW_PAUSE = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(AdminPorts.class);

    private final Supplier<Optional<InetSocketAddress>> own;
    private final Worker worker = Worker.named("admin-ports");
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile boolean slow;
    private volatile Reading reading = new Reading(System.nanoTime() - FRESH_NANOS, List.of(), Map.of());

    /** @param verdicts for the endpoints with a marked port */
    private record Reading(long nanos, List<SocketTable.Entry> marks, Map<InetSocketAddress, Boolean> verdicts) {}

    /** @param own the admin address of this process */
    public AdminPorts(Supplier<Optional<InetSocketAddress>> own) {
        this.own = own;
    }

    /** The mark of an admin port. */
    record Mark(Closeable socket, long nanos) {

        /** Marks a port until {@link #close}. */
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

        /** Waits until no process uses a reading from before this mark. */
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

    /** Whether a connection to this endpoint would reach an admin address on this machine. */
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
            // Turns an IPv4-mapped address into IPv4, and drops a zone.
            InetAddress host = InetAddress.getByAddress(endpoint.getAddress().getAddress());
            if (!isThisHost(host)) {
                now.verdicts().put(endpoint, false);
                return false;
            }
            if (bound.filter(address -> overlap(address.getAddress(), host)).isPresent()) {
                return true;
            }
            List<SocketTable.Entry> listeners = SocketTable.listeners(new InetSocketAddress(host, port));
            // Without a listener the admin address is about to open.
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
            // Clients may have used up the file descriptors. That must not make the marks vanish.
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
