package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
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
 * Keeps the shared configuration in files of this load balancer, and shares it with the others through messages. Needs no other
 * program. Thread-safe.
 */
public final class EmbeddedStore implements ConfigStore {
    /** Topic of the messages that load balancers send each other about the shared configuration. */
    static final String TOPIC = "config";

    /**
     * The longest time that {@link #save} blocks. It takes eight seconds if the coordinator hangs, and longer only if the disk does.
     */
    private static final long SAVE_SECONDS = 15;

    private static final Duration TICK = Duration.ofMillis(500);
    private static final Duration IDLE_TICK = Duration.ofSeconds(1);
    /** The shortest time between two calls of the listeners for what comes from others, which are often many documents. */
    private static final long PAUSE_MILLIS = 50;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedStore.class);

    private final StateDirectory directory;
    private final SharedDocuments documents;
    private final Worker worker = Worker.named("config");
    private final PauseDetector pauses = new PauseDetector(EmbeddedStore::millis);
    private final Peers peers;
    private final Topic<StoreMessage> topic;

    private final List<Consumer<Configuration>> listeners = new ArrayList<>();
    private Configuration published = Configuration.EMPTY;

    /** Answers that wait until the listeners have the new configuration. Only for the thread of the store. */
    private final List<Runnable> answers = new ArrayList<>();

    /** Like the next field, only for the thread of the store. */
    private long publishedAt = millis() - PAUSE_MILLIS;

    private boolean publishesSoon;

    private volatile StoreStatus status = new StoreStatus(List.of());
    private volatile boolean caughtUp;
    private volatile boolean loaded;
    private volatile boolean closed;

    /** @param state directory for all state of this process */
    public EmbeddedStore(StateDirectory state, ConfigurationRules rules, Peers peers, Roster roster) {
        this.directory = directory(state);
        this.peers = peers;
        this.topic = peers.topic(TOPIC, StoreMessage.CODEC);
        documents = new SharedDocuments(new DirectoryFiles(directory), rules, topic, roster, EmbeddedStore::millis);
    }

    /** Reads the configuration from disk. Edits wait for the first view. */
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
        peers.watch(this::execute, documents::view);
        topic.subscribe(this::execute, (from, message) -> documents.received(from.id(), message));
    }

    @Override
    public void start() {
        worker.every(Duration.ZERO, () -> documents.isBusy() ? TICK : IDLE_TICK, () -> step(documents::tick));
    }

    static StateDirectory directory(StateDirectory state) {
        return state.below("shared-configuration").forThisProcessAlone();
    }

    private void execute(Runnable task) {
        worker.execute(() -> step(task));
    }

    /** Runs a step on the thread of the store. */
    private void step(Runnable task) {
        long began = millis();
        try {
            task.run();
            long since = millis() - publishedAt;
            boolean complete = documents.isCaughtUp();
            if (since >= PAUSE_MILLIS || !answers.isEmpty() || complete != caughtUp) {
                publish();
                caughtUp = complete;
            } else if (!publishesSoon) {
                publishesSoon = true;
                worker.after(Duration.ofMillis(PAUSE_MILLIS - since), () -> step(() -> publishesSoon = false));
            }
            pauses.caughtUpTo(began);
        } finally {
            status = new StoreStatus(documents.table().writeProblem().stream().toList());
            answers.forEach(Runnable::run);
            answers.clear();
        }
    }

    private static long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private void publish() {
        documents.table().refresh();
        Configuration current = documents.table().current();
        synchronized (listeners) {
            if (!loaded || !current.equals(published)) {
                loaded = true;
                reportConflicts(published, current);
                published = current;
                publishedAt = millis();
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
                            "conflict: the change of {} by {} at {} has lost against a later one of the same key, until somebody decides",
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
        execute(() -> beginSave(edit, result));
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
            throw StoreException.unknown(edit.key(), "the disk does not answer");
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
                    answers.add(() -> result.complete(saved));
                }

                @Override
                public void refused(StoreException why) {
                    answers.add(() -> result.completeExceptionally(why));
                }
            });
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
            throw e;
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
        // Right after a pause, the thread of the store may not have noticed it yet.
        return !pauses.isStale() && caughtUp;
    }

    @Override
    public void close() {
        closed = true;
        execute(() -> {
            documents.close();
            directory.close();
        });
        worker.close(CLOSE_LIMIT);
    }
}
