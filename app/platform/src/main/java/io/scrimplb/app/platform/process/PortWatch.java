package io.scrimplb.app.platform.process;

import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Checks whether programs are listening on their ports. Thread-safe.
 *
 * <p>A local port is first looked up in the kernel's {@link SocketTable}, which does not disturb the program. A TCP
 * port that is not listed there, or is on another host, is tested over the network with the {@link Prober}.
 *
 * <p>A UDP port on another host cannot be checked, and is assumed to be open.
 *
 * @param <T> the key that identifies a program
 */
public final class PortWatch<T> {
    /** Interval between checks of a program that is listening. */
    static final Duration PERIOD = Duration.ofSeconds(5);

    /**
     * How long to cache a successful lookup in the kernel's socket table. The cached result is discarded earlier if the
     * number of sockets on the machine changes.
     */
    private static final Duration UNCHANGED = Duration.ofSeconds(20);

    /** Interval between checks of a program that is not listening. */
    static final Duration WHILE_MISSING = Duration.ofSeconds(2);

    /**
     * Interval between probes of a remote host. It is long enough to stay below firewall rate limits. For example,
     * {@code ufw limit} allows only five connections in 30 s.
     */
    static final Duration OTHER_HOST = Duration.ofSeconds(8);

    /** Maximum number of programs probed per {@link #look}. If there are more, each is probed less often. */
    static final int MAX_PROBED = 32;

    /** The connect timeout, which allows for one retransmission after 1 s. */
    private static final Duration CONNECT = Duration.ofMillis(1_500);

    /** Number of failed checks before a program is reported. A single failure may just be a restart. */
    private static final int MISSES = 2;

    /**
     * Describes a failure to find a program listening at its expected address.
     *
     * @param instead another local address on which the same port is open, if any. It suggests that the program is
     *     bound to the wrong address
     */
    public record Silence(Prober.Result result, Optional<InetAddress> instead) {}

    /**
     * Where a program is expected to listen.
     *
     * @param addresses the program must listen on at least one of these addresses. A wildcard matches any local address
     */
    public record Place(List<InetSocketAddress> addresses, boolean udp) {}

    private static final class Target {
        final boolean udp;
        final List<InetSocketAddress> addresses;
        final List<InetSocketAddress> local;
        long dueNanos;
        int misses;
        boolean done;

        /**
         * The number of sockets on this machine when the program was last seen listening; see {@link
         * SocketTable#counts}. While the number stays the same, the program is probably still listening, so we can skip
         * a full search.
         */
        String counts = "";

        long listedNanos;
        Optional<InetAddress> instead = Optional.empty();

        Target(Place place, long nowNanos) {
            this.udp = place.udp();
            this.addresses = place.addresses();
            this.local = addresses.stream()
                    .filter(address -> isLocal(address.getAddress()))
                    .toList();
            this.dueNanos = nowNanos;
            this.done = udp && (local.size() < addresses.size() || !SocketTable.isAvailable());
        }
    }

    private final Function<T, Place> places;
    private final boolean once;
    private final Map<T, Target> targets = new HashMap<>();
    private final Map<T, Silence> silent = new ConcurrentHashMap<>();
    private boolean skipped;
    private CompletableFuture<?> probing = CompletableFuture.completedFuture(true);

    /**
     * Creates a watch.
     *
     * @param once whether to stop checking a program once it has been found listening
     */
    public PortWatch(Function<T, Place> places, boolean once) {
        this.places = places;
        this.once = once;
    }

    /** Returns whether an address belongs to this machine. */
    public static boolean isLocal(InetAddress address) {
        return address.isAnyLocalAddress() || HostAddresses.isLocal(address);
    }

    /** Returns a live view of the programs that are not listening. */
    public Map<T, Silence> silent() {
        return Collections.unmodifiableMap(silent);
    }

    /**
     * Returns whether {@link #look} should be called now. That is the case if a check is due or was skipped, or if any
     * program is currently reported as not listening.
     */
    public synchronized boolean isBusy(long nowNanos) {
        for (Target target : targets.values()) {
            if (!target.done && nowNanos - target.dueNanos >= 0) {
                return true;
            }
        }
        return skipped || !silent.isEmpty();
    }

    /**
     * Checks the programs that are due and forgets all programs not in {@code wanted}. Call this about once a second.
     * It never blocks on the network.
     *
     * @return a future that completes when the results are available
     */
    public synchronized CompletableFuture<?> look(Set<T> wanted, long nowNanos) {
        if (wanted.isEmpty() && targets.isEmpty() && !skipped) {
            return probing;
        }
        targets.keySet().retainAll(wanted);
        silent.keySet().retainAll(wanted);
        skipped = !probing.isDone();
        if (skipped) {
            return probing;
        }
        Map<String, Map<Integer, List<InetAddress>>> tables = new HashMap<>();
        List<Map.Entry<T, Target>> open = new ArrayList<>();
        String counts = "";
        for (T program : wanted) {
            Target target = targets.computeIfAbsent(program, key -> new Target(places.apply(key), nowNanos));
            if (target.done || nowNanos - target.dueNanos < 0) {
                continue;
            }
            counts = counts.isEmpty() && !target.local.isEmpty() ? SocketTable.counts() : counts;
            if (!counts.isEmpty()
                    && counts.equals(target.counts)
                    && nowNanos - target.listedNanos < UNCHANGED.toNanos()) {
                found(program, target, Prober.Result.LISTENING, nowNanos);
                continue;
            }
            target.counts = "";
            if (isInTables(target, tables)) {
                // Searching the socket table is expensive, so later checks skip it while the number of TCP sockets
                // stays the same. We have no such shortcut for UDP.
                target.counts = target.udp ? "" : counts;
                target.listedNanos = nowNanos;
                found(program, target, Prober.Result.LISTENING, nowNanos);
            } else if (target.udp) {
                found(program, target, Prober.Result.REFUSED, nowNanos);
            } else {
                open.add(Map.entry(program, target));
            }
        }
        if (!open.isEmpty()) {
            open.sort(Comparator.comparingLong(entry -> entry.getValue().dueNanos - nowNanos));
            probing =
                    Worker.runOnce("ports", () -> probe(open.subList(0, Math.min(MAX_PROBED, open.size())), nowNanos));
        }
        return probing;
    }

    /**
     * Returns whether the socket tables contain a listener for the target.
     *
     * @param tables caches the tables read during this check. The IPv6 table is read only if the IPv4 table has no
     *     match
     */
    private static boolean isInTables(Target target, Map<String, Map<Integer, List<InetAddress>>> tables) {
        if (target.local.isEmpty()) {
            return false;
        }
        target.instead = Optional.empty();
        for (String table : SocketTable.tables(target.udp)) {
            for (InetAddress host : tables.computeIfAbsent(table, PortWatch::listening)
                    .getOrDefault(target.local.get(0).getPort(), List.of())) {
                if (covers(host, target)) {
                    return true;
                }
                target.instead = Optional.of(host);
            }
        }
        return false;
    }

    private static Map<Integer, List<InetAddress>> listening(String table) {
        Map<Integer, List<InetAddress>> byPort = new HashMap<>();
        for (SocketTable.Entry socket : SocketTable.listeners(List.of(table))) {
            byPort.computeIfAbsent(socket.local().getPort(), port -> new ArrayList<>())
                    .add(socket.local().getAddress());
        }
        return byPort;
    }

    private static boolean covers(InetAddress listener, Target target) {
        return listener.isAnyLocalAddress()
                || target.local.stream()
                        .map(InetSocketAddress::getAddress)
                        .anyMatch(address -> address.isAnyLocalAddress() || address.equals(listener));
    }

    private void probe(List<Map.Entry<T, Target>> open, long nowNanos) {
        Map<InetSocketAddress, Prober.Result> results = Prober.probeAll(
                open.stream()
                        .flatMap(entry -> entry.getValue().addresses.stream())
                        .toList(),
                CONNECT);
        for (Map.Entry<T, Target> entry : open) {
            List<Prober.Result> own = entry.getValue().addresses.stream()
                    .map(address -> results.getOrDefault(address, Prober.Result.TIMED_OUT))
                    .toList();
            found(entry.getKey(), entry.getValue(), Collections.min(own), nowNanos);
        }
    }

    private synchronized void found(T program, Target target, Prober.Result result, long nowNanos) {
        if (!target.equals(targets.get(program))) {
            return;
        }
        if (result == Prober.Result.LISTENING) {
            silent.remove(program);
            target.misses = 0;
            target.done = once;
            // Schedule the next check at a multiple of the period. All programs then become due together and share one
            // read of the kernel's socket table.
            long period = (target.local.isEmpty() ? OTHER_HOST : PERIOD).toNanos();
            target.dueNanos = nowNanos + period - Math.floorMod(nowNanos, period);
        } else if (++target.misses >= MISSES) {
            silent.put(program, new Silence(result, target.instead));
            target.dueNanos = nowNanos + (target.local.isEmpty() ? OTHER_HOST : WHILE_MISSING).toNanos();
        }
    }
}
