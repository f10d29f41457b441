package io.scrimplb.app.platform.peers;

import static io.scrimplb.app.platform.peers.KnownBalancers.address;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.peers.RosterMessage.Entry;
import io.scrimplb.app.platform.peers.RosterMessage.State;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks all known load balancers, both current cluster members and absent members that may return. Majorities are
 * calculated over this set. Load balancers exchange their rosters and persist them across restarts. Thread-safe; only
 * {@link #open} and {@link #close} block.
 *
 * <p>This class does the saving, sending and expiring. The rules are in {@link KnownBalancers}. The same messages also
 * feed {@link PeerClocks} and {@link DrainingProcesses}.
 */
public final class Roster implements AutoCloseable {
    /** The name of the saved roster. Every load balancer that has run in its present cluster has this file. */
    public static final String FILE = "load-balancers.json";

    /** How long an absent load balancer stays in the roster, counted from when this process noticed the absence. */
    static final Duration MAX_AWAY = Duration.ofDays(7);

    /**
     * How long a load balancer stays in the roster after a clean shutdown. The time is short because each absent load
     * balancer makes a majority harder to reach.
     */
    static final Duration MAX_STOPPED = Duration.ofHours(1);

    /**
     * Defines how load balancers exchange their lists of known peers. These messages also reveal wrong clocks, so they are
     * sent even when no list has changed.
     */
    private static final TableDefinition<RosterMessage> DEFINITION = TableDefinition.of(
                    "roster", RosterMessage.CODEC.lines(), message -> "roster")
            .withFetch(TableDefinition.Fetch.EVERYTHING)
            .withInterval(Duration.ofSeconds(15));

    /** The time allowed for a handover from an old process to a new process. */
    public static final Duration REPLACEMENT = Duration.ofSeconds(30);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private final Peers peers;
    private final TableExchange<RosterMessage> exchange;
    private final SavedState file;
    private final Worker worker;
    private final InstantSource clock;
    private final DrainingProcesses draining;

    // Guarded by this.
    private final KnownBalancers known = new KnownBalancers();
    private final PeerClocks clocks = new PeerClocks();
    private final Map<Entry, Worker.Scheduled> expiries = new HashMap<>();
    private final Set<String> orchestrators = new HashSet<>();
    private boolean servesClients = true;
    private List<Entry> saved = List.of();
    private BooleanSupplier missesSeed = () -> false;
    private Duration drainTime = Duration.ZERO;

    public Roster(Peers peers, SavedStates files, Worker worker, InstantSource clock) {
        this.peers = peers;
        this.exchange = new TableExchange<>(DEFINITION, new Storage(), peers, worker);
        this.file = files.file(
                FILE, "after a restart, this load balancer will not know which other load balancers are absent");
        this.worker = worker;
        this.clock = clock;
        this.draining = new DrainingProcesses(worker);
    }

    /** Loads the saved roster and starts tracking the cluster. */
    public void open() {
        file.read(RosterMessage.CODEC.decoder()::decode).ifPresent(this::restore);
        peers.watch(Runnable::run, this::viewChanged);
        exchange.open(null);
    }

    /** Returns whether the saved roster has another load balancer that serves clients, or cannot be read and so may have one. Blocks. */
    public static boolean mayKnowOthers(StateDirectory state) {
        try {
            Optional<String> text = state.below(SavedStates.DIRECTORY).read(FILE);
            if (text.isEmpty()) {
                return false;
            }
            RosterMessage last = RosterMessage.CODEC.decoder().decode(text.get());
            return last.entries().stream()
                    .filter(entry -> !last.orchestrators().contains(entry.address()))
                    .anyMatch(entry -> KnownBalancers.isOther(entry, last.self()));
        } catch (IOException | RuntimeException reportedByOpen) {
            return true;
        }
    }

    private synchronized void restore(RosterMessage last) {
        known.restore(last);
        orchestrators.addAll(last.orchestrators());
    }

    /** Sets whether this process opens ports for clients, which an orchestrator does not. Call before {@link #open}. */
    public synchronized void setServesClients(boolean serves) {
        servesClients = serves;
    }

    /** Returns whether a peer has said, now or in an earlier run, that it serves no clients. */
    public synchronized boolean isOrchestrator(Member peer) {
        return orchestrators.contains(address(peer));
    }

    /**
     * Sets a callback that tells whether any seed address is unreachable. An unreachable seed may be a load balancer
     * that this roster does not know about.
     *
     * @param check the callback, which must not block
     */
    public synchronized void setMissingSeedCheck(BooleanSupplier check) {
        missesSeed = check;
    }

    /** Returns the wall clock by which shared state is stamped and expires. */
    public InstantSource clock() {
        return clock;
    }

    /**
     * Returns the stamp for a change of shared state, in epoch milliseconds. The change with the later stamp wins.
     *
     * @param previousMillis the stamp of the value that the change replaces, or 0. The result is always greater
     */
    public long stampAfter(long previousMillis) {
        return Math.max(clock.millis(), previousMillis + 1);
    }

    /** Returns a warning for each load balancer in the cluster whose clock differs from ours by 5 seconds or more. */
    public synchronized List<Problem> clockProblems() {
        return clocks.problems(known.presentNames());
    }

    private synchronized void viewChanged(PeerView view) {
        if (!address(view.self()).equals(known.self())) {
            // Force a save, so that the file records our new address. After a restart, we need that address to tell our
            // own entry from the entry of an absent peer.
            saved = List.of();
        }
        known.viewChanged(view);
        clocks.retain(known.presentNames().keySet());
        // If a new member reuses a departed process's address and port, assume that the old process has exited.
        view.joined().forEach(member -> draining.removeAt(address(member)));
        publish();
    }

    private synchronized void received(Member from, RosterMessage message) {
        clocks.setAhead(address(from), Duration.ofMillis(message.clockMillis() - clock.millis()));
        known.mergeAll(message.entries());
        boolean changed = message.orchestrators().contains(message.self())
                ? orchestrators.add(address(from))
                : orchestrators.remove(address(from));
        if (changed) {
            // Force a save.
            saved = List.of();
        }
        if (message.drainMillis() > 0) {
            draining.addPeer(from, Duration.ofMillis(message.drainMillis()));
        }
        publish();
    }

    /**
     * Records that this process has replaced another process, which is still draining its requests.
     *
     * @param runs tests whether the old process is still running; must not block
     * @param limit how long the old process may still have requests
     */
    public synchronized void replaced(BooleanSupplier runs, Duration limit) {
        draining.addPredecessor(runs, limit);
    }

    /** Saves the roster and sends it to the other load balancers, if it has changed. */
    private void publish() {
        planExpiries();
        List<Entry> now = known.entries();
        if (!now.equals(saved)) {
            saved = now;
            RosterMessage state = message();
            var unused = file.save(() -> RosterMessage.CODEC.encoder().apply(state));
            if (known.hasPresentPeer()) {
                worker.execute(this::send);
            }
        }
    }

    private void planExpiries() {
        List<Entry> away = known.absent();
        expiries.forEach((entry, expiry) -> {
            if (!away.contains(entry)) {
                expiry.cancel();
            }
        });
        expiries.keySet().retainAll(away);
        for (Entry entry : away) {
            Duration limit = entry.state() == State.STOPPED ? MAX_STOPPED : MAX_AWAY;
            expiries.computeIfAbsent(entry, first -> worker.after(limit, () -> forget(Set.of(entry.address()))));
        }
    }

    private void send() {
        exchange.push(List.of(message()));
    }

    private synchronized RosterMessage message() {
        List<String> withoutClients = known.entries().stream()
                .map(Entry::address)
                .filter(address -> address.equals(known.self()) ? !servesClients : orchestrators.contains(address))
                .toList();
        return new RosterMessage(known.self(), clock.millis(), drainTime.toMillis(), known.entries(), withoutClients);
    }

    /** Returns the sorted names of the load balancers in the cluster, including this one. */
    public synchronized List<String> present() {
        return known.presentNames().values().stream().sorted().toList();
    }

    /** Returns the sorted names of the known load balancers that are not in the cluster. */
    public synchronized List<String> away() {
        return known.absentNames(entry -> true);
    }

    /** Returns the cluster addresses of the other known load balancers. */
    public synchronized List<String> otherAddresses() {
        return known.otherAddresses();
    }

    /**
     * Returns the absent load balancers (see {@link #away}) that did not announce a shutdown. They may just be cut off
     * by a network partition and still be serving clients.
     */
    public synchronized List<String> unreachable() {
        return known.absentNames(entry -> entry.state() == State.ACTIVE);
    }

    /**
     * Returns the load balancers that have left the cluster without notice.
     *
     * @return the names or addresses to pass to {@link #forget}, keyed by display name
     */
    public synchronized Map<String, String> lost() {
        Map<String, String> lost = new TreeMap<>();
        for (Entry entry : known.absent()) {
            if (entry.state() == State.ACTIVE && !draining.isAt(entry.address())) {
                String shown = known.displayName(entry.name(), entry.address());
                lost.put(shown, shown.equals(entry.name()) ? shown : entry.address());
            }
        }
        return lost;
    }

    /**
     * Returns the names of the absent load balancers that may still be forwarding requests. They may be cut off by the
     * network, or still draining after a shutdown.
     */
    public synchronized List<String> unaccounted() {
        return Stream.concat(unreachable().stream(), draining.names().stream())
                .distinct()
                .toList();
    }

    /**
     * Returns whether more than half of the known load balancers are in the cluster. Returns true if no other load
     * balancer is known.
     */
    public synchronized boolean hasMajority() {
        return known.hasMajority();
    }

    /**
     * Reports which load balancers have saved a change, and why the others have not.
     *
     * @param stored the IDs of the peers that have saved the change. Our own ID is implied
     * @param reasons error messages by load balancer ID. These override {@code stored}
     */
    public synchronized Replication replication(Set<String> stored, Map<String, String> reasons) {
        return known.replication(stored, reasons, missesSeed);
    }

    /**
     * Removes an absent load balancer that is not expected to return. It is added again if it does return.
     *
     * @param name a name returned by {@link #away}, a host name or a cluster address
     * @return whether a matching absent load balancer was found
     */
    public synchronized boolean forget(String name) {
        return forget(known.absent().stream()
                .filter(entry -> List.of(
                                entry.name(), entry.address(), known.displayName(entry.name(), entry.address()))
                        .contains(name))
                .map(Entry::address)
                .collect(Collectors.toSet()));
    }

    private synchronized boolean forget(Set<String> addresses) {
        known.forget(addresses);
        publish();
        return !addresses.isEmpty();
    }

    /**
     * Tells the peers that this load balancer is stopping, and closes the roster.
     *
     * @param inFlight how long in-flight requests may still take, or zero if there are none
     */
    public void leave(Duration inFlight) {
        synchronized (this) {
            drainTime = inFlight;
            known.markSelfStopped();
        }
        send();
        close();
    }

    /**
     * Tells the peers that a new process is about to take over, and then closes the roster. This process keeps serving
     * in the meantime.
     */
    public void release() {
        synchronized (this) {
            drainTime = REPLACEMENT;
        }
        send();
        close();
    }

    @Override
    public void close() {
        worker.close(CLOSE_LIMIT);
    }

    private final class Storage implements TableStorage<RosterMessage> {
        @Override
        public CompletableFuture<TableSnapshot<RosterMessage>> read() {
            return CompletableFuture.completedFuture(DEFINITION.snapshot(List.of(message())));
        }

        @Override
        public CompletableFuture<?> merge(Optional<Member> sender, List<RosterMessage> messages) {
            messages.forEach(message -> received(sender.orElseThrow(), message));
            return CompletableFuture.completedFuture(true);
        }
    }

    /** Returns whether the cluster has no other load balancer, present or away. */
    public boolean isAlone() {
        return present().size() + away().size() < 2;
    }
}
