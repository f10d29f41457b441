package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A table that is replicated to every load balancer. Each load balancer accepts changes, even during a network
 * partition. The copies converge because merging in {@link TableStorage} is independent of order.
 *
 * <p>This class sends each change to the peers, which confirm once the change is on disk. It also fetches missed
 * changes after a lost message, a restart or a pause.
 *
 * <p>A {@code Worker} supplies the clock and runs all tasks. Periodic tasks run only while there are peers. Methods are
 * thread-safe unless documented otherwise.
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
     * Starts replicating a table that need not be up to date before clients are served. The load balancer can become
     * ready while it is still fetching entries from its peers. The local storage must already be loaded.
     */
    public void open() {
        open(null);
    }

    /**
     * Starts replicating a table that decides who may see something. It delays readiness as described for {@link
     * #openForReadiness}. In addition, a new load balancer serves nothing until it has saved the table once.
     */
    public void open(FeatureContext context, String notReadyReason) {
        context.addProtectionTable(definition.name(), this::hasEntriesOf);
        openForReadiness(context, notReadyReason);
    }

    /**
     * Starts replicating a table on which no protection depends. After the process starts or resumes from a pause, the
     * load balancer stays unready until {@link #isCaughtUp} returns true.
     *
     * @param notReadyReason what the readiness check reports in the meantime
     */
    public void openForReadiness(FeatureContext context, String notReadyReason) {
        context.addCatchUpCheck(() -> isCaughtUp() ? List.of() : List.of(notReadyReason));
        open(new TableExchange.Readiness(context::isCaughtUp, roster));
    }

    private CompletableFuture<Boolean> hasEntriesOf(String peer, long millis, boolean onDisk) {
        if (!onDisk) {
            return worker.submit(() -> exchange.fetchAsOf(peer, millis));
        }
        return worker.submit(() -> exchange.fetchAsOf(peer, millis)
                        ? storage.saved().thenApply(Optional::isEmpty)
                        : CompletableFuture.completedFuture(false))
                .thenCompose(saved -> saved);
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
     * Returns whether the table has caught up with its peers after a restart or pause. The table waits for an
     * unresponsive peer only until a timeout. It does not wait for peers that join after this load balancer has started
     * serving clients.
     */
    public boolean isCaughtUp() {
        return exchange.isCaughtUp();
    }

    /**
     * Returns a future that completes once this load balancer has joined the cluster and finished its first attempt to
     * fetch the peers' entries.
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

    /**
     * Copies locally stored entries to all other load balancers. Must be called on the worker.
     *
     * @return a future that tells which load balancers have the entries on disk; see {@link #put}
     */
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
     * Returns the progress of fetching a peer's entries. Must be called on the worker.
     *
     * @param peer the peer's member ID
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
        return storage.merge(sender, entries).thenComposeAsync(merged -> storage.saved(), worker);
    }

    /**
     * Completes all pending writes without waiting for more acknowledgements. The caller must close the worker first.
     */
    @Override
    public void close() {
        for (Write write : writes) {
            write.finish();
        }
    }

    /** A change that is waiting for acknowledgements. */
    private final class Write {
        private final CompletableFuture<Replication> result = new CompletableFuture<>();

        /** The IDs of the peers that have finished replying to this write. Includes peers that reported a failure. */
        private final Set<String> answered = ConcurrentHashMap.newKeySet();

        /** Why peers could not save the change, by ID. */
        private final Map<String, String> failures = new ConcurrentHashMap<>();

        private volatile Optional<String> localFailure = Optional.of("the disk does not respond");

        CompletableFuture<Replication> start(
                List<V> entries, CompletableFuture<Optional<String>> saved, Duration timeout) {
            writes.add(this);
            Worker.Scheduled deadline = worker.afterTimeout(timeout, this::finish);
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
         * Sends entries to one peer, split into as many messages as needed. All messages are sent at once, so that the
         * peer can save them in one disk write.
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
            // Copy "answered" before "failures". Arriving answers update them in the opposite order, so we cannot
            // mistake a failure for a success.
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
