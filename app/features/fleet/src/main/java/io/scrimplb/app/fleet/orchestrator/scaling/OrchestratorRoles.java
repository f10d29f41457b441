package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.routing.health.CheckShard;
import io.scrimplb.membership.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Elects the <em>master</em>, the orchestrator that makes the scaling decisions. Every orchestrator that is sending
 * heartbeats is a <em>worker</em>. The worker with the highest {@link Rank} becomes the master, and the oldest wins a
 * tie. Not thread-safe.
 *
 * <p>During a network partition, each side elects its own master. The {@link LedgerStore} decides which of them may add
 * and remove machines.
 */
final class OrchestratorRoles {
    static final long BEAT_MILLIS = 250;

    /**
     * An orchestrator is considered dead after six missed heartbeats. We do not rely on the cluster's failure
     * detection, which can take 4 s or more.
     */
    private static final long SILENCE_MILLIS = 1_500;

    /** An orchestrator's priority for becoming the master, from highest to lowest. */
    enum Rank {
        /**
         * An orchestrator that is configured as {@code primary} and has already taken over the creation and removal of
         * machines.
         */
        WRITER,
        /**
         * An orchestrator that is configured as {@code primary}, but has not yet taken over the creation and removal of
         * machines.
         */
        PRIMARY,
        OTHER
    }

    private record LastSeen(Rank rank, long at) {}

    private final Map<String, LastSeen> lastSeen = new HashMap<>();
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
        lastSeen.put(from, new LastSeen(rank, now));
    }

    /**
     * Works out which orchestrators are alive and which of them is the master. Call this each time before sending
     * heartbeats.
     */
    void tick(PeerView view, Rank own, long now) {
        if (now - ticked > SILENCE_MILLIS || !others.containsAll(view.otherIds())) {
            listenUntil = now + SILENCE_MILLIS;
        }
        ticked = now;
        self = view.self().id();
        others = view.otherIds();
        lastSeen.keySet().retainAll(others);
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
        return Optional.ofNullable(lastSeen.get(id))
                .filter(last -> ticked - last.at() <= SILENCE_MILLIS)
                .map(LastSeen::rank);
    }

    /**
     * Returns whether enough time has passed for heartbeats from all other orchestrators to arrive. The wait begins at
     * startup. It begins again when a load balancer joins or this process resumes after a suspension.
     */
    boolean isSettled() {
        return ticked >= listenUntil;
    }

    boolean isMaster() {
        return master.equals(Optional.of(self));
    }

    /**
     * Returns the ID of the master orchestrator, or empty if that is not decided yet. This orchestrator does not
     * declare itself the master until it has had time to hear from the others; see {@link #isSettled}.
     */
    Optional<String> master() {
        return master;
    }

    /** Returns the IDs of the current members that have ever sent an orchestrator heartbeat. */
    Set<String> orchestrators() {
        return Set.copyOf(lastSeen.keySet());
    }

    /**
     * Returns the IDs of the orchestrators that share the work, including the master. Returns an empty list if there is
     * no master.
     */
    List<String> workers() {
        return master.isPresent() ? workers : List.of();
    }

    /**
     * Returns the IDs of the live orchestrators whose own configuration names them as {@code primary}. More than one
     * indicates a configuration error.
     */
    List<String> primaries() {
        return workers.stream()
                .filter(id -> !rank(id).equals(Optional.of(Rank.OTHER)))
                .toList();
    }

    /**
     * Returns whether this orchestrator is responsible for monitoring the member whose ID is {@code work}. The live
     * orchestrators divide the members among themselves.
     */
    boolean owns(String work) {
        return master.isPresent() && CheckShard.owner(work, workers).equals(self);
    }
}
