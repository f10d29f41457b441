package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.peers.RosterMessage.Entry;
import io.scrimplb.app.core.peers.RosterMessage.State;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.time.Duration;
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
 * The known load balancers: those in the cluster, and those that are away and may come back. They tell each other whom they know, and
 * remember it over restarts. A majority is counted among these. Thread-safe; only {@link #open} and {@link #close} block.
 */
public final class Roster implements AutoCloseable {
    /** A load balancer that this process has missed for so long is forgotten. */
    static final Duration MAX_AWAY = Duration.ofDays(7);

    /** The same for one that has said that it stops. A machine that is replaced must not make changes provisional for a week. */
    static final Duration MAX_STOPPED = Duration.ofHours(1);

    /** Entries that are kept. Forgotten load balancers make room first, then stopped ones. */
    static final int MAX_ENTRIES = 50;

    /** Each load balancer's roster is a single entry. It is fetched even if it is unchanged, because it carries the sender's clock. */
    private static final TableDefinition<RosterMessage> DEFINITION = TableDefinition.of(
                    "roster", RosterMessage.CODEC.lines(), message -> "roster")
            .withFetch(TableDefinition.Fetch.EVERYTHING)
            .withInterval(Duration.ofSeconds(15));

    /** Time for a new process to take the place of one that it replaces. */
    static final Duration REPLACEMENT = Duration.ofSeconds(30);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private record Finishing(String name, String address, BooleanSupplier runs) {}

    private final Peers peers;
    private final TableExchange<RosterMessage> exchange;
    private final SavedState file;
    private final Worker worker;
    private final HybridClock clock;

    // Guarded by this. The keys are cluster addresses.
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Map<Entry, Worker.Scheduled> expiries = new HashMap<>();

    /** Processes that have left the cluster and may still have requests in flight, by id. */
    private final Map<String, Finishing> finishing = new HashMap<>();

    private Map<String, Member> present = Map.of();
    private String self = "";
    private List<Entry> saved = List.of();
    private boolean stopping;
    private BooleanSupplier missesSeed = () -> false;
    private Duration drainTime = Duration.ZERO;

    public Roster(Peers peers, SavedStates files, Worker worker, HybridClock clock) {
        this.peers = peers;
        this.exchange = new TableExchange<>(DEFINITION, new Storage(), peers, worker);
        this.file = files.file(
                "load-balancers.json",
                "after a restart, this load balancer will not know which other load balancers are absent");
        this.worker = worker;
        this.clock = clock;
    }

    /** Reads the file, and follows the cluster from now on. */
    public void open() {
        file.read(RosterMessage.CODEC.decoder()::decode).ifPresent(this::restore);
        peers.watch(Runnable::run, this::viewChanged);
        exchange.open(null);
    }

    private synchronized void restore(RosterMessage last) {
        self = last.self();
        last.entries().forEach(this::merge);
    }

    /** @param check whether a seed may lead to load balancers that this one has not found; must not block */
    public synchronized void missesSeed(BooleanSupplier check) {
        missesSeed = check;
    }

    /** The clock for all state that load balancers share. */
    public HybridClock clock() {
        return clock;
    }

    /**
     * Returns whether this load balancer has learned the clocks of the peers that it found when it joined, or has given
     * up after 5 seconds. Until then, if its own clock is slow, its changes would get timestamps that lose against
     * earlier changes. The result stays true when further peers join.
     */
    public boolean knowsClocks() {
        return exchange.isCaughtUp();
    }

    private synchronized void viewChanged(PeerView view) {
        String address = address(view.self());
        if (!address.equals(self)) {
            // This load balancer has moved, so nobody has to wait for its old address.
            change(one -> one.address().equals(self), State.FORGOTTEN);
            self = address;
            // The file has to name it, or its next run counts it among those that are away.
            saved = List.of();
        }
        present = new HashMap<>();
        view.all().forEach(member -> present.put(address(member), member));
        view.joined().forEach(this::activate);
        // A new process has the port, so the one before has ended.
        view.joined()
                .forEach(member ->
                        finishing.values().removeIf(one -> one.address().equals(address(member))));
        activate(view.self());
        publish();
    }

    private void activate(Member member) {
        Entry known = entries.get(address(member));
        if (known == null
                || known.state() != State.ACTIVE
                || !known.name().equals(RosterMessage.printable(member.name()))) {
            State state = stopping && address(member).equals(self) ? State.STOPPED : State.ACTIVE;
            merge(new Entry(address(member), member.name(), known == null ? 0 : known.incarnation() + 1, state));
        }
    }

    private synchronized void received(Member from, RosterMessage message) {
        clock.observe(address(from), message.clockMillis());
        message.entries().forEach(this::merge);
        if (message.drainMillis() > 0) {
            finishes(
                    from.id(),
                    new Finishing(from.name(), address(from), () -> true),
                    Duration.ofMillis(message.drainMillis()));
        }
        if (!stopping) {
            Optional.ofNullable(present.get(self)).ifPresent(this::activate);
        }
        publish();
    }

    private void finishes(String id, Finishing process, Duration limit) {
        finishing.put(id, process);
        worker.after(limit, () -> {
            synchronized (this) {
                finishing.remove(id);
            }
        });
    }

    /**
     * This process has replaced another one, which finishes its requests.
     *
     * @param runs whether that one still runs; must not block
     * @param limit its drain time
     */
    public synchronized void replaced(BooleanSupplier runs, Duration limit) {
        finishes("", new Finishing("the process before the last replacement", "", runs), limit);
    }

    private void merge(Entry entry) {
        entries.merge(entry.address(), entry, (one, other) -> Entry.PRECEDENCE.compare(one, other) < 0 ? other : one);
        if (entries.size() > MAX_ENTRIES) {
            entries.values().stream()
                    .filter(this::isAbsent)
                    .max(Comparator.comparing(Entry::state))
                    .ifPresent(dropped -> {
                        entries.remove(dropped.address());
                        clock.forget(dropped.address());
                    });
        }
    }

    private void change(Predicate<Entry> which, State state) {
        entries.replaceAll((address, entry) -> which.test(entry) ? entry.in(state) : entry);
    }

    /** Passes changes on to the disk and the others. */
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
        entries.values().stream()
                .filter(one -> one.state() == State.FORGOTTEN && isAbsent(one))
                .forEach(one -> clock.forget(one.address()));
    }

    private void send() {
        exchange.push(List.of(message()));
    }

    private synchronized RosterMessage message() {
        return new RosterMessage(self, clock.wallMillis(), drainTime.toMillis(), List.copyOf(entries.values()));
    }

    private static String address(Member member) {
        return AddressText.of(member.address());
    }

    private boolean isAbsent(Entry entry) {
        return !present.containsKey(entry.address()) && !entry.address().equals(self);
    }

    private List<Entry> absent() {
        return entries.values().stream()
                .filter(one -> one.state() != State.FORGOTTEN && isAbsent(one))
                .toList();
    }

    /** The host name, with the address if another known load balancer has the same. */
    private String displayName(String name, String address) {
        boolean shared = entries.values().stream()
                .filter(one -> one.state() != State.FORGOTTEN || !isAbsent(one))
                .anyMatch(one -> one.name().equals(name) && !one.address().equals(address));
        return shared ? name + " (" + address + ")" : name;
    }

    private List<String> names(Predicate<Entry> which) {
        return absent().stream()
                .filter(which)
                .map(one -> displayName(one.name(), one.address()))
                .sorted()
                .toList();
    }

    /** Names of the load balancers in the cluster, this one included. Sorted. */
    public synchronized List<String> present() {
        return present.values().stream()
                .map(member -> displayName(member.name(), address(member)))
                .sorted()
                .toList();
    }

    /** Names of the known load balancers that are not in the cluster. Sorted. */
    public synchronized List<String> away() {
        return names(one -> true);
    }

    /** Cluster addresses of the other known load balancers. */
    public synchronized List<String> otherAddresses() {
        return entries.values().stream()
                .filter(one -> one.state() != State.FORGOTTEN && !one.address().equals(self))
                .map(Entry::address)
                .toList();
    }

    /** Those of {@link #away} that have not said that they stop. They may only be cut off, and still serve clients. */
    public synchronized List<String> unreachable() {
        return names(one -> one.state() == State.ACTIVE);
    }

    /**
     * Returns the {@link #unreachable} load balancers that are not being replaced by a new process. Each display name is
     * mapped to the name or address that identifies the load balancer in {@link #forget}.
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

    /** Those that cannot be asked what they have in flight: the {@link #unreachable} ones, and those that stop and finish their requests. */
    public synchronized List<String> unaccounted() {
        return Stream.concat(
                        unreachable().stream(),
                        finishing.values().stream()
                                .filter(one -> one.runs().getAsBoolean())
                                .map(Finishing::name))
                .distinct()
                .toList();
    }

    /** Whether more than half of the known load balancers are in the cluster. True if it knows no other one. */
    public synchronized boolean hasMajority() {
        return absent().size() < Math.max(1, present.size());
    }

    /**
     * Sums up who has stored a change that was made here.
     *
     * @param stored ids of the other load balancers that have it on disk
     * @param reasons by id, why others do not have it, such as {@code cannot write it}. This load balancer has it, unless it is named here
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
            // It has not found its cluster, so it cannot tell how many load balancers there are.
            return new Replication(Set.of("this load balancer"), missing, true);
        }
        if (entries.size() == 1 && missesSeed.getAsBoolean()) {
            // It has never met another one, perhaps because its disk was wiped.
            missing.put("a load balancer at a seed", "cannot be reached");
        }
        return new Replication(on, missing);
    }

    /**
     * No longer counts a load balancer that is away and will not come back. If it does come back, it counts again.
     *
     * @param name as {@link #away} has it, or its host name or its cluster address alone
     * @return whether one of this name is away
     */
    public synchronized boolean forget(String name) {
        return forget(absent().stream()
                .filter(one -> List.of(one.name(), one.address(), displayName(one.name(), one.address()))
                        .contains(name))
                .map(Entry::address)
                .collect(Collectors.toSet()));
    }

    private synchronized boolean forget(Set<String> addresses) {
        change(one -> addresses.contains(one.address()) && isAbsent(one), State.FORGOTTEN);
        publish();
        return !addresses.isEmpty();
    }

    /**
     * Tells the others that this load balancer stops, and closes.
     *
     * @param inFlight how long its requests may still take; zero if there are none
     */
    public void leave(Duration inFlight) {
        synchronized (this) {
            drainTime = inFlight;
            stopping = true;
            change(one -> one.address().equals(self), State.STOPPED);
        }
        send();
        close();
    }

    /** Tells the others that a new process is about to take this place while this one still serves, and closes. */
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
        public CompletableFuture<List<Shard<RosterMessage>>> read() {
            return CompletableFuture.completedFuture(DEFINITION.snapshot(List.of(message())));
        }

        @Override
        public CompletableFuture<?> merge(Optional<Member> sender, List<RosterMessage> messages) {
            messages.forEach(message -> received(sender.orElseThrow(), message));
            return CompletableFuture.completedFuture(true);
        }
    }
}
