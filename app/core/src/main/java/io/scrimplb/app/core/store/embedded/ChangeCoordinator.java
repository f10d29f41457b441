package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.SaveResult;
import io.scrimplb.app.core.store.StoreException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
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

    /** Between repetitions of a message that was not answered. */
    static final long REPEAT_MILLIS = 500;

    /** How often an edit is adapted to what others changed in the meantime. */
    static final int MAX_TRIES = 20;

    /** Gets the result of an edit, once. */
    interface Callback {
        void saved(SaveResult saved);

        void refused(StoreException why);
    }

    /** An edit that was made at this load balancer. */
    private static final class Request {
        private final Edit edit;
        private final Callback callback;
        private final long deadline;
        private long sentAt;
        private int tries;
        private @Nullable Revision proposed;
        private String coordinator = "";

        /** Coordinators that have got a revision for it and have not refused that. */
        private final Set<String> inDoubt = new HashSet<>();

        private Request(Edit edit, Callback callback, long deadline) {
            this.edit = edit;
            this.callback = callback;
            this.deadline = deadline;
        }
    }

    /** A revision that the others have to store. */
    private static final class Round {
        private final Revision revision;
        private final long deadline;
        private final Set<String> waiting;
        private final Set<String> stored = new LinkedHashSet<>();
        private final Map<String, String> objections = new TreeMap<>();
        private final Set<String> askedBy = new LinkedHashSet<>();
        private final List<Callback> callbacks = new ArrayList<>();
        private long sentAt;

        private Round(Revision revision, Set<String> waiting, long now) {
            this.revision = revision;
            this.waiting = new LinkedHashSet<>(waiting);
            this.sentAt = now;
            this.deadline = now + STORE_MILLIS;
        }
    }

    private final DocumentTable table;
    private final DocumentExchange exchange;
    private final StorePeers peers;
    private final BiConsumer<String, StoreMessage> sender;
    private final Roster roster;
    private final BooleanSupplier caughtUp;
    private final List<Request> requests = new ArrayList<>();
    private final Map<String, Round> rounds = new LinkedHashMap<>();

    /**
     * @param sender sends a message to a load balancer
     * @param caughtUp whether this load balancer has what the others have, as far as it can tell
     */
    ChangeCoordinator(
            DocumentTable table,
            DocumentExchange exchange,
            StorePeers peers,
            BiConsumer<String, StoreMessage> sender,
            Roster roster,
            BooleanSupplier caughtUp) {
        this.table = table;
        this.exchange = exchange;
        this.peers = peers;
        this.sender = sender;
        this.roster = roster;
        this.caughtUp = caughtUp;
    }

    void save(Edit edit, Callback callback, long now) {
        Request request = new Request(edit, callback, now + COORDINATOR_MILLIS);
        requests.add(request);
        propose(request, now);
    }

    private void propose(Request request, long now) {
        boolean mayWait = now < request.deadline;
        if (mayWait && request.proposed == null && !(peers.viewed() && caughtUp.getAsBoolean())) {
            // This load balancer may have missed changes, and If-Match would be checked against an old revision.
            return;
        }
        Optional<String> coordinator = mayWait ? peers.coordinator(now) : Optional.empty();
        try {
            Revision revision = request.proposed;
            if (revision == null || !(table.knows(revision) || table.follows(revision))) {
                // Otherwise the same again: the coordinator may have accepted it already.
                revision = table.prepare(request.edit, roster);
                request.proposed = revision;
            }
            if (coordinator.isPresent()) {
                request.coordinator = coordinator.get();
                request.sentAt = now;
                request.inDoubt.add(request.coordinator);
                sender.accept(request.coordinator, new StoreMessage.Proposal(revision));
            } else {
                table.commit(revision);
                requests.remove(request);
                round(revision, now).callbacks.add(request.callback);
                finishRounds();
            }
        } catch (StoreException e) {
            requests.remove(request);
            request.callback.refused(unlessInDoubt(request, e));
        }
    }

    /** A refusal promises that nothing has changed. */
    private static StoreException unlessInDoubt(Request request, StoreException refusal) {
        return !request.inDoubt.isEmpty()
                ? StoreException.unknown(
                        request.edit.key(), "another load balancer has got the change and not answered")
                : refusal;
    }

    private Round round(Revision revision, long now) {
        return rounds.computeIfAbsent(revision.id(), id -> {
            Round round = new Round(revision, peers.ids(), now);
            table.objection(revision).ifPresent(why -> round.objections.put(peers.self(), why));
            send(round);
            return round;
        });
    }

    private void send(Round round) {
        round.waiting.forEach(id -> sender.accept(id, new StoreMessage.Change(round.revision)));
    }

    /** Another load balancer asks this one to accept a revision. */
    void received(String from, StoreMessage.Proposal proposal, long now) {
        Revision revision = proposal.revision();
        try {
            table.commit(revision);
            round(revision, now).askedBy.add(from);
            finishRounds();
        } catch (StoreException e) {
            if (e.kind() == StoreException.Kind.CHANGED) {
                // One of the two does not have the latest revision.
                exchange.sendHistory(from, revision.key(), true);
            }
            sender.accept(from, new StoreMessage.Refused(revision.id(), e.kind(), String.valueOf(e.getMessage())));
        }
    }

    void received(String from, StoreMessage.Refused refused, long now) {
        for (Request request : requestsFor(from, refused.revision())) {
            request.inDoubt.remove(from);
            if (refused.kind() == StoreException.Kind.CHANGED && request.tries++ < MAX_TRIES) {
                propose(request, now);
            } else {
                requests.remove(request);
                request.callback.refused(unlessInDoubt(request, new StoreException(refused.kind(), refused.message())));
            }
        }
    }

    void received(String from, StoreMessage.Accepted accepted) {
        for (Request request : requestsFor(from, accepted.revision())) {
            Revision revision = request.proposed;
            if (revision != null) {
                requests.remove(request);
                request.callback.saved(new SaveResult(revision, accepted.replication()));
            }
        }
    }

    private List<Request> requestsFor(String coordinator, String revision) {
        return requests.stream()
                .filter(request -> request.coordinator.equals(coordinator)
                        && request.proposed != null
                        && request.proposed.id().equals(revision))
                .toList();
    }

    /** A revision that another load balancer has accepted. */
    void received(String from, StoreMessage.Change change) {
        Revision revision = change.revision();
        if (table.follows(revision)) {
            table.append(revision);
        } else if (!table.knows(revision)) {
            // It comes again, and is known when the histories have been merged.
            exchange.sendHistory(from, revision.key(), true);
            return;
        }
        sender.accept(
                from,
                new StoreMessage.Stored(revision.id(), table.objection(revision).orElse("")));
    }

    void received(String from, StoreMessage.Stored stored) {
        Round round = rounds.get(stored.revision());
        if (round != null && round.waiting.remove(from)) {
            if (stored.problem().isEmpty()) {
                round.stored.add(from);
            } else {
                round.objections.put(from, stored.problem());
            }
            finishRounds();
        }
    }

    /** Load balancers joined or left. */
    void view(long now) {
        rounds.values().forEach(round -> round.waiting.retainAll(peers.ids()));
        finishRounds();
        for (Request request : List.copyOf(requests)) {
            if (!peers.coordinator(now).equals(Optional.of(request.coordinator))) {
                propose(request, now);
            }
        }
    }

    boolean isBusy() {
        return !rounds.isEmpty() || !requests.isEmpty();
    }

    /** Repeats what was not answered, and ends what takes too long. */
    void tick(long now) {
        if (!isBusy()) {
            return;
        }
        for (Round round : rounds.values()) {
            if (now >= round.deadline) {
                round.waiting.clear();
            } else if (now - round.sentAt >= REPEAT_MILLIS) {
                round.sentAt = now;
                send(round);
            }
        }
        finishRounds();
        for (Request request : List.copyOf(requests)) {
            Revision proposed = request.proposed;
            if (proposed == null || now >= request.deadline) {
                propose(request, now);
            } else if (now - request.sentAt >= REPEAT_MILLIS) {
                request.sentAt = now;
                sender.accept(request.coordinator, new StoreMessage.Proposal(proposed));
            }
        }
    }

    private void finishRounds() {
        List<Round> finished = rounds.values().stream()
                .filter(round -> round.waiting.isEmpty())
                .toList();
        for (Round round : finished) {
            rounds.remove(round.revision.id());
            SaveResult saved = new SaveResult(round.revision, roster.replication(round.stored, round.objections));
            round.callbacks.forEach(callback -> callback.saved(saved));
            round.askedBy.forEach(
                    id -> sender.accept(id, new StoreMessage.Accepted(round.revision.id(), saved.replication())));
        }
    }

    /** Refuses all edits that no load balancer has accepted, and no longer waits for others to store the rest. */
    void close() {
        rounds.values().forEach(round -> round.waiting.clear());
        finishRounds();
        for (Request request : List.copyOf(requests)) {
            request.callback.refused(unlessInDoubt(request, StoreException.closed()));
        }
        requests.clear();
    }
}
