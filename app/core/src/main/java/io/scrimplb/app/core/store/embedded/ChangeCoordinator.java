package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PeerState;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.SaveResult;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.io.JsonBinding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replicates configuration changes to all load balancers. Confined to the store's thread.
 *
 * <p>To detect conflicts, all edits go through one load balancer, the coordinator. If the coordinator does not respond,
 * we commit the edit ourselves. Committing a revision twice is harmless.
 */
final class ChangeCoordinator {
    /** How long the coordinator waits for its peers to store a change. */
    static final long STORE_MILLIS = 3_000;

    /**
     * How long to wait for the coordinator to answer a proposed change. This exceeds {@code STORE_MILLIS}, because the
     * coordinator first waits for its peers to store the change.
     */
    static final long COORDINATOR_MILLIS = STORE_MILLIS + 1_000;

    /** Maximum number of times an edit is retried on top of concurrent changes. */
    static final int MAX_TRIES = 20;

    /** Receives the result of an edit exactly once. */
    interface Callback {
        void saved(SaveResult saved);

        void refused(StoreException why);
    }

    /**
     * Asks the coordinating load balancer to accept a revision.
     *
     * @param history the document's earlier revisions. They are sent only on a retry, in case the coordinator is
     *     missing some
     */
    record Proposal(Revision revision, Optional<DocumentHistory> history) {}

    sealed interface Decision {}

    record Accepted(Replication replication) implements Decision {}

    /**
     * The coordinator's rejection of a proposal.
     *
     * @param history the document's history as stored on the coordinator; present if the proposal conflicts with that
     *     history
     */
    record Refused(StoreException.Kind kind, String message, Optional<DocumentHistory> history) implements Decision {}

    private static final JsonBinding BINDING = JsonBinding.STANDARD
            .with(Revision.class, RevisionCodec.Line.class, RevisionCodec.Line::of, RevisionCodec.Line::toRevision)
            .with(
                    DocumentHistory.class,
                    String.class,
                    RevisionCodec::writeWithKey,
                    text -> RevisionCodec.readWithKey(text).orElseThrow());

    /**
     * Proposes a revision to the coordinator. The message may contain a document's history as a JSON string. Escaping
     * can double the history's length, so the size limit is doubled too.
     */
    static final Question<Proposal, Decision> PROPOSE = new Question<>(
                    "config-propose", Codec.of(BINDING, Proposal.class), Codec.of(BINDING, Decision.class))
            .withMaxChars(2 * RevisionCodec.MAX_HISTORY_CHARS);

    /**
     * Asks a load balancer to store a revision that the coordinator has accepted. The answer is an empty string on
     * success, and otherwise the reason given by {@link DocumentTable#objection}.
     */
    static final Question<Revision, String> STORE =
            new Question<>("config-store", Codec.of(BINDING, Revision.class), Codec.TEXT);

    /** An edit that was made at this load balancer. */
    private static final class Request {
        private final Edit edit;
        private final Callback callback;
        private final long deadline;
        private int tries;
        private @Nullable Revision proposed;

        /**
         * The ids of the load balancers that were asked to commit this edit and have not answered. Any of them may have
         * saved it.
         */
        private final Set<String> inDoubt = new HashSet<>();

        /** The ids of the load balancers that refused this edit because they cannot write to their disks. */
        private final Set<String> unwritable = new HashSet<>();

        private Request(Edit edit, Callback callback, long deadline) {
            this.edit = edit;
            this.callback = callback;
            this.deadline = deadline;
        }
    }

    /** Sends one committed revision to all other load balancers and collects their acknowledgements. */
    private final class Round {
        private final Set<String> waiting = new LinkedHashSet<>(peers.otherIds());
        private final Set<String> stored = new HashSet<>();
        private final Map<String, String> objections = new HashMap<>();
        private final Consumer<Replication> receiver;

        Round(Consumer<Replication> receiver) {
            this.receiver = receiver;
        }

        void start(Revision revision) {
            rounds.add(this);
            String self = peers.view().map(view -> view.self().id()).orElse("");
            table.objection(revision).ifPresent(objection -> objections.put(self, objection));
            for (String id : waiting) {
                peers.ask(STORE, id, revision, Duration.ofMillis(STORE_MILLIS), worker, answer -> record(id, answer));
            }
            onChange.run();
            if (waiting.isEmpty()) {
                finish();
            }
        }

        private void record(String id, Optional<String> answer) {
            if (answer.equals(Optional.of(""))) {
                stored.add(id);
            } else if (answer.isPresent()) {
                objections.put(id, answer.get());
            }
            waiting.remove(id);
            if (waiting.isEmpty()) {
                finish();
            }
        }

        void finish() {
            if (rounds.remove(this)) {
                receiver.accept(roster.replication(stored, objections));
            }
        }
    }

    private final DocumentTable table;
    private final ReplicatedTable<DocumentHistory> replicated;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker;
    private final BooleanSupplier caughtUp;
    private final Runnable onChange;
    private final List<Request> requests = new ArrayList<>();
    private final List<Round> rounds = new ArrayList<>();

    /**
     * @param caughtUp whether this load balancer appears to have all documents that the other load balancers have
     * @param onChange runs whenever the table may have changed
     */
    ChangeCoordinator(
            DocumentTable table,
            ReplicatedTable<DocumentHistory> replicated,
            Peers peers,
            Roster roster,
            Worker worker,
            BooleanSupplier caughtUp,
            Runnable onChange) {
        this.table = table;
        this.replicated = replicated;
        this.peers = peers;
        this.roster = roster;
        this.worker = worker;
        this.caughtUp = caughtUp;
        this.onChange = onChange;
    }

    void open() {
        peers.answerLater(PROPOSE, worker, this::decide);
        peers.answerLater(STORE, worker, this::store);
    }

    void save(Edit edit, Callback callback) {
        Request request = new Request(edit, callback, worker.millis() + COORDINATOR_MILLIS);
        requests.add(request);
        propose(request);
    }

    /**
     * Retries the edits that were postponed while this load balancer was still fetching the latest documents from its
     * peers.
     */
    void resumeWaiting() {
        for (Request request : List.copyOf(requests)) {
            if (request.proposed == null) {
                propose(request);
            }
        }
    }

    /**
     * Returns the ID of the coordinator, or empty if we are the coordinator. The oldest responsive load balancer has
     * this role and commits all edits. If it cannot write an edit to its disk, the next oldest takes its place.
     */
    private Optional<String> coordinator(Request request) {
        return peers.view()
                .flatMap(view -> view.all().stream()
                        .map(Member::id)
                        .takeWhile(id -> !id.equals(view.self().id()))
                        .filter(id -> replicated.stateOf(id) != PeerState.SILENT && !request.unwritable.contains(id))
                        .findFirst());
    }

    private void propose(Request request) {
        long millisLeft = request.deadline - worker.millis();
        if (millisLeft > 0 && request.proposed == null && !(peers.view().isPresent() && caughtUp.getAsBoolean())) {
            // Postpone the edit until we have fetched the latest documents from the peers. Otherwise the client's
            // If-Match header could be checked against a stale revision.
            return;
        }
        Optional<String> coordinator = millisLeft > 0 ? coordinator(request) : Optional.empty();
        try {
            Revision revision = revisionFor(request);
            if (coordinator.isPresent()) {
                String id = coordinator.get();
                request.inDoubt.add(id);
                var proposal =
                        new Proposal(revision, request.tries > 0 ? table.history(revision.key()) : Optional.empty());
                peers.ask(
                        PROPOSE,
                        id,
                        proposal,
                        Duration.ofMillis(millisLeft),
                        worker,
                        decision -> apply(request, revision, id, decision.orElse(null)));
            } else {
                table.commit(revision);
                requests.remove(request);
                new Round(replication -> request.callback.saved(new SaveResult(revision, replication))).start(revision);
            }
        } catch (StoreException e) {
            refuse(request, e);
        }
    }

    /**
     * Returns the revision to propose for an edit. Retries reuse the same revision where possible, so that the edit is
     * not applied twice.
     */
    private Revision revisionFor(Request request) throws StoreException {
        if (request.proposed == null || !(table.knows(request.proposed) || table.follows(request.proposed))) {
            request.proposed = table.prepare(request.edit, roster);
        }
        return request.proposed;
    }

    /**
     * Handles the coordinator's response to a proposed revision.
     *
     * @param decision the response, or null if the coordinator has left or has not answered in time
     */
    private void apply(Request request, Revision revision, String coordinator, @Nullable Decision decision) {
        if (!requests.contains(request)) {
            return;
        }
        if (decision instanceof Accepted accepted) {
            requests.remove(request);
            request.callback.saved(new SaveResult(revision, accepted.replication()));
        } else if (decision instanceof Refused refused) {
            request.inDoubt.remove(coordinator);
            refused.history().ifPresent(this::merge);
            if (refused.kind() == StoreException.Kind.CHANGED && request.tries++ < MAX_TRIES) {
                propose(request);
            } else if (refused.kind() == StoreException.Kind.DISK) {
                request.unwritable.add(coordinator);
                propose(request);
            } else {
                refuse(request, new StoreException(refused.kind(), refused.message()));
            }
        } else {
            propose(request);
        }
    }

    private void merge(DocumentHistory history) {
        if (table.merge(history)) {
            onChange.run();
        }
        // The two load balancers disagreed about this document, so they may disagree about others too. Compare all
        // documents now.
        replicated.compareNow();
    }

    private void refuse(Request request, StoreException reason) {
        requests.remove(request);
        request.callback.refused(unlessInDoubt(request, reason));
    }

    /**
     * Returns the error to report for a refused edit. If an earlier attempt got no reply, the edit may have been saved
     * after all. We then report the outcome as unknown.
     */
    private static StoreException unlessInDoubt(Request request, StoreException refusal) {
        return !request.inDoubt.isEmpty()
                ? StoreException.unknown(
                        request.edit.key(), "another load balancer received the change but did not respond")
                : refusal;
    }

    private CompletableFuture<Decision> decide(Member from, Proposal proposal) {
        if (!peers.otherIds().contains(from.id())) {
            // Ignore the proposal, because the sender is not in our cluster view. Accepted revisions go only to members
            // of the view, so the sender would miss its own change.
            return Peers.noAnswer();
        }
        proposal.history().ifPresent(this::merge);
        Revision revision = proposal.revision();
        CompletableFuture<Decision> decision = new CompletableFuture<>();
        try {
            table.commit(revision);
            new Round(replication -> decision.complete(new Accepted(replication))).start(revision);
        } catch (StoreException e) {
            boolean outdated = e.kind() == StoreException.Kind.CHANGED;
            decision.complete(new Refused(
                    e.kind(),
                    String.valueOf(e.getMessage()),
                    outdated ? table.history(revision.key()) : Optional.empty()));
        }
        return decision;
    }

    private CompletableFuture<String> store(Member from, Revision revision) {
        if (table.follows(revision)) {
            table.append(revision);
            onChange.run();
        } else if (!table.knows(revision)) {
            // Earlier revisions are missing here, so fetch them from the peers first. Do not answer yet; the sender
            // will retry.
            replicated.compareNow();
            return Peers.noAnswer();
        }
        return CompletableFuture.completedFuture(table.objection(revision).orElse(""));
    }

    boolean isBusy() {
        return !requests.isEmpty();
    }

    /** Fails all uncommitted edits, and completes the committed edits without waiting for replication. */
    void close() {
        for (Round round : List.copyOf(rounds)) {
            round.finish();
        }
        for (Request request : List.copyOf(requests)) {
            refuse(request, StoreException.closed());
        }
    }
}
