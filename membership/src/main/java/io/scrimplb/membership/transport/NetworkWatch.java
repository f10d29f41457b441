package io.scrimplb.membership.transport;

import io.netty.channel.EventLoop;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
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
 * Checks for network faults that no connection reports: this host has lost an address, or a path drops
 * big packets. Has a thread of its own, because these checks are slow on a host with many interfaces or connections.
 */
final class NetworkWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NetworkWatch.class);

    /** Sweeps between two checks while nothing points to a fault. */
    private static final int CALM_SWEEPS = 4;

    private final EventLoop loop;
    private final Connections connections;
    private final LostAddresses connected = new LostAddresses(HostAddresses::has);
    private final LostAddresses listening = new LostAddresses(HostAddresses::has);
    private final Set<InetAddress> listenAddresses;
    private final BlackHoleDetector blackHoles = new BlackHoleDetector();
    private final AtomicBoolean checking = new AtomicBoolean();
    private final ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
        Thread created = new Thread(task, "scrimp-paths");
        created.setDaemon(true);
        return created;
    });
    private volatile Consumer<ClusterProblem> trouble = message -> {};

    // Only for the event loop.
    private Set<InetAddress> checked = Set.of();
    private int sweeps;

    /** @param listenAddresses addresses of the cluster port that others need to reach; empty if it listens on all */
    NetworkWatch(EventLoop loop, Connections connections, Set<InetAddress> listenAddresses) {
        this.loop = loop;
        this.connections = connections;
        this.listenAddresses = listenAddresses;
        // Now: the loss of an address before the first check would go unnoticed.
        listening.check(listenAddresses);
    }

    /**
     * Finds the addresses in use that this host has lost. The kernel reports no error for their connections, it only
     * stops sending. A new connection takes milliseconds, so the other members need not notice. Used by one thread.
     */
    static final class LostAddresses {
        private final Predicate<InetAddress> onThisHost;

        /**
         * Addresses that this host had at the last check. One that it never had may work all the same (AnyIP routes).
         */
        private Set<InetAddress> had = Set.of();

        LostAddresses(Predicate<InetAddress> onThisHost) {
            this.onThisHost = onThisHost;
        }

        /**
         * @param used local addresses that are in use now
         * @return those that were on this host at the last check and are gone now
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

    /** Begins a check if one is due. An unanswered ping makes it due, which leaves time to reconnect before the others suspect this member. On the event loop. */
    void sweep() {
        long now = System.nanoTime();
        Set<InetAddress> used = new HashSet<>();
        List<BlackHoleDetector.Suspect> suspects = new ArrayList<>();
        boolean due = ++sweeps >= CALM_SWEEPS;
        for (MemberConnection connection : connections.all()) {
            InetAddress address = connection.local();
            if (address != null) {
                used.add(address);
            }
            connection.blackHoleSuspect(now).ifPresent(suspects::add);
            due |= connection.liveness().silentSincePing();
        }
        due |= !used.equals(checked) || (!suspects.isEmpty() && sweeps > 1);
        if (due && checking.compareAndSet(false, true)) {
            sweeps = 0;
            checked = used;
            try {
                thread.execute(() -> check(used, suspects));
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                checking.set(false);
            }
        }
    }

    /** Sets who gets the messages for the operator. */
    void onTrouble(Consumer<ClusterProblem> next) {
        trouble = next;
    }

    private void check(Set<InetAddress> used, List<BlackHoleDetector.Suspect> suspects) {
        try {
            Set<InetAddress> lost = connected.check(used);
            if (!lost.isEmpty()) {
                String addresses =
                        lost.stream().map(InetAddress::getHostAddress).sorted().collect(Collectors.joining(", "));
                LOG.info("this host lost the address {}: reconnecting to the cluster", addresses);
                loop.execute(() -> connections.abortFrom(lost));
            }
            for (InetAddress gone : listening.check(listenAddresses)) {
                report(
                        ClusterProblem.Kind.ADDRESS_LOST.of(
                                "this host lost the address " + gone.getHostAddress()
                                        + ", to which the cluster port is bound, so other members cannot connect",
                                "restore the address, or restart this load balancer if it does not switch to another address automatically"));
            }

            blackHoles.check(suspects).forEach(this::report);
        } catch (RejectedExecutionException e) {
            LOG.debug("skipped the network check", e);
        } catch (RuntimeException e) {
            LOG.error("checking the network failed; trying again", e);
        } catch (OutOfMemoryError e) {
            // There may be memory next time.
        } finally {
            checking.set(false);
        }
    }

    private void report(ClusterProblem problem) {
        LOG.warn("{}", problem);
        trouble.accept(problem);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
