package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.metrics.Metrics.Descriptor;
import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.process.Problem;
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
import io.scrimplb.app.core.store.StoreStatus.Way;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the shared configuration in PostgreSQL and serves it from memory. Thread-safe.
 *
 * <p>{@link DatabaseDocuments} talks to the database. The thread of this class never does, and another one writes the copy. So
 * listeners and other load balancers are served while the database or the disk hangs.
 */
public final class PostgresStore implements ConfigStore {
    public static final Descriptor CONFIG_WAY = new Descriptor(
            "scrimp_config_way",
            "How configuration changes reach this load balancer: push (the database notifies it), pull (it"
                    + " polls the database), cluster (another load balancer forwards them) or copy (none arrive, so"
                    + " it uses its last copy). The current mode has the value 1, and the others 0. Only with"
                    + " PostgreSQL.");
    public static final Descriptor CONFIG_SERIAL = new Descriptor(
            "scrimp_config_serial",
            "Serial number of the latest database change that has been applied. Only with PostgreSQL.");

    /** Invalid documents that the status names one by one. */
    static final int MAX_REFUSALS = 20;

    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration COPY_INTERVAL = Duration.ofSeconds(1);
    /** How long a change waits until the other load balancers have it in force. */
    private static final long REPLICATION_MILLIS = 3_000;

    /** How long a start waits for the database if it has a copy to serve. */
    private static final Duration START_WITH_COPY = Duration.ofSeconds(3);

    private static final Duration START_WITHOUT_COPY = Duration.ofSeconds(30);
    /** Each restart of the database means a moment without notifications. That is no reason to look for a firewall. */
    private static final long QUIET_PULL_MILLIS = 5_000;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger LOG = LoggerFactory.getLogger(PostgresStore.class);

    /** A committed change whose author waits until all load balancers have it. */
    private record PendingSave(ChangeLog.Change change, long deadline, CompletableFuture<SaveResult> result) {}

    private final Duration pullInterval;
    private final LastGoodCopy copy;
    private final DatabaseDocuments documents;
    private final Worker worker = Worker.named("config");
    private final Worker copyWriter = Worker.named("config-copy");
    private final PauseDetector pauses = new PauseDetector(ChangeLogFollower::millis);
    private final Peers peers;
    private final Roster roster;

    private final List<Consumer<Configuration>> listeners = new ArrayList<>();
    /** What the listeners have. Written under their lock. */
    private volatile Mirror published = Mirror.EMPTY;

    // Only for the thread of the store.
    private final PeerExchange exchange;
    private final List<PendingSave> pendingSaves = new ArrayList<>();
    private List<Problem> refusals = List.of();
    private Way logged = Way.PUSH;
    private long notPullingAt = ChangeLogFollower.millis();

    private volatile StoreStatus status = new StoreStatus(List.of());
    private volatile boolean caughtUp;
    private volatile boolean restored;
    private volatile boolean loaded;
    private volatile long startedAt;
    private volatile boolean started;
    private volatile boolean closed;

    /**
     * @param config with a database
     * @param state directory for all state of this process
     * @param rules asked about each document by itself, on any thread
     */
    public PostgresStore(
            StoreConfig config, StateDirectory state, ConfigurationRules rules, Peers peers, Roster roster) {
        this.peers = peers;
        this.roster = roster;

        pullInterval = config.pullInterval();
        copy = new LastGoodCopy(state);
        documents = new DatabaseDocuments(
                config,
                new Database(config.database().orElseThrow()),
                new ChangeLog(rules),
                copy.file(),
                this::changed);
        exchange = new PeerExchange(documents, peers, worker, this::update);
    }

    /**
     * Reads the last good copy and then the database. Does not fail without the database, but may wait for it: 3 s if there is a copy,
     * else 30 s.
     *
     * @throws StartException if the only documents that it finds do not fit into the memory
     */
    @Override
    public void open(FeatureContext context) throws StartException {
        Optional<Mirror> saved = copy.read();
        Optional<String> copyTooLarge = saved.flatMap(Mirror::tooLarge);
        saved = saved.filter(mirror -> copyTooLarge.isEmpty());
        restored = saved.isPresent();
        documents.start(saved.orElse(Mirror.EMPTY), restored ? START_WITH_COPY : START_WITHOUT_COPY);
        Optional<String> tooLarge = documents.tooLarge().or(() -> copyTooLarge);
        if (!hasCopy() && tooLarge.isPresent()) {
            // Other applications would be served without the filters that the documents give them.
            throw new StartException(StartException.Kind.FAILED, "the database: " + tooLarge.get());
        }
        update();
        ConfigStore.super.open(context);
        Metrics metrics = context.metrics();
        for (Way way : Way.values()) {
            metrics.gauge(
                    CONFIG_WAY,
                    () -> way == status.following().orElseThrow().way() ? 1 : 0,
                    "way",
                    way.name().toLowerCase(Locale.ROOT));
        }
        metrics.gauge(CONFIG_SERIAL, () -> published.serial());
        exchange.open();
    }

    @Override
    public void start() {
        startedAt = ChangeLogFollower.millis();
        // The start may have waited for the database. That was no pause.
        pauses.caughtUpTo(Long.MAX_VALUE);
        started = true;
        worker.every(Duration.ZERO, TICK, this::update);
        copyWriter.every(Duration.ZERO, COPY_INTERVAL, this::writeCopy);
    }

    private void changed() {
        if (started) {
            worker.execute(this::update);
        }
    }

    private void writeCopy() {
        if (hasCopy()) {
            copy.write(documents.mirror());
        }
    }

    /** Whether the mirror came from the database, the disk or another load balancer. It may be empty all the same. */
    private boolean hasCopy() {
        return restored
                || caughtUp
                || documents.lastRead() != Long.MIN_VALUE
                || documents.mirror().serial() > 0;
    }

    private void execute(Runnable task) {
        worker.execute(() -> {
            task.run();
            update();
        });
    }

    /** Does all that follows from a change, a message or the time. */
    private void update() {
        long readAt = documents.lastRead();
        publish();
        pauses.caughtUpTo(readAt);
        if (started && pauses.isStale()) {
            documents.readSoon();
        }
        exchange.tick(published.position(), documents.failure().isEmpty());
        updateStatus();
        caughtUp = caughtUp || hasLatest();
        pendingSaves.removeIf(this::finish);
    }

    /** Without the database, that is what the other load balancers have. Without them too, it is the copy, if there is one. */
    private boolean hasLatest() {
        if (documents.failure().isEmpty()) {
            return true;
        }
        Map<String, Long> serials = exchange.serials();
        boolean waited = ChangeLogFollower.millis() - startedAt >= REPLICATION_MILLIS;
        boolean allAnswered = peers.view().isPresent() && serials.keySet().containsAll(peers.otherIds());
        return started
                && (allAnswered || waited)
                && serials.values().stream().allMatch(serial -> serial <= published.serial())
                && (hasCopy() || exchange.anyConnected());
    }

    private void publish() {
        Mirror mirror = documents.mirror();
        if (loaded && mirror.equals(published)) {
            return;
        }
        List<String> all = mirror.refusals();
        List<Problem> shown = new ArrayList<>();
        all.stream().limit(MAX_REFUSALS).forEach(error -> shown.add(FleetProblem.DATABASE_DOCUMENT_INVALID.of(error)));
        if (all.size() > MAX_REFUSALS) {
            shown.add(FleetProblem.DATABASE_MORE_DOCUMENTS_INVALID.of(all.size() - MAX_REFUSALS));
        }
        shown.stream()
                .filter(problem -> !refusals.contains(problem))
                .forEach(problem -> LOG.warn("{}", problem.sentence()));
        refusals = shown;
        synchronized (listeners) {
            published = mirror;
            loaded = true;
            listeners.forEach(listener -> listener.accept(mirror.configuration()));
        }
    }

    private void updateStatus() {
        Optional<String> failure = documents.failure();
        Way now;
        if (failure.isPresent()) {
            now = exchange.anyConnected() ? Way.CLUSTER : Way.COPY;
        } else {
            now = documents.isPushBroken() ? Way.PULL : Way.PUSH;
        }
        List<Problem> problems = new ArrayList<>();
        if (now != Way.PUSH) {
            problems.add(explain(now, failure.orElse("")));
        }
        if (now != Way.PULL) {
            notPullingAt = ChangeLogFollower.millis();
        }
        if (now != logged && (now != Way.PULL || ChangeLogFollower.millis() - notPullingAt >= QUIET_PULL_MILLIS)) {
            logged = now;
            if (now == Way.PUSH) {
                LOG.info("change notifications from the database are arriving again");
            } else {
                LOG.warn("{}", problems.get(0).sentence());
            }
        }
        copy.problem().ifPresent(problems::add);
        problems.addAll(refusals);
        status = new StoreStatus(problems, Optional.of(new StoreStatus.Following(now, published.serial())));
    }

    private Problem explain(Way fallback, String failure) {
        return switch (fallback) {
            case PULL -> FleetProblem.DATABASE_NOTIFICATIONS_LOST.of(pullInterval.toSeconds());
            case CLUSTER -> FleetProblem.DATABASE_UNREACHABLE.of(failure);
            default ->
                hasCopy()
                        ? FleetProblem.DATABASE_DOWN.of(failure)
                        : FleetProblem.DATABASE_DOWN_WITHOUT_COPY.of(failure);
        };
    }

    /** Answers the author of a change if all have it, or the time is over. */
    private boolean finish(PendingSave waiting) {
        Map<String, Long> serials = new HashMap<>();
        peers.otherIds().forEach(id -> serials.put(id, exchange.serials().getOrDefault(id, 0L)));
        peers.view().ifPresent(view -> serials.put(view.self().id(), published.serial()));
        Map<String, String> late = new HashMap<>();
        serials.forEach((id, serial) -> {
            if (serial < waiting.change().serial()) {
                late.put(id, "has not confirmed it yet");
            }
        });
        boolean done = late.isEmpty() || closed || ChangeLogFollower.millis() >= waiting.deadline();
        if (done) {
            Replication all = roster.replication(serials.keySet(), late);
            // The database orders all changes, so none is provisional.
            waiting.result()
                    .complete(new SaveResult(
                            waiting.change().revision(), new Replication(all.on(), all.missing(), false)));
        }
        return done;
    }

    @Override
    public SaveResult save(Edit edit) throws StoreException {
        if (closed) {
            throw StoreException.closed();
        }
        ChangeLog.Change change = documents.save(edit);
        CompletableFuture<SaveResult> result = new CompletableFuture<>();
        execute(() ->
                pendingSaves.add(new PendingSave(change, ChangeLogFollower.millis() + REPLICATION_MILLIS, result)));
        SaveResult unconfirmed = new SaveResult(change.revision(), new Replication(Set.of("the database"), Map.of()));
        try {
            return result.get(2 * REPLICATION_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return unconfirmed;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return unconfirmed;
        }
    }

    @Override
    public Configuration current() {
        return documents.mirror().configuration();
    }

    @Override
    public List<Revision> history(DocumentKey key) {
        return documents.history(key);
    }

    @Override
    public void listen(Consumer<Configuration> listener) {
        synchronized (listeners) {
            listeners.add(listener);
            if (loaded) {
                listener.accept(published.configuration());
            }
        }
    }

    @Override
    public StoreStatus status() {
        return status;
    }

    @Override
    public boolean isCaughtUp() {
        return caughtUp && !(started && pauses.isStale());
    }

    @Override
    public void close() {
        closed = true;
        worker.execute(() -> pendingSaves.removeIf(this::finish));
        worker.close(CLOSE_LIMIT);
        copyWriter.execute(this::writeCopy);
        copyWriter.execute(copy::close);
        copyWriter.close(CLOSE_LIMIT);
        documents.close();
    }
}
