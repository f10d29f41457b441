package io.scrimplb.app.routing;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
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
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.StoredGuard;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Saves the {@linkplain Guard guards} that the planner sets, and shares them with the other load balancers. Thread-safe. */
public final class GuardTable implements Feature {

    private static final TableDefinition<Guard> DEFINITION = TableDefinition.of(
            "guards",
            Codec.of(StoredGuard.class)
                    .map(StoredGuard::of, StoredGuard::toGuard)
                    .lines(),
            guard -> guard.route().toString());

    private static final String FILE = "guards.jsonl";

    /** How long a change waits for the other load balancers to confirm that they have saved it. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    /**
     * How long a planned guard is kept from the other load balancers. They derive it from the same document or
     * announcement, and would close the route if the guard arrived first.
     */
    private static final Duration SOURCE_HEAD_START = Duration.ofSeconds(1);

    private static final String WAITING = "waiting for the other load balancers to say which routes are protected";

    private final RegistryAccess control;
    private final Registry registry;
    private final Worker worker;
    private final List<SavedState> files;
    private final MapStorage<Guard> storage;
    private final ReplicatedTable<Guard> table;

    /** The number of changes that the proxy does not reflect yet. */
    private final AtomicInteger pending = new AtomicInteger();

    private boolean applied;

    /** @param registry used directly only by {@link #open}, which runs before the control thread starts */
    public GuardTable(
            RegistryAccess control, Registry registry, Peers peers, Roster roster, SavedStates files, Worker worker) {
        this.control = control;
        this.registry = registry;
        this.worker = worker;
        this.files = files.withCopy(
                FILE,
                "after a restart, the routes of a missing protected application might be served without protection");
        // The planners limit the guards. The table takes more, so that the two sides of a partition can merge.
        this.storage =
                new MapStorage<>(DEFINITION, Guard::merge, this.files.get(0), 2 * Guard.MAX_ROUTES + Guard.MAX_ENDED);
        storage.keepNewest(Guard::hasEnded, Guard::stampMillis, guard -> 1, Guard.MAX_ENDED);

        this.table = new ReplicatedTable<>(DEFINITION, storage, peers, roster, worker);
    }

    /** A restore keeps the guards that are on the disk, because the backup may lack later protection. */
    public static MergedFiles mergedOnRestore() {
        return MergedFiles.ofTableWithCopy(FILE, DEFINITION.codec().decoder()::decode);
    }

    @Override
    public void open(FeatureContext context) {
        if (!storage.loadWithCopy(files.get(1))) {
            context.reportDamagedTable(() -> worker.execute(storage::rewrite));
        }
        registry.mergeGuards(storage.values());
        registry.onGuardsChanged(changes -> worker.execute(() -> {
            storage.merge(changes);
            worker.after(SOURCE_HEAD_START, () -> table.push(changes));
        }));
        storage.onChange(changes -> {
            pending.incrementAndGet();
            var unused = control.change(known -> known.mergeGuards(changes))
                    .whenComplete((status, failure) -> pending.decrementAndGet());
        });
        table.open(context, WAITING);
        context.addCatchUpCheck(() -> isApplyingFetched() ? List.of(WAITING) : List.of());
    }

    /** Returns whether the guards that were fetched at startup have yet to reach the proxy. */
    private synchronized boolean isApplyingFetched() {
        boolean fetched = table.isCaughtUp();
        applied = fetched && (applied || pending.get() == 0);
        return fetched && !applied;
    }

    /** Stores guards on all load balancers. The future completes once they are saved, and are in force here. */
    CompletableFuture<Replication> put(List<Guard> changes) {
        return worker.submit(() -> table.put(changes, STORE_WAIT))
                .thenCompose(stored -> stored)
                .thenCombine(control.change(known -> known.mergeGuards(changes)), (stored, status) -> stored);
    }

    @Override
    public void close() {
        worker.close(STORE_WAIT);
        table.close();
    }
}
