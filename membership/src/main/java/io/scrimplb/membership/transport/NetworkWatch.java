package io.scrimplb.membership.transport;

import io.netty.channel.EventLoop;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the loss of a local address, which no connection reports. The check runs on its own thread, because it is slow
 * on a host with many interfaces.
 */
final class NetworkWatch implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(NetworkWatch.class);

    /** The number of {@code sweep} calls per network check. */
    private static final int SWEEPS_PER_CHECK = 4;

    /** With no connections or listen addresses to watch, the network is checked only once per 20 sweep intervals. */
    private static final int UNUSED_SWEEPS = 20;

    private final EventLoop loop;
    private final Connections connections;
    private final LostAddresses connected = new LostAddresses(HostAddresses::has);
    private final LostAddresses listening = new LostAddresses(HostAddresses::has);
    private volatile Set<InetAddress> listenAddresses = Set.of();
    private final AtomicBoolean checking = new AtomicBoolean();
    private final ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
        Thread created = new Thread(task, "scrimp-paths");
        created.setDaemon(true);
        return created;
    });
    private volatile Consumer<ClusterProblem> problemListener = message -> {};

    // Accessed only on the event loop.
    private Set<InetAddress> checked = Set.of();
    private int sweeps;

    NetworkWatch(EventLoop loop, Connections connections) {
        this.loop = loop;
        this.connections = connections;
    }

    /**
     * Starts watching the cluster port's addresses. Call it once, before the first {@link #sweep}.
     *
     * @param addresses the local addresses at which other members reach the cluster port; empty if the port is bound to
     *     all addresses
     */
    void watchListening(Set<InetAddress> addresses) {
        // Record the initial state now, so that losing an address before the first check is noticed.
        listening.check(addresses);
        listenAddresses = addresses;
    }

    /**
     * Detects when this host loses an IP address that is in use. Connections from such an address stall without any
     * error. Detecting the loss lets this member reconnect, often before the others notice. Not thread-safe.
     */
    static final class LostAddresses {
        private final Predicate<InetAddress> onThisHost;

        /**
         * The addresses found on a network interface at the last check. Only these can be reported as lost. This avoids
         * false alarms with Linux AnyIP, where addresses work without being on an interface.
         */
        private Set<InetAddress> had = Set.of();

        LostAddresses(Predicate<InetAddress> onThisHost) {
            this.onThisHost = onThisHost;
        }

        /**
         * Checks for lost addresses.
         *
         * @param used the local addresses currently in use
         * @return the addresses that have disappeared since the last check
         */
        Set<InetAddress> check(Set<InetAddress> used) {
            Set<InetAddress> here = new HashSet<>();
            Set<InetAddress> lost = new HashSet<>();
            for (InetAddress address : used) {
                if (onThisHost.test(address)) {
                    here.add(address);
                } else if (had.contains(address)) {
                    lost.add(address);
                }
            }
            had = here;
            return lost;
        }
    }

    /**
     * Starts a background check if one is due. Must be called on the event loop.
     *
     * @param overdue true to force a check after a long pause between calls; see {@link #sweepsPerCheckWhenAlone}
     */
    void sweep(boolean overdue) {
        if (listenAddresses.isEmpty() && checked.isEmpty() && connections.isEmpty()) {
            return;
        }
        Set<InetAddress> used = new HashSet<>();
        boolean due = ++sweeps >= SWEEPS_PER_CHECK || overdue;
        for (MemberConnection connection : connections.all()) {
            InetAddress address = connection.local();
            if (address != null) {
                used.add(address);
            }
        }
        due |= !used.equals(checked);
        if (due && checking.compareAndSet(false, true)) {
            sweeps = 0;
            checked = used;
            try {
                thread.execute(() -> check(used));
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                checking.set(false);
            }
        }
    }

    /**
     * While there are no connections, {@code sweep} can be called less often. Returns the factor by which the caller
     * may lengthen its interval.
     */
    int sweepsPerCheckWhenAlone() {
        return listenAddresses.isEmpty() ? UNUSED_SWEEPS : SWEEPS_PER_CHECK;
    }

    /** Sets the listener for messages to the operator. */
    void onProblem(Consumer<ClusterProblem> next) {
        problemListener = next;
    }

    private void check(Set<InetAddress> used) {
        try {
            Set<InetAddress> lost = connected.check(used);
            if (!lost.isEmpty()) {
                String addresses =
                        lost.stream().map(InetAddress::getHostAddress).sorted().collect(Collectors.joining(", "));
                log.info("this host lost the address {}: reconnecting to the cluster", addresses);
                loop.execute(() -> connections.abortFrom(lost));
            }
            for (InetAddress gone : listening.check(listenAddresses)) {
                report(ClusterProblem.Kind.ADDRESS_LOST.of(
                        "this host lost the address " + gone.getHostAddress()
                                + ", to which the cluster port is bound, so other members cannot connect",
                        "if this load balancer does not switch to another address automatically, restore the lost"
                                + " address or restart the load balancer"));
            }

        } catch (RejectedExecutionException e) {
            log.debug("skipped the network check", e);
        } catch (RuntimeException e) {
            log.error("checking the network failed; trying again", e);
        } catch (OutOfMemoryError e) {
            // Retry on the next check.
        } finally {
            checking.set(false);
        }
    }

    private void report(ClusterProblem problem) {
        log.warn("{}", problem);
        problemListener.accept(problem);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
