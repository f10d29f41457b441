package io.scrimplb.app.core.store.credentials;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Replicator;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.core.store.credentials.CredentialTable.Change;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Keeps the {@link CredentialTable} on disk, and the same on all load balancers. Thread-safe; only {@link #open} and {@link #close} block. */
public final class CredentialStore implements Feature {
    /** Between two comparisons with the other load balancers, which repair a loss. */
    static final Duration COMPARE = Duration.ofSeconds(20);

    /** The same while this load balancer catches up. */
    private static final Duration RETRY = Duration.ofMillis(250);

    /** After so long without an answer, it serves what it has. Clients wait meanwhile. */
    private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(5);

    /**
     * A message with which two load balancers compare their tables.
     *
     * @param value the {@link CredentialTable#digest} in a question, and the {@link CredentialTable#revocationsDigest} in an answer
     * @param isAnswer whether the sender has finished sending the entries that a question asked for
     */
    private record Digest(long value, boolean isAnswer) {}

    /** A machine that enrolls waits for this, and has five seconds in all. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(2);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private final CredentialTable table = new CredentialTable();
    private final Peers peers;
    private final Topic<Change> changes;
    private final Topic<Digest> digests;
    private final Replicator<Change> replicator;
    private final SavedState file;
    private final Worker worker;
    private final InstantSource clock;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();

    private volatile Predicate<Member> trusted = from -> true;

    private final AtomicBoolean viewed = new AtomicBoolean();

    /** Ids of the load balancers that may know revocations which this one has missed. */
    private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

    /** Number of further comparisons after which this load balancer stops waiting for the {@link #unanswered} peers. */
    private final AtomicLong attempts = new AtomicLong();

    // Used only by the worker.
    private CompletableFuture<Optional<String>> written = CompletableFuture.completedFuture(Optional.empty());
    private Worker.Scheduled comparison = Worker.Scheduled.NONE;

    public CredentialStore(Peers peers, Roster roster, SavedStates files, Worker worker, InstantSource clock) {
        this.peers = peers;
        this.changes = peers.topic("credentials", Change.CODEC);
        this.digests = peers.topic("credentials-digest", Codec.of(Digest.class));
        this.replicator = new Replicator<>("credentials", Change.CODEC, peers, roster, worker);
        this.file = files.file("credentials.json", "after a restart, invitations and revocations are forgotten");
        this.worker = worker;
        this.clock = clock;
    }

    @Override
    public void open(FeatureContext context) {
        file.read(Change.CODEC.decoder()::decode).ifPresent(saved -> table.merge(saved, clock.instant()));
        changes.subscribe(worker, (from, change) -> {
            var unused = received(from, change);
        });
        digests.subscribe(worker, this::answer);
        replicator.open(worker, this::received);
        peers.watch(Runnable::run, view -> {
            boolean first = !viewed.getAndSet(true);
            unanswered.retainAll(view.otherIds());
            if (!view.joined().isEmpty()) {
                if (first || !context.isCaughtUp()) {
                    unanswered.addAll(view.otherIds());
                    attempts.set(CATCH_UP_LIMIT.dividedBy(RETRY));
                }
                worker.execute(this::compare);
            }
        });
        // Otherwise the saved routes of a machine that was revoked meanwhile would serve.
        context.addCatchUpCheck(() ->
                isCatchingUp() ? List.of("the other load balancers have not said yet who is revoked") : List.of());
    }

    private boolean isCatchingUp() {
        return attempts.get() > 0 && !unanswered.isEmpty();
    }

    private void answer(Member from, Digest digest) {
        if (digest.isAnswer() && digest.value() == table.revocationsDigest()) {
            unanswered.remove(from.id());
            return;
        }
        if (digest.isAnswer() || digest.value() != table.digest()) {
            sendAll(List.of(from.id()));
        }
        // Do not reply to an answer. If the peer's revocations differ from ours, the next comparison asks again.
        if (!digest.isAnswer()) {
            digests.send(from.id(), new Digest(table.revocationsDigest(), true));
        }
    }

    /** A change that is left unanswered is sent again. */
    private CompletableFuture<Optional<String>> received(Member from, Change change) {
        return trusted.test(from) ? merge(change) : new CompletableFuture<>();
    }

    /** Ignores the changes of other load balancers while a check refuses them. */
    void acceptOnlyFrom(Predicate<Member> check) {
        trusted = check;
    }

    /** Repeats itself only while there is another load balancer, so that a single one has no thread for it. */
    private void compare() {
        comparison.cancel();
        if (!peers.otherIds().isEmpty()) {
            var unused = merge(new Change(List.of(), Set.of()));
            digests.broadcast(new Digest(table.digest(), false));
            attempts.updateAndGet(left -> Math.max(0, left - 1));
            comparison = worker.after(isCatchingUp() ? RETRY : COMPARE, this::compare);
        }
    }

    private void sendAll(List<String> to) {
        changes.sendSplit(to, List.copyOf(table.revoked()), ids -> new Change(List.of(), Set.copyOf(ids)));
        changes.sendSplit(to, table.all(), part -> new Change(part, Set.of()));
    }

    /** On the worker. @return why the table is not on disk; empty once it is */
    private CompletableFuture<Optional<String>> merge(Change change) {
        int revokedBefore = table.revoked().size();
        boolean failed = written.getNow(Optional.empty()).isPresent();
        if (table.merge(change, clock.instant()) || failed) {
            written = file.save(() -> Change.CODEC.encoder().apply(new Change(table.all(), table.revoked())));
            changeListeners.forEach(Runnable::run);
        }
        if (table.revoked().size() != revokedBefore) {
            listeners.forEach(Runnable::run);
        }
        return written;
    }

    /** Makes a change here, and sends it to the others. On the {@link #worker}. */
    CompletableFuture<Replication> write(Change change) {
        return replicator.replicate(change, merge(change), STORE_WAIT);
    }

    /** Runs a task that reads the table and may {@link #write}, without another change between. */
    <T> CompletableFuture<T> update(Callable<CompletableFuture<T>> task) {
        return worker.submit(task).thenCompose(result -> result);
    }

    /** Takes revocations that did not come as a message. Blocks until they are in force here. */
    public void learn(Set<String> revoked) {
        if (!revoked.isEmpty()) {
            var unused =
                    worker.submit(() -> merge(new Change(List.of(), revoked))).join();
        }
    }

    /** @param listener runs after each new revocation; must not block */
    public void onRevocation(Runnable listener) {
        listeners.add(listener);
    }

    /** @param listener runs on the {@link #worker} after each change of the table */
    void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    CredentialTable table() {
        return table;
    }

    Worker worker() {
        return worker;
    }

    Instant now() {
        return clock.instant();
    }

    @Override
    public void close() {
        worker.close(CLOSE_LIMIT);
        replicator.close();
    }
}
