package io.scrimplb.app.core.process;

import io.scrimplb.proxy.transport.Prober;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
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
 * Finds out whether programs listen, without a connection that they would see. For this machine it reads the {@link SocketTable}. For other
 * hosts, and for a port that the table lacks, it uses the {@link Prober}. For a UDP port only the table counts, so one of
 * another host is never silent. Thread-safe.
 *
 * @param <T> names a program
 */
public final class PortWatch<T> {
    /** Between two looks at a program that listens. */
    static final Duration PERIOD = Duration.ofSeconds(5);

    /** A program counts as listening for so long without a look at the table, while the numbers of this machine's sockets stay the same. */
    private static final Duration UNCHANGED = Duration.ofSeconds(20);

    /** Between two looks at one that does not listen. */
    static final Duration WHILE_MISSING = Duration.ofSeconds(2);

    /** Between two probes of another host, whatever it answers. Firewalls count them: {@code ufw limit} refuses the sixth in 30 s. */
    static final Duration OTHER_HOST = Duration.ofSeconds(8);

    /** Programs to which one {@link #look} connects. With many, each has its turn less often. */
    static final int MAX_PROBED = 32;

    /** Enough for a lost packet, which is sent again after 1 s. */
    private static final Duration CONNECT = Duration.ofMillis(1_500);

    /** One miss may be a restart. */
    private static final int MISSES = 2;

    /**
     * Why a program cannot be reached.
     *
     * @param instead another address of this machine at which its port is open
     */
    public record Silence(Prober.Result result, Optional<InetAddress> instead) {}

    /**
     * Where a program has to listen.
     *
     * @param addresses one of them is enough; a wildcard stands for any address of this machine
     */
    public record Place(List<InetSocketAddress> addresses, boolean udp) {}

    private static final class Target {
        final boolean udp;
        final List<InetSocketAddress> addresses;
        final List<InetSocketAddress> local;
        long dueNanos;
        int misses;
        boolean done;

        /** The {@link SocketTable#counts} when the table had it last, and that time. */
        String counts = "";

        long listedNanos;
        Optional<InetAddress> instead = Optional.empty();

        Target(Place place, long nowNanos) {
            this.udp = place.udp();
            this.addresses = place.addresses();
            this.local =
                    addresses.stream().filter(one -> isLocal(one.getAddress())).toList();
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

    /** @param once whether to leave a program alone after it has answered */
    public PortWatch(Function<T, Place> places, boolean once) {
        this.places = places;
        this.once = once;
    }

    /** Whether an address belongs to this machine. */
    public static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress()
                    || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** The programs that do not listen. A live view. */
    public Map<T, Silence> silent() {
        return Collections.unmodifiableMap(silent);
    }

    /** Whether a {@link #look} at the same programs as before has anything to do or to tell. */
    public synchronized boolean isBusy(long nowNanos) {
        for (Target target : targets.values()) {
            if (!target.done && nowNanos - target.dueNanos >= 0) {
                return true;
            }
        }
        return skipped || !silent.isEmpty();
    }

    /**
     * Looks at those that are due, and forgets all that are not named. Call it about once a second. Never waits for the network.
     *
     * @return completed when the results are in
     */
    public synchronized CompletableFuture<?> look(Set<T> wanted, long nowNanos) {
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
                // A UDP socket can stop listening without a change of the numbers.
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
            open.sort(Comparator.comparingLong(one -> one.getValue().dueNanos - nowNanos));
            probing =
                    Worker.runOnce("ports", () -> probe(open.subList(0, Math.min(MAX_PROBED, open.size())), nowNanos));
        }
        return probing;
    }

    /** @param tables those that this look has read. The second is read only if the first lacks a program */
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
                        .anyMatch(one -> one.isAnyLocalAddress() || one.equals(listener));
    }

    private void probe(List<Map.Entry<T, Target>> open, long nowNanos) {
        Map<InetSocketAddress, Prober.Result> results = Prober.probeAll(
                open.stream().flatMap(one -> one.getValue().addresses.stream()).toList(), CONNECT);
        for (Map.Entry<T, Target> one : open) {
            List<Prober.Result> own = one.getValue().addresses.stream()
                    .map(address -> results.getOrDefault(address, Prober.Result.TIMED_OUT))
                    .toList();
            found(one.getKey(), one.getValue(), Collections.min(own), nowNanos);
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
            // All at the same time, so that one reading of the table serves them.
            long period = (target.local.isEmpty() ? OTHER_HOST : PERIOD).toNanos();
            target.dueNanos = nowNanos + period - Math.floorMod(nowNanos, period);
        } else if (++target.misses >= MISSES) {
            silent.put(program, new Silence(result, target.instead));
            target.dueNanos = nowNanos + (target.local.isEmpty() ? OTHER_HOST : WHILE_MISSING).toNanos();
        }
    }
}
