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
 * Brings changes to all load balancers. The coordinator accepts them one after the other, so that only one of two operators
 * wins. It sends each to the others and waits until they have it. If it does not answer, the load balancer that was asked accepts the
 * change itself; the same revision can be accepted twice without harm. Only for the thread of the store.
 */
final class ChangeCoordinator {
    /** How long the coordinator waits until the others have a change. */
    static final long STORE_MILLIS = 3_000;

    /** How long to wait for the coordinator. Longer than it waits itself. */
    static final long COORDINATOR_MILLIS = STORE_MILLIS + 1_000;

    /** How often an edit is adapted to what others changed in the meantime. */
    static final int MAX_TRIES = 20;

    /** Gets the result of an edit, once. */
    interface Callback {
        void saved(SaveResult saved);

        void refused(StoreException why);
    }

    /**
     * Asks the coordinator to accept a revision.
     *
     * @param history the sender's history of the document. It is sent after a refusal, because the coordinator may be out of date
     */
    record Proposal(Revision revision, Optional<DocumentHistory> history) {}

    sealed interface Decision {}

    record Accepted(Replication replication) implements Decision {}

    /** @param history the coordinator's history of the document, if the revision did not follow it */
    record Refused(StoreException.Kind kind, String message, Optional<DocumentHistory> history) implements Decision {}

    private static final JsonBinding BINDING = JsonBinding.STANDARD
            .with(Revision.class, RevisionCodec.Line.class, RevisionCodec.Line::of, RevisionCodec.Line::toRevision)
            .with(
                    DocumentHistory.class,
                    String.class,
                    RevisionCodec::writeWithKey,
                    text -> RevisionCodec.readWithKey(text).orElseThrow());

    /** JSON may double the length of a history. */
    static final Question<Proposal, Decision> PROPOSE = new Question<>(
                    "config-propose", Codec.of(BINDING, Proposal.class), Codec.of(BINDING, Decision.class))
            .withMaxChars(2 * RevisionCodec.MAX_HISTORY_CHARS);

    /** Asks a load balancer to store an accepted revision. The answer is its {@link DocumentTable#objection}, or empty. */
    static final Question<Revision, String> STORE =
            new Question<>("config-store", Codec.of(BINDING, Revision.class), Codec.TEXT);

    /** An edit that was made at this load balancer. */
    private static final class Request {
        private final Edit edit;
        private final Callback callback;
        private final long deadline;
        private int tries;
        private @Nullable Revision proposed;

        /** Coordinators that have got a revision for it and have not refused that. */
        private final Set<String> inDoubt = new HashSet<>();

        private Request(Edit edit, Callback callback, long deadline) {
            this.edit = edit;
            this.callback = callback;
            this.deadline = deadline;
        }
    }

    /** A revision that the others have to store. */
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
     * @param caughtUp whether this load balancer has the documents of the others, as far as it can tell
     * @param onChange runs after the table may have changed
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

    /** Retries the edits that are waiting for this load balancer to catch up. */
    void resumeWaiting() {
        for (Request request : List.copyOf(requests)) {
            if (request.proposed == null) {
                propose(request);
            }
        }
    }

    /** Returns the oldest load balancer that shares documents, or nothing if that is this one. */
    private Optional<String> coordinator() {
        return peers.view()
                .flatMap(view -> view.all().stream()
                        .map(Member::id)
                        .takeWhile(id -> !id.equals(view.self().id()))
                        .filter(id -> replicated.stateOf(id) != PeerState.SILENT)
                        .findFirst());
    }

    private void propose(Request request) {
        long millisLeft = request.deadline - worker.millis();
        if (millisLeft > 0 && request.proposed == null && !(peers.view().isPresent() && caughtUp.getAsBoolean())) {
            // This load balancer may have missed changes, and If-Match would be checked against an old revision.
            return;
        }
        Optional<String> coordinator = millisLeft > 0 ? coordinator() : Optional.empty();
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

    /** Reuses the previous revision if possible, because a coordinator may already have accepted it. */
    private Revision revisionFor(Request request) throws StoreException {
        if (request.proposed == null || !(table.knows(request.proposed) || table.follows(request.proposed))) {
            request.proposed = table.prepare(request.edit, roster);
        }
        return request.proposed;
    }

    /** @param decision null if the coordinator has left or has not answered in time */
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
        // Either side may have missed changes of other documents too.
        replicated.compareNow();
    }

    private void refuse(Request request, StoreException reason) {
        requests.remove(request);
        request.callback.refused(unlessInDoubt(request, reason));
    }

    /** A refusal promises that nothing has changed. */
    private static StoreException unlessInDoubt(Request request, StoreException refusal) {
        return !request.inDoubt.isEmpty()
                ? StoreException.unknown(
                        request.edit.key(), "another load balancer received the change but did not respond")
                : refusal;
    }

    private CompletableFuture<Decision> decide(Member from, Proposal proposal) {
        if (!peers.otherIds().contains(from.id())) {
            // The round would leave out the sender.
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
            // The comparison fetches the revision, so that the request can be answered when it is resent.
            replicated.compareNow();
            return Peers.noAnswer();
        }
        return CompletableFuture.completedFuture(table.objection(revision).orElse(""));
    }

    boolean isBusy() {
        return !requests.isEmpty();
    }

    /** Refuses all edits that no load balancer has accepted, and no longer waits for others to store the rest. */
    void close() {
        for (Round round : List.copyOf(rounds)) {
            round.finish();
        }
        for (Request request : List.copyOf(requests)) {
            refuse(request, StoreException.closed());
        }
    }
}
