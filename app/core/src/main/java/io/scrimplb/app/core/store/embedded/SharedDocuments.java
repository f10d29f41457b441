package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.PeerState;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableSnapshot;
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
 * This load balancer's copy of the shared configuration. Each document is replicated to the other load balancers
 * together with its revision history. Edits are carried out by the {@link ChangeCoordinator}.
 *
 * <p>After {@link #open}, all methods except {@link #table} must be called on the thread of the worker passed to the
 * constructor.
 */
final class SharedDocuments implements TableStorage<DocumentHistory> {
    /**
     * Settings for copying configuration documents between load balancers. A peer that keeps its configuration in a
     * database never answers these requests, so they time out after ten seconds.
     */
    static final TableDefinition<DocumentHistory> DEFINITION = TableDefinition.of(
                    "config", RevisionCodec.HISTORIES, history -> history.key().toString(), DocumentHistory::digest)
            .withMaxEntryChars(RevisionCodec.MAX_HISTORY_CHARS)
            .withTimeout(Duration.ofSeconds(10));

    /**
     * If a newly connected peer has updates for 16 or more configuration documents, we report "not ready" while
     * fetching them.
     */
    static final int FAR_BEHIND = 16;

    /**
     * How long to wait at startup for a majority of the load balancers, in case our configuration is outdated. After
     * this timeout, we use the local copy.
     */
    static final long MEETING_MILLIS = 3_000;

    /** Interval for retrying failed disk writes. */
    private static final long WRITE_AGAIN_MILLIS = 10_000;

    private static final Duration TICK = Duration.ofMillis(500);
    private static final Duration IDLE_TICK = Duration.ofSeconds(1);
    private static final Duration ALONE_TICK = Duration.ofSeconds(2);

    private final DocumentTable table;
    private final ReplicatedTable<DocumentHistory> replicated;
    private final ChangeCoordinator coordinator;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker;
    private final Runnable onChange;

    /**
     * Counts the new or changed documents received from each peer, keyed by member ID. Contains only the peers whose
     * initial fetch is still in progress.
     */
    private final Map<String, Integer> fetchedByPeer = new HashMap<>();

    private boolean mergedSinceTick;
    private boolean viewed;
    private long writtenAgainAt;
    private long meetingUntil;
    private volatile boolean starting = true;

    /**
     * @param onChange called on the worker at least every two seconds. It is also called after any change to the documents
     *     or to the result of {@link #isCaughtUp}
     */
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
        worker.every(Duration.ZERO, this::untilNextTick, this::tick);
    }

    private Duration untilNextTick() {
        if (coordinator.isBusy() || !isCaughtUp()) {
            return TICK;
        }
        return peers.otherIds().isEmpty() ? ALONE_TICK : IDLE_TICK;
    }

    DocumentTable table() {
        return table;
    }

    @Override
    public CompletableFuture<TableSnapshot<DocumentHistory>> read() {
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

    /** Returns whether this load balancer appears to have all documents that the other load balancers have. */
    boolean isCaughtUp() {
        if (viewed && !starting && fetchedByPeer.isEmpty()) {
            return replicated.isCaughtUp();
        }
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

    /** Starts an edit. The callback may be invoked immediately or later. */
    void save(Edit edit, ChangeCoordinator.Callback callback) {
        coordinator.save(edit, callback);
    }

    private void tick() {
        if (mergedSinceTick) {
            // Merging a peer's changes with ours may have created a revision that no peer has. Synchronize with the
            // peers now, so that they notice the difference and fetch it.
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

    /** Fails all edits that have not been committed. */
    void close() {
        coordinator.close();
    }
}
