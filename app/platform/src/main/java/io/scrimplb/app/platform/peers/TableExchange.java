package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the copies of a table equal (anti-entropy; Demers et al., "Epidemic algorithms for replicated database
 * maintenance", 1987).
 *
 * <p>Changes are pushed to the peers at once, but a push can be lost. Each load balancer therefore also sends a checksum
 * (digest) of its copy at regular intervals, unless the table is empty. A peer whose own digest differs starts a
 * comparison. Comparisons also start when a peer joins and after this process was paused.
 *
 * <p>A comparison asks for the peer's digest and, if it differs, fetches the table page by page. Each
 * page request lists the hashes (fingerprints) of the local entries, so that the peer sends only entries that differ. A
 * page is applied before the next is requested, so a large table cannot fill a queue.
 *
 * <p>Thread-safe. The private methods run on the worker, unless they say otherwise.
 */
final class TableExchange<V> {
    /** Maximum number of entry hashes in one page request. This limits a request to about 20 kB. */
    private static final int MAX_FINGERPRINTS = 1_000;

    /** Maximum number of entries per fetched page. */
    private static final int MAX_PAGE_ENTRIES = 1_000;

    /** The minimum number of times to send an unanswered request before timing out. */
    private static final int ATTEMPTS = 20;

    private static final Duration MAX_RESEND_INTERVAL = Duration.ofMillis(500);

    /** How soon a failed first comparison with a peer is repeated. */
    private static final Duration RETRY = Duration.ofSeconds(1);

    private static final Duration PAUSE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(TableExchange.class);

    /**
     * A request for the checksum of a peer's table.
     *
     * @param mutual whether the peer should also fetch the requester's entries. This is needed after a disconnection
     *     that the peer may not have noticed
     */
    private record DigestRequest(boolean mutual) {}

    private record Digest(long value) {}

    /**
     * Asks a peer for the entries that we are missing in a range of keys.
     *
     * @param after the range starts after this key
     * @param last the last key in the range, or empty to continue to the end of the table
     * @param known the hashes of the entries that we already have
     */
    private record PageRequest(String after, String last, List<Long> known) {
        PageRequest {
            if (known.size() > MAX_FINGERPRINTS) {
                throw new IllegalArgumentException("too many fingerprints");
            }
        }
    }

    /**
     * The entries that a peer returns for one request.
     *
     * @param last the key after which the next page starts, or empty at the end of the table
     */
    private record Page<V>(String last, List<V> entries) {}

    private final TableDefinition<V> definition;
    private final TableStorage<V> storage;
    private final Peers peers;
    private final Worker worker;
    private final Topic<List<V>> pushes;
    private final Topic<Digest> offers;
    private final Question<DigestRequest, Digest> digestQuestion;
    private final Question<PageRequest, Page<V>> pageQuestion;
    private final CompletableFuture<Boolean> firstCatchUp = new CompletableFuture<>();

    /** The IDs of the peers whose entries are still needed to bring this table up to date. */
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();

    /**
     * Number of membership changes still waiting to be processed. Each change may add peers to {@link #awaited}, so the
     * table is not up to date until this count is zero.
     */
    private final AtomicInteger awaitedViews = new AtomicInteger();

    private volatile @Nullable Predicate<Member> trusted;
    private volatile @Nullable Readiness readiness;
    private volatile @Nullable Runnable comparisonListener;

    /**
     * Detects pauses of this process, which can cause it to miss changes. Null when not needed, for example if there
     * are no other load balancers.
     */
    private volatile @Nullable PauseDetector pauses;

    /** Whether the first cluster view has arrived. Used only by the cluster's thread. */
    private boolean viewed;

    // Used only by the worker. The keys are the IDs of peers.
    private final Map<String, Comparison> running = new HashMap<>();
    private final Map<String, Comparison> completed = new HashMap<>();
    private final Set<String> silent = new HashSet<>();
    private List<Member> others = List.of();
    private boolean reportedLongEntry;
    private Worker.@Nullable Scheduled offerTimer;
    private Worker.Scheduled pauseChecks = Worker.Scheduled.NONE;

    /**
     * Keeps the load balancer from reporting "ready" until this table is up to date.
     *
     * @param isCaughtUp whether the initial sync has finished. From then on, readiness does not wait for newly joined
     *     peers
     * @param roster lists the unreachable load balancers, whose changes we may have missed
     */
    record Readiness(BooleanSupplier isCaughtUp, Roster roster) {}

    TableExchange(TableDefinition<V> definition, TableStorage<V> storage, Peers peers, Worker worker) {
        this.definition = definition;
        this.storage = storage;
        this.peers = peers;
        this.worker = worker;
        String name = definition.name();
        Duration resendInterval =
                Collections.min(List.of(definition.timeout().dividedBy(ATTEMPTS), MAX_RESEND_INTERVAL));
        this.pushes = peers.topic(name, definition.codec());
        this.offers = peers.topic(name + "-offer", Codec.of(Digest.class));
        this.digestQuestion = new Question<>(name + "-digest", Codec.of(DigestRequest.class), Codec.of(Digest.class))
                .withResendInterval(resendInterval);
        this.pageQuestion = new Question<>(
                        name + "-page", Codec.of(PageRequest.class), new Codec<>(this::encode, this::decode))
                .withResendInterval(resendInterval)
                .withMaxChars(definition.maxMessageChars());
    }

    private String encode(Page<V> page) {
        return URLEncoder.encode(page.last(), StandardCharsets.UTF_8)
                + ' '
                + definition.codec().encoder().apply(page.entries());
    }

    private Page<V> decode(String text) throws IOException {
        String[] parts = text.split(" ", 2);
        return new Page<>(
                URLDecoder.decode(parts[0], StandardCharsets.UTF_8),
                definition.codec().decoder().decode(parts[1]));
    }

    /**
     * Starts exchanging entries with the peers.
     *
     * @param gate delays the load balancer's readiness until this table is up to date; null for no delay
     */
    void open(@Nullable Readiness gate) {
        readiness = gate;
        pushes.subscribe(worker, this::receivePush);
        offers.subscribe(worker, this::receiveOffer);
        peers.answerLater(digestQuestion, worker, this::answerDigest);
        peers.answerLater(pageQuestion, worker, this::answerPage);
        peers.watch(Runnable::run, this::viewChanged);
    }

    void acceptOnlyFrom(Predicate<Member> check) {
        trusted = check;
    }

    boolean accepts(Member sender) {
        Predicate<Member> check = trusted;
        return check == null || check.test(sender);
    }

    private void receivePush(Member sender, List<V> entries) {
        if (accepts(sender)) {
            var unused = storage.merge(Optional.of(sender), entries);
        }
    }

    void push(List<V> entries) {
        for (String id : peers.otherIds()) {
            if (storage.isSharedWith(id)) {
                pushes.sendSplit(
                        List.of(id),
                        entries.stream().map(entry -> storage.export(id, entry)).toList(),
                        Function.identity());
            }
        }
    }

    PeerState stateOf(String peer) {
        if (completed.containsKey(peer)) {
            return PeerState.FETCHED;
        }
        return silent.contains(peer) ? PeerState.SILENT : PeerState.FETCHING;
    }

    /**
     * Returns whether we have all entries that a peer had at the given time, and starts fetching them if not. Must be
     * called on the worker.
     *
     * @param millis a value of {@link Worker#millis}
     */
    boolean fetchAsOf(String peer, long millis) {
        Comparison last = completed.get(peer);
        if (last != null && last.startMillis >= millis) {
            return true;
        }
        others.stream().filter(other -> other.id().equals(peer)).forEach(this::compareWith);
        return false;
    }

    void onComparisonEnd(Runnable listener) {
        comparisonListener = listener;
    }

    boolean isCaughtUp() {
        return !isStale() && awaitedViews.get() == 0 && awaited.isEmpty();
    }

    CompletableFuture<?> firstCatchUp() {
        return firstCatchUp;
    }

    /** Returns whether the process was paused and the table has not caught up since. May be called on any thread. */
    private boolean isStale() {
        PauseDetector detector = pauses;
        return detector != null && detector.isStale() && needsPauseChecks();
    }

    /**
     * A suspended process, as in a VM migration, misses updates from other load balancers. Returns whether such a gap
     * can affect our readiness and must therefore be detected. May be called on any thread.
     */
    private boolean needsPauseChecks() {
        Readiness gate = readiness;
        return gate != null
                && (!peers.otherIds().isEmpty() || !gate.roster().unreachable().isEmpty());
    }

    /**
     * Reacts to load balancers joining or leaving.
     *
     * <p>Runs directly on the cluster's thread, so that the table is marked as out of date at once. Otherwise, a
     * starting load balancer could report itself ready before it has fetched the new peers' entries.
     */
    private void viewChanged(PeerView view) {
        boolean first = !viewed;
        viewed = true;
        if (first && view.joined().isEmpty()) {
            firstCatchUp.complete(true);
        }
        if (view.joined().isEmpty() && view.left().isEmpty() && !(first && needsPauseChecks())) {
            // No peer joined or left. Return early to avoid starting the worker's thread needlessly.
            return;
        }
        Readiness gate = readiness;
        boolean waits = !view.joined().isEmpty()
                && (first || !(gate == null ? isCaughtUp() : gate.isCaughtUp().getAsBoolean()));
        if (waits) {
            awaitedViews.incrementAndGet();
        }
        worker.execute(() -> follow(view, waits));
    }

    private void follow(PeerView view, boolean waits) {
        others = view.others();
        if (waits) {
            awaited.addAll(view.otherIds());
            awaitedViews.decrementAndGet();
        }
        for (Member peer : view.left()) {
            running.remove(peer.id());
            completed.remove(peer.id());
            silent.remove(peer.id());
            stopWaitingFor(peer);
        }
        if (offerTimer != null && !view.joined().isEmpty()) {
            // The table is about to be compared with every peer's copy, so restart the timer for the periodic
            // comparison.
            offerTimer.cancel();
            offerTimer = null;
        }
        updateOfferTimer();
        updatePauseChecks();
        for (Member peer : others) {
            if (waits || view.joined().contains(peer)) {
                new Comparison(peer).start(true);
            } else {
                compareWith(peer);
            }
        }
    }

    private void updateOfferTimer() {
        boolean needed = !others.isEmpty();
        if (needed && offerTimer == null) {
            offerTimer = worker.repeat(definition.interval(), this::repair);
        } else if (!needed && offerTimer != null) {
            offerTimer.cancel();
            offerTimer = null;
        }
    }

    private void repair() {
        askSilentPeers();
        useSnapshot(this::offer);
    }

    private void askSilentPeers() {
        others.stream().filter(peer -> silent.contains(peer.id())).forEach(this::compareWith);
    }

    private void offer(TableSnapshot<V> snapshot) {
        if (definition.fetch() == TableDefinition.Fetch.EVERYTHING) {
            // This table is always transferred in full. Sending checksums first would save nothing, so send the entries
            // right away.
            push(snapshot.entriesAfter("").toList());
        } else if (snapshot.digest() != 0) {
            offers.send(
                    peers.otherIds().stream().filter(storage::isSharedWith).toList(), new Digest(snapshot.digest()));
        }
    }

    /**
     * Fetches a peer's entries if its checksum differs from ours.
     *
     * <p>A match deliberately does not mark our table as up to date. The checksum could be old, for example if this
     * process has been suspended.
     */
    private void receiveOffer(Member sender, Digest offered) {
        useSnapshot(local -> {
            boolean known = definition.fetch() == TableDefinition.Fetch.NEW_DIFFERENCES
                    ? hasFetched(sender, offered.value())
                    : offered.value() == local.digest();
            if (!known && others.contains(sender)) {
                compareWith(sender);
            }
        });
    }

    private boolean hasFetched(Member peer, long digest) {
        Comparison previous = completed.get(peer.id());
        return previous != null && previous.digest == digest;
    }

    /**
     * Reads the table from its storage, and then runs {@code task} with the result on the worker. The worker logs any
     * failure.
     */
    private void useSnapshot(Consumer<TableSnapshot<V>> task) {
        CompletableFuture<TableSnapshot<V>> snapshot = storage.read();
        if (snapshot.isDone()) {
            task.accept(snapshot.join());
        } else {
            var unused = snapshot.whenComplete((result, failure) -> worker.execute(() -> task.accept(snapshot.join())));
        }
    }

    /**
     * Returns whether this load balancer is cut off from the majority of load balancers, and so may have missed
     * changes.
     */
    private boolean lacksMajority() {
        Readiness gate = readiness;
        return gate != null
                && !gate.roster().hasMajority()
                && !gate.roster().unreachable().isEmpty();
    }

    private void updatePauseChecks() {
        if (!needsPauseChecks()) {
            pauseChecks.cancel();
            pauses = null;
        } else if (pauses == null) {
            pauses = new PauseDetector(worker::millis);
            pauseChecks = worker.repeat(PAUSE_CHECK_INTERVAL, this::checkForPause);
        }
    }

    private void checkForPause() {
        updatePauseChecks();
        if (isStale()) {
            others.forEach(this::compareWith);
        }
    }

    private void compareWith(Member peer) {
        if (!running.containsKey(peer.id())) {
            new Comparison(peer).start(false);
        }
    }

    private void stopWaitingFor(Member peer) {
        if (awaited.remove(peer.id()) && awaited.isEmpty()) {
            firstCatchUp.complete(true);
        }
    }

    /** Applies a function to the current snapshot, on the worker. */
    private <T> CompletableFuture<T> read(Function<TableSnapshot<V>, T> reader) {
        CompletableFuture<TableSnapshot<V>> snapshot = storage.read();
        return snapshot.isDone() ? snapshot.thenApply(reader) : snapshot.thenApplyAsync(reader, worker);
    }

    private CompletableFuture<Digest> answerDigest(Member requester, DigestRequest request) {
        if (!storage.isSharedWith(requester.id())) {
            return Peers.noAnswer();
        }
        if (request.mutual() && silent.remove(requester.id())) {
            // We gave up on this peer because it did not answer. Now that it has contacted us, try again to fetch its
            // entries.
            new Comparison(requester).start(false);
        } else if (request.mutual() && others.contains(requester)) {
            compareWith(requester);
        }
        return read(snapshot -> new Digest(snapshot.digest()));
    }

    private CompletableFuture<Page<V>> answerPage(Member requester, PageRequest request) {
        if (!storage.isSharedWith(requester.id())) {
            return Peers.noAnswer();
        }
        Set<Long> known = new HashSet<>(request.known());
        return read(snapshot -> {
            Stream<V> range = snapshot.entriesAfter(request.after())
                    .takeWhile(entry -> request.last().isEmpty()
                            || definition.key().apply(entry).compareTo(request.last()) <= 0);

            List<V> missing = range.filter(entry -> !known.contains(definition.fingerprint(entry)))
                    .limit(MAX_PAGE_ENTRIES)
                    .toList();
            List<V> batch = definition.firstBatch(missing, storage, requester.id());
            boolean coversRange = batch.size() == missing.size() && batch.size() < MAX_PAGE_ENTRIES;
            // Leave out an entry that is too long to send, so that the peer can still fetch the entries after it.
            boolean tooLong = batch.size() == 1
                    && definition.codec().encoder().apply(batch).length() > definition.maxEntryChars();
            if (tooLong && !reportedLongEntry) {
                reportedLongEntry = true;
                log.warn(
                        "an entry of the shared data '{}' is too long to be sent, so the other load balancers"
                                + " will not have it",
                        definition.name());
            }
            return new Page<>(coversRange ? request.last() : lastKey(batch), tooLong ? List.of() : batch);
        });
    }

    private String lastKey(List<V> entries) {
        return definition.key().apply(entries.get(entries.size() - 1));
    }

    /**
     * One attempt to compare the local table with a peer's copy and fetch the entries that differ. Starting it abandons
     * any earlier attempt with the same peer.
     */
    private final class Comparison {
        private final Member peer;
        private final long startMillis = worker.millis();
        private long digest;

        Comparison(Member peer) {
            this.peer = peer;
        }

        void start(boolean mutual) {
            running.put(peer.id(), this);
            runStep(() -> askForDigest(mutual));
        }

        private void askForDigest(boolean mutual) {
            // A peer that ignored our last request may not have this table at all. Turn off retries for that peer,
            // unless our readiness depends on the table.
            boolean once = readiness == null && silent.contains(peer.id());
            ask(
                    once ? digestQuestion.withResendInterval(Duration.ZERO) : digestQuestion,
                    new DigestRequest(mutual),
                    answer -> {
                        digest = answer.value();
                        if (isStale()) {
                            // This process was paused and may have missed changes. Stay "not ready" until this peer's
                            // entries have arrived.
                            awaited.add(peer.id());
                        }
                        if (digest == 0) {
                            complete();
                        } else {
                            continueAfter(storage.read(), this::fetch);
                        }
                    });
        }

        private void fetch(TableSnapshot<V> local) {
            boolean needed = switch (definition.fetch()) {
                case DIFFERENCES -> digest != local.digest();
                case NEW_DIFFERENCES -> digest != local.digest() && !hasFetched(peer, digest);
                case EVERYTHING -> true;
            };
            if (needed) {
                fetchPage(local, "");
            } else {
                complete();
            }
        }

        private void fetchPage(TableSnapshot<V> local, String after) {
            List<V> known = definition.fetch() == TableDefinition.Fetch.EVERYTHING
                    ? List.of()
                    : local.entriesAfter(after).limit(MAX_FINGERPRINTS).toList();
            String last = known.size() < MAX_FINGERPRINTS ? "" : lastKey(known);
            List<Long> fingerprints =
                    known.stream().map(definition::fingerprint).toList();
            ask(pageQuestion, new PageRequest(after, last, fingerprints), page -> {
                if (!page.entries().isEmpty() && !accepts(peer)) {
                    retryUntilTrusted();
                    return;
                }
                continueAfter(storage.merge(Optional.of(peer), page.entries()), merged -> {
                    if (page.last().compareTo(after) > 0) {
                        fetchPage(local, page.last());
                    } else {
                        complete();
                    }
                });
            });
        }

        /**
         * Restarts the fetch once the peer is trusted, or gives up after the table's timeout. A newly joined peer is
         * untrusted for a moment, until its credential has been verified.
         */
        private void retryUntilTrusted() {
            Duration timeout = definition.timeout();
            if (running.get(peer.id()) != this) {
                return;
            }
            if (accepts(peer)) {
                new Comparison(peer).start(false);
            } else if (worker.millis() - startMillis < timeout.toMillis()) {
                worker.after(timeout.dividedBy(ATTEMPTS), this::retryUntilTrusted);
            } else {
                end();
            }
        }

        private <Q, A> void ask(Question<Q, A> question, Q request, Consumer<A> next) {
            var unused = peers.ask(question, List.of(peer.id()), request, definition.timeout(), worker)
                    .thenAccept(answers -> runStep(
                            () -> Optional.ofNullable(answers.get(peer.id())).ifPresentOrElse(next, this::end)));
        }

        private <T> void continueAfter(CompletableFuture<T> future, Consumer<T> next) {
            var unused =
                    future.whenCompleteAsync((result, failure) -> runStep(() -> next.accept(future.join())), worker);
        }

        /**
         * Runs a step of this comparison, unless a newer comparison has replaced it. If the step throws, the comparison
         * is ended so that it does not block later comparisons with the peer.
         */
        private void runStep(Runnable step) {
            try {
                if (running.get(peer.id()) == this) {
                    step.run();
                }
            } catch (RuntimeException | Error e) {
                end();
                // Rethrow in a worker task, where the failure is logged. If thrown here, it would disappear in a future
                // that nobody checks.
                worker.execute(() -> {
                    throw e;
                });
            }
        }

        private void complete() {
            completed.put(peer.id(), this);
            silent.remove(peer.id());
            PauseDetector detector = pauses;
            // After a pause, the table is up to date only when all peers' entries have been fetched. One peer is not
            // enough, because it may have missed changes too.
            if (detector != null && completed.size() == others.size() && !lacksMajority()) {
                detector.markCaughtUp(completed.values().stream()
                        .mapToLong(comparison -> comparison.startMillis)
                        .min()
                        .orElseThrow());
            }
            end();
        }

        private void end() {
            running.remove(peer.id());
            if (!completed.containsKey(peer.id())) {
                boolean isFirstFailure = silent.add(peer.id());
                // A peer that stays silent may lack an optional table. The regular repair is enough for that case.
                if (isFirstFailure || readiness != null) {
                    worker.after(RETRY, TableExchange.this::askSilentPeers);
                }
            }
            stopWaitingFor(peer);
            Runnable listener = comparisonListener;
            if (listener != null) {
                worker.execute(listener);
            }
        }
    }
}
