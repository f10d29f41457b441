package io.scrimplb.app.routing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BinaryOperator;

/** Saves the {@linkplain Guard guards} that the planner sets, and shares them with the other load balancers. Thread-safe. */
public final class GuardTable implements Feature {

    private static final TableDefinition<Guard> DEFINITION =
            TableDefinition.of("guards", Guard.class, guard -> guard.route().toString());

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
        SavedState file = files.file(
                FILE,
                "after a restart, the routes of a missing protected application might be served without protection");
        // The planners limit the guards. The table takes more, so that the two sides of a partition can merge.
        this.storage = new MapStorage<>(
                DEFINITION, BinaryOperator.maxBy(Guard.OLDEST_FIRST), file, 2 * Guard.MAX_ROUTES + Guard.MAX_ENDED);
        storage.keepNewest(Guard::hasEnded, Guard::stampMillis, guard -> 1, Guard.MAX_ENDED);
        storage.salvageWith(line -> salvage(line).map(List::of));
        this.table = new ReplicatedTable<>(DEFINITION, storage, peers, roster, worker);
    }

    /** Returns a guard that keeps the route of an unreadable one closed, if that route can be read. */
    private static Optional<Guard> salvage(String line) {
        try {
            JsonNode saved = Json.parse(line);
            if (saved.path("route") instanceof ObjectNode route
                    && route.path("path").asText().startsWith("/")) {
                // Only this kind of route has a path.
                route.put("kind", "http");
            }
            return Optional.of(Guard.ofUnreadable(
                    Json.read(saved.path("route"), Route.class),
                    saved.path("application").asText(),
                    saved.findValuesAsText("hash")));
        } catch (JsonProcessingException | IllegalArgumentException noRoute) {
            return Optional.empty();
        }
    }

    /** A restore keeps the guards that are on the disk, because the backup may lack later protection. */
    public static MergedFiles mergedOnRestore() {
        return MergedFiles.ofTable(
                FILE,
                DEFINITION.codec().decoder()::decode,
                line -> salvage(line).map(Json::text));
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        storage.loadEveryLine(
                guard -> true,
                "it lists the protected routes, so repair it, or restore a backup. If you delete a line instead, its"
                        + " route is protected only by its present settings");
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
