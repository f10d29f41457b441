package io.scrimplb.app.platform.store.embedded;

import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.StoreStatus;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Keeps the shared configuration in a {@link ReplicatedTable}, without an external database. An edit is checked by the
 * load balancer that receives it, and {@link ConcurrentEdits} are merged. Thread-safe.
 */
public final class EmbeddedStore implements ConfigStore {
    /** How long an edit waits for this load balancer to fetch the documents, so that it is not based on stale ones. */
    private static final Duration CATCH_UP_WAIT = Duration.ofSeconds(6);

    private static final Duration CATCH_UP_POLL = Duration.ofMillis(20);

    /** How long an edit waits for the load balancers to confirm that it is on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    /** Keeps {@link #save} from blocking forever if the worker hangs. */
    private static final Duration SAVE_LIMIT = Duration.ofSeconds(15);

    /** Maximum number of problems that are listed when an edit is rejected. */
    private static final int MAX_PROBLEMS = 20;

    /**
     * While a load balancer is away, a revision names up to this many ancestors. That load balancer can then find where
     * its own edits branched off, even if the history has no room for all the revisions in between.
     */
    private static final int MAX_ANCESTORS = 100;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

    private final EmbeddedFiles files;
    private final ReplicatedTable<DocumentHistory> table;
    private final ConfigurationRules rules;
    private final Roster roster;
    private final Worker worker;
    private final List<Consumer<Configuration>> listeners = new ArrayList<>();

    /** The edits that have not been applied yet, and that fail if the store closes. */
    private final Set<CompletableFuture<SaveResult>> waiting = ConcurrentHashMap.newKeySet();

    /** The histories behind {@link #current}. Only the worker uses them once the store is open. */
    private final Map<DocumentKey, DocumentHistory> published = new HashMap<>();

    private boolean loaded;
    private volatile Configuration current = Configuration.EMPTY;
    private volatile boolean closed;

    /** @param state this process's state directory */
    public EmbeddedStore(StateDirectory state, ConfigurationRules rules, Peers peers, Roster roster) {
        this(state, rules, peers, roster, Worker::named);
    }

    EmbeddedStore(
            StateDirectory state,
            ConfigurationRules rules,
            Peers peers,
            Roster roster,
            Function<String, Worker> workers) {
        this.rules = rules;
        this.roster = roster;
        worker = workers.apply("config");
        files = new EmbeddedFiles(state, workers);
        table = new ReplicatedTable<>(EmbeddedFiles.DEFINITION, files.storage(), peers, roster, worker);
    }

    @Override
    public void open(FeatureContext context) {
        files.load();
        publish();
        files.storage().onChange(this::changed);
        context.addProblems(files::problems);
        table.open(context, NOT_READY);
    }

    /** Merges concurrent edits before they are published, so that an edit that missed a removal is never in force. */
    private void changed(List<DocumentHistory> histories) {
        List<DocumentHistory> merged = histories.stream()
                .map(history -> history.current().key())
                .distinct()
                .filter(published::containsKey)
                .flatMap(key -> files.history(key).flatMap(after -> withMerge(key, after)).stream())
                .toList();
        if (!merged.isEmpty()) {
            // Storing them calls this method again.
            published.clear();
            var unused = table.put(merged, STORE_WAIT);
        }
        publish();
    }

    private Optional<DocumentHistory> withMerge(DocumentKey key, DocumentHistory after) {
        return new ConcurrentEdits(Objects.requireNonNull(published.get(key)), after, rules)
                .merge()
                .map(revision -> DocumentHistory.of(revision).merge(after));
    }

    private void publish() {
        published.clear();
        files.storage()
                .values()
                .forEach(history -> published.put(history.current().key(), history));
        synchronized (listeners) {
            loaded = true;
            current = files.current();
            listeners.forEach(listener -> listener.accept(current));
        }
    }

    @Override
    public Configuration current() {
        return current;
    }

    @Override
    public SaveResult save(Edit edit) throws StoreException {
        try {
            return TimeLimit.await(submit(edit), SAVE_LIMIT);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StoreException refused) {
                throw refused;
            }
            throw new IllegalStateException("a change could not be saved", e.getCause());
        } catch (TimeoutException e) {
            throw StoreException.unknown(edit.key(), "the load balancer is overloaded");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw StoreException.unknown(edit.key(), "the load balancer is stopping");
        }
    }

    /** Like {@link #save}, but does not block. */
    CompletableFuture<SaveResult> submit(Edit edit) {
        CompletableFuture<SaveResult> result = new CompletableFuture<>();
        waiting.add(result);
        if (closed) {
            refuseWaiting();
        }
        worker.execute(() -> apply(edit, new TimeLimit(CATCH_UP_WAIT, worker::nanoTime), result));
        return result;
    }

    private void apply(Edit edit, TimeLimit catchingUp, CompletableFuture<SaveResult> result) {
        if (!(table.firstCatchUp().isDone() && table.isCaughtUp()) && !catchingUp.isOver()) {
            worker.after(CATCH_UP_POLL, () -> apply(edit, catchingUp, result));
        } else if (waiting.remove(result)) {
            try {
                DocumentHistory edited = edited(edit);
                var unused = table.put(List.of(edited), STORE_WAIT)
                        .thenAccept(replication -> result.complete(new SaveResult(edited.current(), replication)));
            } catch (StoreException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        }
    }

    /** Validates an edit, and returns the history of its document with the new revision. */
    private DocumentHistory edited(Edit edit) throws StoreException {
        Optional<DocumentHistory> history = files.history(edit.key());
        Optional<Revision> parent = history.map(DocumentHistory::current);
        Optional<String> content = edit.checkedContent(parent);
        if (parent.isEmpty() && content.isEmpty()) {
            throw new StoreException(StoreException.Kind.CHANGED, "there is no document " + edit.key());
        }
        // Unchanged content gets a revision too, to overrule edits that have not arrived yet. But a script that saves
        // the same content again and again must not use up the history.
        if (history.isPresent()
                && history.get().repeats(content)
                && roster.away().isEmpty()) {
            return history.get();
        }
        Instant time = Instant.ofEpochMilli(roster.stampAfter(current.stampMillis(edit.key())));
        Revision revision =
                Revision.of(edit.key(), parent.stream().toList(), content, edit.author(), time, edit.comment());
        if (parent.isPresent() && !roster.away().isEmpty()) {
            revision = revision.withAncestors(parent.get().parents(), MAX_ANCESTORS);
        }
        DocumentHistory added = DocumentHistory.of(revision);
        if (content.isPresent()) {
            files.checkRoom(List.of(added));
        }
        List<String> problems = rules.newProblems(current, current.with(revision));
        if (!problems.isEmpty()) {
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    problems.stream().limit(MAX_PROBLEMS).collect(Collectors.joining("\n")));
        }
        return history.map(added::merge).orElse(added);
    }

    private void refuseWaiting() {
        for (CompletableFuture<SaveResult> result : waiting) {
            if (waiting.remove(result)) {
                result.completeExceptionally(StoreException.closed());
            }
        }
    }

    @Override
    public List<Revision> history(DocumentKey key) {
        return files.revisions(key);
    }

    @Override
    public SharedConfig.Store kind() {
        return SharedConfig.Store.EMBEDDED;
    }

    @Override
    public void listen(Consumer<Configuration> listener) {
        synchronized (listeners) {
            listeners.add(listener);
            if (loaded) {
                listener.accept(current);
            }
        }
    }

    @Override
    public StoreStatus status() {
        return new StoreStatus(files.problems());
    }

    @Override
    public void close() {
        closed = true;
        refuseWaiting();
        worker.close(CLOSE_LIMIT);
        files.close();
        table.close();
    }
}
