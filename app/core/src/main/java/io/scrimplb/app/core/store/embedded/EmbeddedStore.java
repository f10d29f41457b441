package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.core.store.ConfigStore;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.SaveResult;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.core.store.StoreStatus;
import io.scrimplb.app.core.store.embedded.StoreFiles.DirectoryFiles;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the shared configuration in local files and replicates it through cluster messages, without an external
 * database. Thread-safe.
 */
public final class EmbeddedStore implements ConfigStore {

    /**
     * Keeps {@link #save} from blocking forever if the disk hangs. It exceeds the eight seconds that a save may spend
     * waiting for the coordinating load balancer.
     */
    private static final long SAVE_SECONDS = 15;

    /** Minimum interval between listener notifications for changes from peers, which often arrive in bursts. */
    private static final long PAUSE_MILLIS = 50;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedStore.class);

    private final StateDirectory directory;
    private final SharedDocuments documents;
    private final Worker worker = Worker.named("config");
    private final PauseDetector pauses = new PauseDetector(worker::millis);
    private final List<Consumer<Configuration>> listeners = new ArrayList<>();
    private Configuration published = Configuration.EMPTY;

    /** When the listeners were last notified. This field and the next are confined to the store's thread. */
    private long publishedAt = worker.millis() - PAUSE_MILLIS;

    private boolean publishesSoon;

    private volatile StoreStatus status = new StoreStatus(List.of());
    private volatile boolean caughtUp;
    private volatile boolean loaded;
    private volatile boolean closed;

    /**
     * Creates the store.
     *
     * @param state this process's state directory
     */
    public EmbeddedStore(StateDirectory state, ConfigurationRules rules, Peers peers, Roster roster) {
        this.directory = directory(state);
        this.documents = new SharedDocuments(
                new DocumentTable(new DirectoryFiles(directory), rules), peers, roster, worker, () -> update(false));
    }

    /**
     * Loads the configuration from disk and makes it available for reading. Any edits submitted at this stage wait
     * until this load balancer has learned who else is in the cluster.
     */
    @Override
    public void open(FeatureContext context) throws StartException {
        try {
            documents.table().load();
        } catch (IOException e) {
            LOG.error(
                    "the shared configuration in {} cannot be read, so this load balancer runs without it: {}",
                    directory.path(),
                    IoErrorText.text(e));
        }
        publish();
        ConfigStore.super.open(context);
        documents.open();
    }

    @Override
    public void start() {
        documents.start();
    }

    static StateDirectory directory(StateDirectory state) {
        return state.below(StateDirectory.SHARED_CONFIGURATION).forThisProcessAlone();
    }

    /**
     * Notifies the listeners of changes and updates the status. Runs on the worker.
     *
     * @param immediately true to notify the listeners even if they were last notified less than {@link #PAUSE_MILLIS}
     *     ago
     */
    private void update(boolean immediately) {
        long began = worker.millis();
        try {
            long since = worker.millis() - publishedAt;
            boolean complete = documents.isCaughtUp();
            if (since >= PAUSE_MILLIS || immediately || complete != caughtUp) {
                publish();
                caughtUp = complete;
            } else if (!publishesSoon) {
                publishesSoon = true;
                worker.after(Duration.ofMillis(PAUSE_MILLIS - since), () -> {
                    publishesSoon = false;
                    update(false);
                });
            }
            pauses.caughtUpTo(began);
        } finally {
            status = new StoreStatus(documents.table().writeProblem().stream().toList());
        }
    }

    private void publish() {
        documents.table().refresh();
        Configuration current = documents.table().current();
        synchronized (listeners) {
            if (!loaded || !current.equals(published)) {
                loaded = true;
                reportConflicts(published, current);
                published = current;
                publishedAt = worker.millis();
                listeners.forEach(listener -> listener.accept(current));
            }
        }
    }

    private static void reportConflicts(Configuration before, Configuration now) {
        now.documents().forEach((key, document) -> {
            List<String> known = Optional.ofNullable(before.documents().get(key)).stream()
                    .flatMap(old -> old.conflicts().stream().map(Revision::id))
                    .toList();
            document.conflicts().stream()
                    .filter(conflict -> !known.contains(conflict.id()))
                    .forEach(conflict -> LOG.warn(
                            "conflict: the change to {} by {} at {} is overridden by a later change to"
                                    + " the same key. The later change applies until you choose one of the two in"
                                    + " the console or through the API",
                            key,
                            conflict.author(),
                            conflict.time()));
        });
    }

    @Override
    public Configuration current() {
        return documents.table().current();
    }

    @Override
    public SaveResult save(Edit edit) throws StoreException {
        CompletableFuture<SaveResult> result = new CompletableFuture<>();
        worker.execute(() -> beginSave(edit, result));
        if (closed) {
            throw StoreException.closed();
        }
        try {
            return result.get(SAVE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StoreException refused) {
                throw new StoreException(refused.kind(), String.valueOf(refused.getMessage()));
            }
            throw new IllegalStateException("a change could not be saved", e.getCause());
        } catch (TimeoutException e) {
            throw StoreException.unknown(edit.key(), "the disk does not respond");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw StoreException.unknown(edit.key(), "the load balancer is stopping");
        }
    }

    private void beginSave(Edit edit, CompletableFuture<SaveResult> result) {
        try {
            documents.save(edit, new ChangeCoordinator.Callback() {
                @Override
                public void saved(SaveResult saved) {
                    answer(() -> result.complete(saved));
                }

                @Override
                public void refused(StoreException why) {
                    answer(() -> result.completeExceptionally(why));
                }
            });
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
            throw e;
        }
    }

    /**
     * Notifies the listeners and then runs {@code completion}, which wakes the caller of {@code save}. This order
     * ensures that the listeners have seen a change by the time {@code save} returns.
     */
    private void answer(Runnable completion) {
        try {
            update(true);
        } finally {
            completion.run();
        }
    }

    @Override
    public List<Revision> history(DocumentKey key) {
        return documents.table().history(key).map(DocumentHistory::revisions).orElse(List.of());
    }

    @Override
    public void listen(Consumer<Configuration> listener) {
        synchronized (listeners) {
            listeners.add(listener);
            if (loaded) {
                listener.accept(published);
            }
        }
    }

    @Override
    public StoreStatus status() {
        return status;
    }

    @Override
    public boolean isCaughtUp() {
        // A process may miss changes while it is frozen, for example in a suspended VM. Right after the process
        // resumes, caughtUp may still be true, so also check for a recent freeze.
        return !pauses.isStale() && caughtUp;
    }

    @Override
    public void close() {
        closed = true;
        worker.execute(() -> {
            documents.close();
            directory.close();
        });
        worker.close(CLOSE_LIMIT);
    }
}
