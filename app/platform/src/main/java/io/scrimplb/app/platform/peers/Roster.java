package io.scrimplb.app.platform.peers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.peers.RosterMessage.Entry;
import io.scrimplb.app.platform.peers.RosterMessage.State;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks all known load balancers, both current cluster members and absent members that may return. Majorities are
 * calculated over this set. Load balancers exchange their rosters and persist them across restarts. Thread-safe; only
 * {@link #open} and {@link #close} block.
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
     * Maximum number of entries. Above the limit, entries in the state {@code FORGOTTEN} are evicted first, followed by
     * those in the state {@code STOPPED}.
     */
    static final int MAX_ENTRIES = 50;

    /**
     * Defines how load balancers exchange their lists of known peers. These messages also reveal wrong clocks, so they are sent even when no list has changed.
     */
    private static final TableDefinition<RosterMessage> DEFINITION = TableDefinition.of(
                    "roster", RosterMessage.CODEC.lines(), message -> "roster")
            .withFetch(TableDefinition.Fetch.EVERYTHING)
            .withInterval(Duration.ofSeconds(15));

    /** The time allowed for a handover from an old process to a new process. */
    public static final Duration REPLACEMENT = Duration.ofSeconds(30);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    /** Smaller differences between clocks are harmless, and may be mere network delay. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    private record Finishing(String name, String address, BooleanSupplier runs) {}

    private final Peers peers;
    private final TableExchange<RosterMessage> exchange;
    private final SavedState file;
    private final Worker worker;
    private final InstantSource clock;

    // Guarded by this. The keys are cluster addresses.
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Map<Entry, Worker.Scheduled> expiries = new HashMap<>();
    private final Map<String, Duration> clocksAhead = new TreeMap<>();

    /** Processes that have left the cluster and may still have requests in flight, by id. */
    private final Map<String, Finishing> finishing = new HashMap<>();

    private Map<String, Member> present = Map.of();
    private String self = "";
    private List<Entry> saved = List.of();
    private boolean stopping;
    private BooleanSupplier missesSeed = () -> false;
    private Duration drainTime = Duration.ZERO;

    public Roster(Peers peers, SavedStates files, Worker worker, InstantSource clock) {
        this.peers = peers;
        this.exchange = new TableExchange<>(DEFINITION, new Storage(), peers, worker);
        this.file = files.file(
                FILE, "after a restart, this load balancer will not know which other load balancers are absent");
        this.worker = worker;
        this.clock = clock;
    }

    /** Loads the saved roster and starts tracking the cluster. */
    public void open() {
        file.read(RosterMessage.CODEC.decoder()::decode).ifPresent(this::restore);
        peers.watch(Runnable::run, this::viewChanged);
        exchange.open(null);
    }

    /** Returns whether the saved roster has another load balancer, or cannot be read and so may have one. Blocks. */
    public static boolean mayKnowOthers(StateDirectory state) {
        try {
            Optional<String> text = state.below(SavedStates.DIRECTORY).read(FILE);
            if (text.isEmpty()) {
                return false;
            }
            RosterMessage last = RosterMessage.CODEC.decoder().decode(text.get());
            return last.entries().stream().anyMatch(entry -> isOther(entry, last.self()));
        } catch (IOException | RuntimeException reportedByOpen) {
            return true;
        }
    }

    private static boolean isOther(Entry entry, String self) {
        return entry.state() != State.FORGOTTEN && !entry.address().equals(self);
    }

    private synchronized void restore(RosterMessage last) {
        self = last.self();
        last.entries().forEach(this::merge);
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
        List<Problem> problems = new ArrayList<>();
        clocksAhead.forEach((address, ahead) -> {
            Member peer = present.get(address);
            if (peer != null && ahead.abs().compareTo(CLOCK_TOLERANCE) >= 0) {
                problems.add(PlatformProblem.CLOCKS_DIFFER.about(
                        displayName(peer.name(), address),
                        arg("seconds", ahead.abs().toSeconds()),
                        arg("direction", ahead.isNegative() ? "behind" : "ahead of")));
            }
        });
        return problems;
    }

    private synchronized void viewChanged(PeerView view) {
        String address = address(view.self());
        if (!address.equals(self)) {
            // This load balancer has a new address. Forget the entry for the old address, which would otherwise look
            // like an absent peer.
            change(entry -> entry.address().equals(self), State.FORGOTTEN);
            self = address;
            // Force a save, so that the file records our new address. After a restart, we need that address to tell our
            // own entry from the entry of an absent peer.
            saved = List.of();
        }
        present = new HashMap<>();
        view.all().forEach(member -> present.put(address(member), member));
        clocksAhead.keySet().retainAll(present.keySet());
        view.joined().forEach(this::activate);
        // If a new member reuses a departed process's address and port, assume that the old process has exited.
        view.joined()
                .forEach(member ->
                        finishing.values().removeIf(entry -> entry.address().equals(address(member))));
        activate(view.self());
        publish();
    }

    private void activate(Member member) {
        Entry known = entries.get(address(member));
        if (known == null
                || known.state() != State.ACTIVE
                || !known.name().equals(RosterMessage.shown(member.name()))) {
            State state = stopping && address(member).equals(self) ? State.STOPPED : State.ACTIVE;
            merge(new Entry(address(member), member.name(), known == null ? 0 : known.incarnation() + 1, state));
        }
    }

    private synchronized void received(Member from, RosterMessage message) {
        clocksAhead.put(address(from), Duration.ofMillis(message.clockMillis() - clock.millis()));
        message.entries().forEach(this::merge);
        if (message.drainMillis() > 0) {
            markFinishing(
                    from.id(),
                    new Finishing(from.name(), address(from), () -> true),
                    Duration.ofMillis(message.drainMillis()));
        }
        if (!stopping) {
            Optional.ofNullable(present.get(self)).ifPresent(this::activate);
        }
        publish();
    }

    private void markFinishing(String id, Finishing process, Duration limit) {
        finishing.put(id, process);
        worker.after(limit, () -> {
            synchronized (this) {
                finishing.remove(id);
            }
        });
    }

    /**
     * Records that this process has replaced another process, which is still draining its requests.
     *
     * @param runs tests whether the old process is still running; must not block
     * @param limit how long the old process may still have requests
     */
    public synchronized void replaced(BooleanSupplier runs, Duration limit) {
        markFinishing("", new Finishing("the process before the last replacement", "", runs), limit);
    }

    private void merge(Entry entry) {
        entries.merge(
                entry.address(), entry, (known, other) -> Entry.PRECEDENCE.compare(known, other) < 0 ? other : known);
        if (entries.size() > MAX_ENTRIES) {
            entries.values().stream()
                    .filter(this::isAbsent)
                    .max(Comparator.comparing(Entry::state))
                    .ifPresent(dropped -> entries.remove(dropped.address()));
        }
    }

    private void change(Predicate<Entry> which, State state) {
        entries.replaceAll((address, entry) -> which.test(entry) ? entry.in(state) : entry);
    }

    /** Saves the roster and sends it to the other load balancers, if it has changed. */
    private void publish() {
        planExpiries();
        List<Entry> now = List.copyOf(entries.values());
        if (!now.equals(saved)) {
            saved = now;
            RosterMessage state = message();
            var unused = file.save(() -> RosterMessage.CODEC.encoder().apply(state));
            if (present.size() > 1) {
                worker.execute(this::send);
            }
        }
    }

    private void planExpiries() {
        List<Entry> away = absent();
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
        return new RosterMessage(self, clock.millis(), drainTime.toMillis(), List.copyOf(entries.values()));
    }

    private static String address(Member member) {
        return AddressText.of(member.address());
    }

    private boolean isAbsent(Entry entry) {
        return !present.containsKey(entry.address()) && !entry.address().equals(self);
    }

    private List<Entry> absent() {
        return entries.values().stream()
                .filter(entry -> entry.state() != State.FORGOTTEN && isAbsent(entry))
                .toList();
    }

    /** Returns the host name, followed by the address if another known load balancer has the same name. */
    private String displayName(String name, String address) {
        boolean shared = entries.values().stream()
                .filter(entry -> entry.state() != State.FORGOTTEN || !isAbsent(entry))
                .anyMatch(entry -> entry.name().equals(name) && !entry.address().equals(address));
        return shared ? name + " (" + address + ")" : name;
    }

    private List<String> names(Predicate<Entry> which) {
        return absent().stream()
                .filter(which)
                .map(entry -> displayName(entry.name(), entry.address()))
                .sorted()
                .toList();
    }

    /** Returns the sorted names of the load balancers in the cluster, including this one. */
    public synchronized List<String> present() {
        return present.values().stream()
                .map(member -> displayName(member.name(), address(member)))
                .sorted()
                .toList();
    }

    /** Returns the sorted names of the known load balancers that are not in the cluster. */
    public synchronized List<String> away() {
        return names(entry -> true);
    }

    /** Returns the cluster addresses of the other known load balancers. */
    public synchronized List<String> otherAddresses() {
        return entries.values().stream()
                .filter(entry -> isOther(entry, self))
                .map(Entry::address)
                .toList();
    }

    /**
     * Returns the absent load balancers (see {@link #away}) that did not announce a shutdown. They may just be cut off
     * by a network partition and still be serving clients.
     */
    public synchronized List<String> unreachable() {
        return names(entry -> entry.state() == State.ACTIVE);
    }

    /**
     * Returns the load balancers that have left the cluster without notice.
     *
     * @return the names or addresses to pass to {@link #forget}, keyed by display name
     */
    public synchronized Map<String, String> lost() {
        Map<String, String> lost = new TreeMap<>();
        for (Entry entry : absent()) {
            if (entry.state() == State.ACTIVE
                    && finishing.values().stream()
                            .noneMatch(process -> process.address().equals(entry.address()))) {
                String shown = displayName(entry.name(), entry.address());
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
        return Stream.concat(
                        unreachable().stream(),
                        finishing.values().stream()
                                .filter(entry -> entry.runs().getAsBoolean())
                                .map(Finishing::name))
                .distinct()
                .toList();
    }

    /**
     * Returns whether more than half of the known load balancers are in the cluster. Returns true if no other load
     * balancer is known.
     */
    public synchronized boolean hasMajority() {
        return absent().size() < Math.max(1, present.size());
    }

    /**
     * Reports which load balancers have saved a change, and why the others have not.
     *
     * @param stored the IDs of the peers that have saved the change. Our own ID is implied
     * @param reasons error messages by load balancer ID. These override {@code stored}
     */
    public synchronized Replication replication(Set<String> stored, Map<String, String> reasons) {
        Set<String> on = new HashSet<>();
        Map<String, String> missing = new HashMap<>();
        away().forEach(name -> missing.put(name, "is away"));
        present.forEach((address, member) -> {
            String name = displayName(member.name(), address);
            if (!reasons.containsKey(member.id()) && (stored.contains(member.id()) || address.equals(self))) {
                on.add(name);
            } else {
                missing.put(name, reasons.getOrDefault(member.id(), "does not answer"));
            }
        });
        if (present.isEmpty()) {
            // Report the change as provisional. This process has not joined the cluster yet, so it cannot tell how many
            // load balancers make a majority.
            return new Replication(Set.of("this load balancer"), missing, true);
        }
        if (entries.size() == 1 && missesSeed.getAsBoolean()) {
            // We seem to be the only load balancer, but one of the configured seed addresses is unreachable. Another
            // load balancer may exist there, so report that it has not received the change.
            missing.put("a load balancer at a seed", "cannot be reached");
        }
        return new Replication(on, missing);
    }

    /**
     * Removes an absent load balancer that is not expected to return. It is added again if it does return.
     *
     * @param name a name returned by {@link #away}, a host name or a cluster address
     * @return whether a matching absent load balancer was found
     */
    public synchronized boolean forget(String name) {
        return forget(absent().stream()
                .filter(entry -> List.of(entry.name(), entry.address(), displayName(entry.name(), entry.address()))
                        .contains(name))
                .map(Entry::address)
                .collect(Collectors.toSet()));
    }

    private synchronized boolean forget(Set<String> addresses) {
        change(entry -> addresses.contains(entry.address()) && isAbsent(entry), State.FORGOTTEN);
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
            stopping = true;
            change(entry -> entry.address().equals(self), State.STOPPED);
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
}
