package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.PeerState;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The shared configuration of one load balancer, as a replicated table of document histories. New revisions go through the
 * {@link ChangeCoordinator}. All time and threads come from the worker, and after {@link #open} only {@link #table} may be called on another thread.
 */
final class SharedDocuments implements TableStorage<DocumentHistory> {
    /** The timeout is how long to wait for a load balancer that hangs, or that uses a database instead. */
    static final TableDefinition<DocumentHistory> DEFINITION = TableDefinition.of(
                    "config", RevisionCodec.HISTORIES, history -> history.key().toString(), DocumentHistory::digest)
            .withMaxEntryChars(RevisionCodec.MAX_HISTORY_CHARS)
            .withTimeout(Duration.ofSeconds(10));

    /** A load balancer that is serving stops being ready while it fetches at least this many documents from a new peer. */
    static final int FAR_BEHIND = 16;

    /** How long a start waits for a cluster, or for a majority of the known load balancers. Those that start together meet sooner. */
    static final long MEETING_MILLIS = 3_000;

    /** Between attempts to write what could not be written. */
    private static final long WRITE_AGAIN_MILLIS = 10_000;

    private static final Duration TICK = Duration.ofMillis(500);
    private static final Duration IDLE_TICK = Duration.ofSeconds(1);

    private final DocumentTable table;
    private final ReplicatedTable<DocumentHistory> replicated;
    private final ChangeCoordinator coordinator;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker;
    private final Runnable onChange;

    /** The number of documents that each peer has changed here during its first comparison, by id. */
    private final Map<String, Integer> fetchedByPeer = new HashMap<>();

    private boolean mergedSinceTick;
    private boolean viewed;
    private long writtenAgainAt;
    private long meetingUntil;
    private volatile boolean starting = true;

    /** @param onChange runs on the worker after the documents or {@link #isCaughtUp} may have changed, and at least once a second */
    SharedDocuments(DocumentTable table, Peers peers, Roster roster, Worker worker, Runnable onChange) {
        this.table = table;
        this.peers = peers;
        this.roster = roster;
        this.worker = worker;
        this.onChange = onChange;
        this.replicated = new ReplicatedTable<>(DEFINITION, this, peers, roster, worker);
        this.coordinator = new ChangeCoordinator(table, replicated, peers, roster, worker, this::isCaughtUp, onChange);
        this.meetingUntil = worker.millis() + MEETING_MILLIS;
    }

    /** Starts answering the other load balancers. Load the table first. */
    void open() {
        coordinator.open();
        replicated.onComparisonEnd(this::resume);
        replicated.openWithReadiness(() -> !starting && replicated.isCaughtUp());
        peers.watch(worker, view -> resume());
    }

    void start() {
        worker.every(Duration.ZERO, () -> coordinator.isBusy() || !isCaughtUp() ? TICK : IDLE_TICK, this::tick);
    }

    DocumentTable table() {
        return table;
    }

    @Override
    public CompletableFuture<List<Shard<DocumentHistory>>> read() {
        table.refresh();
        return CompletableFuture.completedFuture(DEFINITION.snapshot(table.all()));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<DocumentHistory> histories) {
        for (DocumentHistory history : histories) {
            if (table.merge(history)) {
                mergedSinceTick = true;
                sender.ifPresent(peer -> fetchedByPeer.merge(peer.id(), 1, Integer::sum));
            }
        }
        onChange.run();
        return CompletableFuture.completedFuture(true);
    }

    /** Returns whether this load balancer has the documents of the others, as far as it can tell. */
    boolean isCaughtUp() {
        if (!viewed && peers.view().isPresent()) {
            viewed = true;
            meetingUntil = worker.millis() + MEETING_MILLIS;
        }
        boolean missesOthers =
                !viewed || (!roster.hasMajority() && !roster.unreachable().isEmpty());
        List<String> fetching = peers.otherIds().stream()
                .filter(id -> replicated.stateOf(id) == PeerState.FETCHING)
                .toList();
        if (fetching.isEmpty() && (!missesOthers || worker.millis() >= meetingUntil)) {
            starting = false;
        }
        fetchedByPeer.keySet().retainAll(fetching);
        boolean farBehind = fetchedByPeer.values().stream().anyMatch(count -> count >= FAR_BEHIND);
        return replicated.isCaughtUp() && !starting && !farBehind;
    }

    /** Starts an edit. The callback gets the result now or later. */
    void save(Edit edit, ChangeCoordinator.Callback callback) {
        coordinator.save(edit, callback);
    }

    private void tick() {
        if (mergedSinceTick) {
            // A merge may have created a revision that no other load balancer has.
            mergedSinceTick = false;
            replicated.compareNow();
        }
        if (worker.millis() - writtenAgainAt >= WRITE_AGAIN_MILLIS) {
            writtenAgainAt = worker.millis();
            table.writeAgain();
        }
        resume();
    }

    private void resume() {
        coordinator.resumeWaiting();
        onChange.run();
    }

    /** Refuses all edits that are not done. */
    void close() {
        coordinator.close();
    }
}
