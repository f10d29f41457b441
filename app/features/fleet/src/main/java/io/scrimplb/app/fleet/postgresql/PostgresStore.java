package io.scrimplb.app.fleet.postgresql;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PauseDetector;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.StartException;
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
import io.scrimplb.app.platform.store.StoreStatus.Delivery;
import java.time.Duration;
import java.util.ArrayList;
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
 * <p>Database queries and disk writes run on separate threads, so the store stays responsive if the database or the
 * disk hangs.
 */
public final class PostgresStore implements ConfigStore {
    public static final Descriptor CONFIG_WAY = new Descriptor(
            "scrimp_config_way",
            "How configuration changes reach this load balancer: 'push' (database notifications), 'pull'"
                    + " (polling) or 'copy' (no changes arrive, so the"
                    + " last good copy is used). The current mode has the value 1, and the others 0. Only with"
                    + " PostgreSQL.");
    public static final Descriptor CONFIG_SERIAL = new Descriptor(
            "scrimp_config_serial",
            "Serial number of the latest database change that has been applied. Only with PostgreSQL.");

    /** Maximum number of invalid documents that the status lists individually. */
    static final int MAX_REFUSALS = 20;

    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration COPY_INTERVAL = Duration.ofSeconds(1);
    /** How long a save waits for the other load balancers to apply the change. */
    private static final long REPLICATION_MILLIS = 3_000;

    /** How long startup waits for the database when an on-disk copy is available. */
    private static final Duration START_WITH_COPY = Duration.ofSeconds(3);

    private static final Duration START_WITHOUT_COPY = Duration.ofSeconds(30);
    /**
     * How long database notifications must stay broken before a warning is logged. Every database restart interrupts
     * them briefly, which does not deserve a warning.
     */
    private static final long QUIET_PULL_MILLIS = 5_000;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(PostgresStore.class);

    /** Tells a peer the serial number of a new change. The peer answers once it has read the change from the database. */
    private static final Question<Serial, String> APPLIED =
            new Question<>("database-change", Codec.of(Serial.class), Codec.TEXT).withResendInterval(TICK);

    private record Serial(long number) {}

    private final Duration pullInterval;
    private final LastGoodCopy copy;
    private final DatabaseDocuments documents;
    private final Worker worker = Worker.named("config");
    private final Worker copyWriter = Worker.named("config-copy");
    private final PauseDetector pauses = new PauseDetector(ChangeLogFollower::millis);
    private final Peers peers;
    private final Roster roster;

    private final List<Consumer<Configuration>> listeners = new ArrayList<>();
    /**
     * The snapshot of the configuration that was last passed to the listeners. Written while holding the {@code
     * listeners} lock.
     */
    private volatile Mirror published = Mirror.EMPTY;

    private volatile SharedConfig.Store publishedKind = SharedConfig.Store.UNREAD;

    private List<Problem> refusals = List.of();
    private Delivery logged = Delivery.PUSH;
    private long notPullingAt = ChangeLogFollower.millis();

    private volatile StoreStatus status = new StoreStatus(List.of());
    private volatile boolean caughtUp;
    private volatile boolean restored;
    private volatile boolean loaded;
    private volatile boolean started;
    private volatile boolean closed;

    /**
     * @param config the store settings, which must include a database
     * @param state the state directory of this process
     * @param rules used to validate each document in isolation; may be called on any thread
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
    }

    /**
     * Loads the configuration, first from the on-disk copy and then from the database.
     *
     * <p>Waits up to 3 seconds for the database, or up to 30 seconds if there is no on-disk copy. Startup then
     * continues even if the database is unavailable.
     *
     * @throws StartException if the configuration cannot be loaded because it does not fit in memory
     */
    @Override
    public void open(FeatureContext context) throws StartException {
        Optional<Mirror> saved = copy.read();
        restored = saved.isPresent();
        documents.start(saved.orElse(Mirror.EMPTY), restored ? START_WITH_COPY : START_WITHOUT_COPY);
        update();
        context.addProblems(() -> status.problems());
        context.addCatchUpCheck(() -> isCaughtUp() ? List.of() : List.of(NOT_READY));
        Metrics metrics = context.metrics();
        for (Delivery way : Delivery.values()) {
            metrics.addGauge(
                    CONFIG_WAY,
                    () -> way == status.following().orElseThrow().way() ? 1 : 0,
                    "way",
                    way.name().toLowerCase(Locale.ROOT));
        }
        metrics.addGauge(CONFIG_SERIAL, () -> published.serial());
        peers.answerLater(APPLIED, worker, (peer, serial) -> confirm(serial));
    }

    @Override
    public void start() {
        // The pause detector takes a long gap in activity to mean that the process was suspended. Waiting for the
        // database during startup can cause such a gap, so reset the detector.
        pauses.markCaughtUp(Long.MAX_VALUE);
        started = true;
        worker.repeat(Duration.ZERO, TICK, this::update);
        copyWriter.repeat(Duration.ZERO, COPY_INTERVAL, this::writeCopy);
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

    /** Returns whether a configuration, even an empty one, has been loaded from the database or the disk. */
    private boolean hasCopy() {
        return restored || documents.lastRead() != Long.MIN_VALUE;
    }

    /**
     * Publishes changes and updates the status. Runs after each change and timer
     * tick.
     */
    private void update() {
        long readAt = documents.lastRead();
        publish();
        pauses.markCaughtUp(readAt);
        if (started && pauses.isStale()) {
            documents.readSoon();
        }

        updateStatus();
        caughtUp = restored || readAt != Long.MIN_VALUE;
    }

    private void publish() {
        // The kind is read first, so that it never vouches for the empty mirror from before the first read.
        SharedConfig.Store kind = hasCopy() ? SharedConfig.Store.DATABASE : SharedConfig.Store.UNREAD;
        Mirror mirror = documents.mirror();
        if (loaded && mirror.equals(published) && kind == publishedKind) {
            return;
        }
        List<String> all = mirror.refusals();
        List<Problem> shown = new ArrayList<>();
        all.stream()
                .limit(MAX_REFUSALS)
                .forEach(error -> shown.add(FleetProblem.DATABASE_DOCUMENT_INVALID.of(arg("error", error))));
        if (all.size() > MAX_REFUSALS) {
            shown.add(FleetProblem.DATABASE_MORE_DOCUMENTS_INVALID.of(arg("count", all.size() - MAX_REFUSALS)));
        }
        shown.stream()
                .filter(problem -> !refusals.contains(problem))
                .forEach(problem -> log.warn("{}", problem.sentence()));
        refusals = shown;
        synchronized (listeners) {
            published = mirror;
            publishedKind = kind;
            loaded = true;
            listeners.forEach(listener -> listener.accept(mirror.configuration()));
        }
    }

    private void updateStatus() {
        Optional<String> failure = documents.failure();
        Delivery now;
        if (failure.isPresent()) {
            now = Delivery.COPY;
        } else {
            now = documents.isPushBroken() ? Delivery.PULL : Delivery.PUSH;
        }
        List<Problem> problems = new ArrayList<>();
        if (now != Delivery.PUSH) {
            problems.add(explain(now, failure.orElse("")));
        }
        if (now != Delivery.PULL) {
            notPullingAt = ChangeLogFollower.millis();
        }
        if (now != logged && (now != Delivery.PULL || ChangeLogFollower.millis() - notPullingAt >= QUIET_PULL_MILLIS)) {
            logged = now;
            if (now == Delivery.PUSH) {
                log.info("change notifications from the database are arriving again");
            } else {
                log.warn("{}", problems.get(0).sentence());
            }
        }
        copy.problem().ifPresent(problems::add);
        problems.addAll(refusals);
        status = new StoreStatus(problems, Optional.of(new StoreStatus.Following(now, published.serial())));
    }

    private Problem explain(Delivery fallback, String failure) {
        return switch (fallback) {
            case PULL -> FleetProblem.DATABASE_NOTIFICATIONS_LOST.of(arg("seconds", pullInterval.toSeconds()));

            default ->
                hasCopy()
                        ? FleetProblem.DATABASE_DOWN.of(arg("error", failure))
                        : FleetProblem.DATABASE_DOWN_WITHOUT_COPY.of(arg("error", failure));
        };
    }

    private CompletableFuture<String> confirm(Serial serial) {
        if (published.serial() >= serial.number()) {
            return CompletableFuture.completedFuture("");
        }
        documents.readSoon();
        return Peers.noAnswer();
    }

    /** The change is final even without confirmations, because all load balancers write to the same database. */
    private SaveResult resultOf(ChangeLog.Change change, Set<String> confirmed) {
        update();
        Replication all = roster.replication(confirmed, Map.of());
        return new SaveResult(change.revision(), new Replication(all.on(), all.missing(), false));
    }

    @Override
    public SaveResult save(Edit edit) throws StoreException {
        if (closed) {
            throw StoreException.closed();
        }
        ChangeLog.Change change = documents.save(edit);
        SaveResult result = awaitConfirmations(change);
        synchronized (listeners) {
            if (published.serial() < change.serial()) {
                throw new StoreException(
                        StoreException.Kind.UNKNOWN,
                        "the change was saved in the database, but this load balancer has not read it yet");
            }
        }
        return result;
    }

    private SaveResult awaitConfirmations(ChangeLog.Change change) {
        CompletableFuture<SaveResult> result = peers.ask(
                        APPLIED,
                        peers.otherIds(),
                        new Serial(change.serial()),
                        Duration.ofMillis(REPLICATION_MILLIS),
                        worker)
                .thenCompose(answers -> worker.submit(() -> resultOf(change, answers.keySet())));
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
    public SharedConfig.Store kind() {
        return publishedKind;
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

    /** Returns whether the listeners have the documents of the database or, during an outage, of the local copy. */
    public boolean isCaughtUp() {
        return caughtUp && !(started && pauses.isStale());
    }

    @Override
    public void close() {
        closed = true;

        worker.close(CLOSE_LIMIT);
        copyWriter.execute(this::writeCopy);
        copyWriter.execute(copy::close);
        copyWriter.close(CLOSE_LIMIT);
        documents.close();
    }
}
