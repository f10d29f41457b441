package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.peers.RosterMessage.Entry;
import io.scrimplb.app.platform.peers.RosterMessage.State;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The entries of a {@link Roster}, and which of those load balancers are in the cluster now. It has no I/O and no
 * timers. Not thread-safe.
 */
final class KnownBalancers {
    /**
     * Maximum number of entries. Above the limit, entries in the state {@code FORGOTTEN} are evicted first, followed by
     * those in the state {@code STOPPED}.
     */
    static final int MAX_ENTRIES = 50;

    // The keys are cluster addresses.
    private final Map<String, Entry> entries = new TreeMap<>();
    private final Map<String, Member> present = new HashMap<>();

    private String self = "";
    private boolean stopping;

    void restore(RosterMessage last) {
        self = last.self();
        last.entries().forEach(this::merge);
    }

    void viewChanged(PeerView view) {
        String address = address(view.self());
        if (!address.equals(self)) {
            // This load balancer has a new address. Forget the entry for the old address, which would otherwise look
            // like an absent peer.
            change(entry -> entry.address().equals(self), State.FORGOTTEN);
            self = address;
        }
        present.clear();
        view.all().forEach(member -> present.put(address(member), member));
        view.joined().forEach(this::activate);
        activate(view.self());
    }

    /** Merges the entries of a peer, and overrides them if they wrongly say that this load balancer has gone. */
    void mergeAll(List<Entry> received) {
        received.forEach(this::merge);
        if (!stopping) {
            Optional.ofNullable(present.get(self)).ifPresent(this::activate);
        }
    }

    /** Forgets the load balancers at these addresses, unless they are present. */
    void forget(Set<String> addresses) {
        change(entry -> addresses.contains(entry.address()) && isAbsent(entry), State.FORGOTTEN);
    }

    void markSelfStopped() {
        stopping = true;
        change(entry -> entry.address().equals(self), State.STOPPED);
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

    /** Returns the cluster address of this load balancer, or an empty string if it is not known yet. */
    String self() {
        return self;
    }

    List<Entry> entries() {
        return List.copyOf(entries.values());
    }

    static String address(Member member) {
        return AddressText.of(member.address());
    }

    private boolean isAbsent(Entry entry) {
        return !present.containsKey(entry.address()) && !entry.address().equals(self);
    }

    List<Entry> absent() {
        return entries.values().stream()
                .filter(entry -> entry.state() != State.FORGOTTEN && isAbsent(entry))
                .toList();
    }

    /** Returns the host name, followed by the address if another known load balancer has the same name. */
    String displayName(String name, String address) {
        boolean shared = entries.values().stream()
                .filter(entry -> entry.state() != State.FORGOTTEN || !isAbsent(entry))
                .anyMatch(entry -> entry.name().equals(name) && !entry.address().equals(address));
        return shared ? name + " (" + address + ")" : name;
    }

    List<String> absentNames(Predicate<Entry> which) {
        return absent().stream()
                .filter(which)
                .map(entry -> displayName(entry.name(), entry.address()))
                .sorted()
                .toList();
    }

    /** Returns the display names of the load balancers in the cluster, keyed by address. */
    Map<String, String> presentNames() {
        Map<String, String> names = new HashMap<>();
        present.forEach((address, member) -> names.put(address, displayName(member.name(), address)));
        return names;
    }

    boolean hasPresentPeer() {
        return present.size() > 1;
    }

    static boolean isOther(Entry entry, String self) {
        return entry.state() != State.FORGOTTEN && !entry.address().equals(self);
    }

    List<String> otherAddresses() {
        return entries.values().stream()
                .filter(entry -> isOther(entry, self))
                .map(Entry::address)
                .toList();
    }

    boolean hasMajority() {
        return absent().size() < Math.max(1, present.size());
    }

    /** See {@link Roster#replication}. */
    Replication replication(Set<String> stored, Map<String, String> reasons, BooleanSupplier missesSeed) {
        Set<String> on = new HashSet<>();
        Map<String, String> missing = new HashMap<>();
        absentNames(entry -> true).forEach(name -> missing.put(name, "is away"));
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
}
