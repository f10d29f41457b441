package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.routing.health.CheckShard;
import io.scrimplb.membership.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Derives the master and the workers from the cluster's view. The workers are the load balancers whose orchestrator sends heartbeats,
 * and the master is the oldest one of the first {@link Rank}. Each side of a partition has a master; a {@link LedgerStore} decides
 * whether it may act. Not thread-safe.
 */
final class OrchestratorRoles {
    static final long BEAT_MILLIS = 250;

    /** Six heartbeats. The view alone needs up to 4 s to drop a member that hangs, and longer in a large cluster. */
    private static final long SILENCE_MILLIS = 1_500;

    /** The order in which orchestrators become the master. */
    enum Rank {
        /** The primary, when it writes the ledger. */
        WRITER,
        /** The primary, until then. */
        PRIMARY,
        OTHER
    }

    private record Heard(Rank rank, long at) {}

    private final Map<String, Heard> heard = new HashMap<>();
    private String self = "";
    private List<String> others = List.of();
    private List<String> workers = List.of();
    private Optional<String> master = Optional.empty();
    private long ticked;
    private long listenUntil;

    OrchestratorRoles(long now) {
        ticked = now;
        listenUntil = now + SILENCE_MILLIS;
    }

    void receive(String from, Rank rank, long now) {
        heard.put(from, new Heard(rank, now));
    }

    /** Call it before each round of heartbeats. */
    void tick(PeerView view, Rank own, long now) {
        if (now - ticked > SILENCE_MILLIS || !others.containsAll(view.otherIds())) {
            listenUntil = now + SILENCE_MILLIS;
        }
        ticked = now;
        self = view.self().id();
        others = view.otherIds();
        heard.keySet().retainAll(others);
        receive(self, own, now);
        workers = view.all().stream()
                .map(Member::id)
                .filter(id -> view.isAlive(id) && rank(id).isPresent())
                .toList();
        boolean mayLead = isMaster() || isSettled();
        master = workers.stream()
                .min(Comparator.comparing(id -> rank(id).orElseThrow()))
                .filter(first -> mayLead || !first.equals(self));
    }

    private Optional<Rank> rank(String id) {
        return Optional.ofNullable(heard.get(id))
                .filter(last -> ticked - last.at() <= SILENCE_MILLIS)
                .map(Heard::rank);
    }

    /** False for a moment after the start, a pause or the arrival of a load balancer: an orchestrator may not have been heard yet. */
    boolean isSettled() {
        return ticked >= listenUntil;
    }

    boolean isMaster() {
        return master.equals(Optional.of(self));
    }

    /** Empty while this member would become the master, but is not {@link #isSettled settled}. */
    Optional<String> master() {
        return master;
    }

    /** The members of the view that have ever sent a heartbeat. */
    Set<String> orchestrators() {
        return Set.copyOf(heard.keySet());
    }

    /** Who has a share, including the master. Empty without a master. */
    List<String> workers() {
        return master.isPresent() ? workers : List.of();
    }

    /** The workers that take themselves for the primary. More than one is a mistake in the configuration. */
    List<String> primaries() {
        return workers.stream()
                .filter(id -> !rank(id).equals(Optional.of(Rank.OTHER)))
                .toList();
    }

    /** Whether a piece of work falls to this member. */
    boolean owns(String work) {
        return master.isPresent() && CheckShard.owner(work, workers).equals(self);
    }
}
