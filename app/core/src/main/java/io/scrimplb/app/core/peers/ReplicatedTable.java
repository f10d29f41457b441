package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A table of which every load balancer keeps a copy. Each load balancer accepts changes, even during a network
 * partition. The copies converge because {@link TableStorage} gives the same result in whatever order it merges
 * entries.
 *
 * <p>This class sends changes to the peers and collects their confirmations that the changes are on disk. It also
 * fetches changes that were missed through a lost message, a restart or a pause.
 *
 * <p>The worker supplies the clock and runs all tasks. No periodic task runs while there are no peers. Methods are
 * thread-safe unless they say that they must be called on the worker.
 */
public final class ReplicatedTable<V> implements AutoCloseable {
    private final TableDefinition<V> definition;
    private final TableStorage<V> storage;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker;
    private final TableExchange<V> exchange;

    /**
     * The request that asks a peer to store entries. The peer answers with an empty string once the entries are on its
     * disk, or with the reason why it could not save them.
     */
    private final Question<List<V>, String> writeQuestion;

    private final Set<Write> writes = ConcurrentHashMap.newKeySet();

    public ReplicatedTable(
            TableDefinition<V> definition, TableStorage<V> storage, Peers peers, Roster roster, Worker worker) {
        this.definition = definition;
        this.storage = storage;
        this.peers = peers;
        this.roster = roster;
        this.worker = worker;
        this.exchange = new TableExchange<>(definition, storage, peers, worker);
        this.writeQuestion = new Question<>(definition.name() + "-write", definition.codec(), Codec.TEXT)
                .withMaxChars(definition.maxMessageChars());
    }

    /**
     * Starts replicating without affecting readiness, so clients are served even before the peers' entries have been
     * fetched. The storage must already be loaded.
     */
    public void open() {
        open(null);
    }

    /**
     * Starts replicating. After the process starts or resumes from a pause, the load balancer stays unready until
     * {@link #isCaughtUp} returns true.
     *
     * @param notReadyReason what the readiness check reports in the meantime
     */
    public void open(FeatureContext context, String notReadyReason) {
        context.addCatchUpCheck(() -> isCaughtUp() ? List.of() : List.of(notReadyReason));
        openWithReadiness(context::isCaughtUp);
    }

    /**
     * Starts replicating a table that has to be up to date before clients are served. The caller must include {@link
     * #isCaughtUp} in a readiness check of its own.
     *
     * @param isServing tests whether this load balancer already serves clients. If it does, the entries of a newly
     *     joined peer are fetched in the background, and {@code isCaughtUp} stays true. Called on any thread
     */
    public void openWithReadiness(BooleanSupplier isServing) {
        open(new TableExchange.Readiness(isServing, roster));
    }

    private void open(TableExchange.@Nullable Readiness readiness) {
        peers.answerLater(writeQuestion, worker, this::answerWrite);
        exchange.open(readiness);
    }

    /**
     * Accepts entries only from peers that currently pass {@code check}. Entries from other peers are ignored and not
     * acknowledged.
     */
    public void acceptOnlyFrom(Predicate<Member> check) {
        exchange.acceptOnlyFrom(check);
    }

    /**
     * Returns whether this table has fetched the changes that it missed while the process was stopped or paused. It
     * does not wait for peers that fail to answer in time, or that join once this load balancer is serving clients.
     */
    public boolean isCaughtUp() {
        return exchange.isCaughtUp();
    }

    /**
     * Returns a future that completes when the initial fetch of the peers' entries has ended, after this load balancer
     * has joined the cluster.
     */
    public CompletableFuture<?> firstCatchUp() {
        return exchange.firstCatchUp();
    }

    /**
     * Stores entries locally and on all other load balancers. Must be called on the worker.
     *
     * @return a future that tells which load balancers have the entries on disk. It completes, on any thread, when all
     *     have answered or {@code timeout} has passed. It fails if the local merge fails
     */
    public CompletableFuture<Replication> put(List<V> entries, Duration timeout) {
        return new Write().start(entries, store(Optional.empty(), entries), timeout);
    }

    /** As {@link #put}, for entries that the local storage already contains. */
    public CompletableFuture<Replication> replicate(List<V> entries, Duration timeout) {
        return new Write().start(entries, storage.saved(), timeout);
    }

    /**
     * Sends locally stored entries to the peers, without waiting for acknowledgements or retrying. Each entry must fit
     * into one message.
     */
    public void push(List<V> entries) {
        exchange.push(entries);
    }

    /**
     * Synchronizes the table with every peer now, instead of at the next regular interval. Both sides fetch the entries
     * that they lack. Must be called on the worker.
     */
    public void compareNow() {
        exchange.compareNow();
    }

    /**
     * Returns how far this table has got with fetching the entries of a peer, given by its member ID. Must be called on
     * the worker.
     */
    public PeerState stateOf(String peer) {
        return exchange.stateOf(peer);
    }

    /**
     * Sets a listener that runs on the worker each time the table has been compared with a peer's copy. The results of
     * {@link #stateOf} and {@link #isCaughtUp} may have changed at that point.
     */
    public void onComparisonEnd(Runnable listener) {
        exchange.onComparisonEnd(listener);
    }

    private CompletableFuture<String> answerWrite(Member sender, List<V> entries) {
        if (!exchange.accepts(sender)) {
            return Peers.noAnswer();
        }
        return store(Optional.of(sender), entries).thenApply(failure -> failure.orElse(""));
    }

    private CompletableFuture<Optional<String>> store(Optional<Member> sender, List<V> entries) {
        return exchange.merge(sender, entries).thenComposeAsync(merged -> storage.saved(), worker);
    }

    /** Completes all pending writes with the acknowledgements received so far. Close the worker first. */
    @Override
    public void close() {
        for (Write write : writes) {
            write.finish();
        }
    }

    /** A change that is waiting for acknowledgements. */
    private final class Write {
        private final CompletableFuture<Replication> result = new CompletableFuture<>();

        /** The IDs of the peers that have replied to all messages of this change, whether or not they could save it. */
        private final Set<String> answered = ConcurrentHashMap.newKeySet();

        /** Why peers could not save the change, by ID. */
        private final Map<String, String> failures = new ConcurrentHashMap<>();

        private volatile Optional<String> localFailure = Optional.of("the disk does not respond");

        CompletableFuture<Replication> start(
                List<V> entries, CompletableFuture<Optional<String>> saved, Duration timeout) {
            writes.add(this);
            Worker.Scheduled deadline = worker.after(timeout, this::finish);
            List<CompletableFuture<?>> answers = new ArrayList<>();
            answers.add(saved.whenComplete((failure, thrown) -> {
                if (thrown == null) {
                    localFailure = failure;
                } else {
                    result.completeExceptionally(thrown);
                }
            }));
            for (String id : peers.otherIds()) {
                if (storage.isSharedWith(id)) {
                    answers.add(send(id, entries, timeout));
                }
            }
            var unused = CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                    .whenComplete((done, thrown) -> {
                        deadline.cancel();
                        finish();
                    });
            return result;
        }

        /**
         * Sends the entries to the peer {@code id}, in as many messages as needed. It does not wait for replies in
         * between, so that the peer can save all entries in one disk write.
         */
        private CompletableFuture<?> send(String id, List<V> entries, Duration timeout) {
            CompletableFuture<Boolean> answeredAll = CompletableFuture.completedFuture(true);
            int sent = 0;
            do {
                List<V> batch = definition.firstBatch(entries.subList(sent, entries.size()), storage, id);
                sent += batch.size();
                answeredAll = answeredAll.thenCombine(
                        peers.ask(writeQuestion, List.of(id), batch, timeout, worker), (soFar, answers) -> {
                            String failure = answers.getOrDefault(id, "");
                            if (!failure.isEmpty()) {
                                failures.put(id, failure);
                            }
                            return soFar && answers.containsKey(id);
                        });
            } while (sent < entries.size());
            return answeredAll.thenAccept(complete -> {
                if (complete) {
                    answered.add(id);
                }
            });
        }

        void finish() {
            if (!writes.remove(this)) {
                return;
            }
            Optional<PeerView> view = peers.view();
            // Copy "answered" before "failures". A peer's failure is recorded before the peer is added to "answered",
            // so the opposite order could miss the failure and count the peer as successful.
            Set<String> finished = Set.copyOf(answered);
            Map<String, String> reasons = new HashMap<>(failures);
            localFailure.ifPresent(
                    failure -> reasons.put(view.isPresent() ? view.get().self().id() : "this load balancer", failure));
            reasons.replaceAll((id, failure) -> "cannot save it: " + failure);
            result.complete(
                    view.isEmpty() && !reasons.isEmpty()
                            ? new Replication(Set.of(), reasons)
                            : roster.replication(finished, reasons));
        }
    }
}
