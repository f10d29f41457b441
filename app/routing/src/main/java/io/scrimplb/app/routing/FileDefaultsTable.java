package io.scrimplb.app.routing;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.FileDefaults;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/** Saves and shares the {@link FileDefaults} of all load balancers, and makes this one unready if it lacks them. Thread-safe. */
public final class FileDefaultsTable implements Feature {

    private static final TableDefinition<FileDefaults> DEFINITION =
            TableDefinition.of("file-defaults", FileDefaults.class, FileDefaults::id);

    /** Maximum number of load balancers in the table. The latest changes are kept. */
    private static final int MAX_ENTRIES = 50;

    private static final String FILE = "file-defaults.jsonl";

    /** How long a change waits for the other load balancers to confirm that they have saved it. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    private final String id;
    private final String machine;
    private final ControlLoop control;
    private final Registry registry;
    private final List<SavedState> files;
    private final Worker worker = Worker.named("file-defaults");
    private final MapStorage<FileDefaults> storage;
    private final ReplicatedTable<FileDefaults> table;

    // Used on the worker.
    private int reloadsInProgress;
    private boolean isUnsent;

    /** @param registry used directly only by {@link #open}, which runs before the control thread starts */
    public FileDefaultsTable(
            ClusterIdentity identity,
            ControlLoop control,
            Registry registry,
            Peers peers,
            Roster roster,
            SavedStates files) {
        // A new disk gets a new machine ID. So a successor with the same name is not taken for a removal of the
        // filters.
        this.id = identity.machineId().isEmpty() ? identity.name() + files.path("") : identity.machineId();
        this.machine = identity.name();
        this.control = control;
        this.registry = registry;
        this.files = files.withCopy(
                FILE, "after a restart, applications might be served without the filters for all applications");
        this.storage = new MapStorage<>(
                DEFINITION, BinaryOperator.maxBy(FileDefaults.OLDEST_FIRST), this.files.get(0), 2 * MAX_ENTRIES);
        storage.keepNewest(entry -> true, FileDefaults::updatedMillis, entry -> 1, MAX_ENTRIES);
        this.table = new ReplicatedTable<>(DEFINITION, storage, peers, roster, worker);
    }

    /** Returns the ID of this load balancer and its disk. */
    public String id() {
        return id;
    }

    /** A restore keeps the entries that are on the disk, because the backup may lack later filters. */
    public static MergedFiles mergedOnRestore() {
        return MergedFiles.ofTableWithCopy(FILE, DEFINITION.codec().decoder()::decode);
    }

    @Override
    public void open(FeatureContext context) {
        if (!storage.loadWithCopy(files.get(1))) {
            context.reportDamagedTable(() -> worker.execute(storage::rewrite));
        }
        registry.setOwnDefaults(
                storage.get(id).orElse(FileDefaults.none(id, machine)).withMachine(machine));
        registry.setAllDefaults(storage.values());
        registry.onDefaultsChanged(entry -> worker.execute(() -> {
            storage.merge(List.of(entry));
            isUnsent = true;
            sendOwnEntry();
        }));
        storage.onChange(changes -> {
            var unused = control.change(known -> known.setAllDefaults(storage.values()));
        });
        table.open(context, "waiting for the other load balancers to say which filters apply to all applications");
        context.addReadinessCheck(() -> control.status().registry().problems().stream()
                .filter(problem -> problem.code() == RoutingProblem.DEFAULT_FILTERS_LOST
                        || problem.code() == RoutingProblem.DEFAULT_FILTERS_MISSING
                        || problem.code() == RoutingProblem.DEFAULT_FILTERS_UNREAD)
                .map(Problem::message)
                .toList());
    }

    /**
     * Runs a reload that passes its settings to the other load balancers, and only then sends them this one's entry. They
     * would answer 503 if they learnt that a filter is required before they had received it.
     */
    public <T> T sendAfter(Supplier<T> reload) {
        worker.execute(() -> reloadsInProgress++);
        try {
            return reload.get();
        } finally {
            worker.execute(() -> {
                reloadsInProgress--;
                sendOwnEntry();
            });
        }
    }

    private void sendOwnEntry() {
        if (isUnsent && reloadsInProgress == 0) {
            isUnsent = false;
            table.push(storage.get(id).stream().toList());
        }
    }

    /** Replaces this load balancer's entry. The future completes once it is saved and in force. */
    CompletableFuture<Replication> put(FileDefaults entry) {
        return worker.submit(() -> table.put(List.of(entry), STORE_WAIT))
                .thenCompose(stored -> stored)
                .thenCombine(control.change(known -> known.setOwnDefaults(entry)), (stored, status) -> stored);
    }

    @Override
    public void close() {
        worker.close(STORE_WAIT);
        table.close();
    }
}
