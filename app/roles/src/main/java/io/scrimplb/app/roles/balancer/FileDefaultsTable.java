package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.FileDefaults;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;

/** Saves and shares the {@link FileDefaults} of all load balancers, and reports if this one lacks them. Thread-safe. */
final class FileDefaultsTable implements Feature {

    private static final TableDefinition<FileDefaults> DEFINITION =
            TableDefinition.of("file-defaults", FileDefaults.class, FileDefaults::id);

    /** Maximum number of load balancers in the table. The latest changes are kept. */
    private static final int MAX_ENTRIES = 50;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private final String id;
    private final String machine;
    private final ActiveConfig config;
    private final ControlLoop control;
    private final Registry registry;
    private final Roster roster;
    private final Worker worker = Worker.named("file-defaults");
    private final MapStorage<FileDefaults> storage;
    private final ReplicatedTable<FileDefaults> table;

    /** @param registry used directly only by {@link #open}, which runs before the control thread starts */
    FileDefaultsTable(
            ClusterIdentity identity,
            ActiveConfig config,
            ControlLoop control,
            Registry registry,
            Peers peers,
            Roster roster,
            SavedStates files) {
        // A new disk gets a new machine ID. So a successor with the same name is not taken for a removal of the
        // filters.
        this.id = identity.machineId().isEmpty() ? identity.name() + files.path("") : identity.machineId();
        this.machine = identity.name();
        this.config = config;
        this.control = control;
        this.registry = registry;
        this.roster = roster;
        SavedState file = files.file(
                "file-defaults.jsonl",
                "after a restart, applications might be served without the filters of another load balancer");
        this.storage =
                new MapStorage<>(DEFINITION, BinaryOperator.maxBy(FileDefaults.OLDEST_FIRST), file, 2 * MAX_ENTRIES);
        storage.keepNewest(entry -> true, FileDefaults::stampMillis, entry -> 1, MAX_ENTRIES);
        this.table = new ReplicatedTable<>(DEFINITION, storage, peers, roster, worker);
    }

    @Override
    public void open(FeatureContext context) {
        storage.load();
        storage.merge(ownChange());
        registry.requireDefaults(required());
        storage.onChange(changes -> {
            var unused = control.change(known -> known.requireDefaults(required()));
        });
        table.open(context, "waiting for the other load balancers to say which filters apply to all applications");
        context.onReload(() -> worker.execute(() -> {
            List<FileDefaults> change = ownChange();
            storage.merge(change);
            table.push(change);
        }));
        context.addProblems(() -> problem()
                .map(control.status().registry()::withClosedApplications)
                .orElse(List.of()));
        context.addReadinessCheck(() -> problem().map(Problem::message).stream().toList());
    }

    private ApplicationDefaults ownDefaults() {
        return config.loaded().config().loadBalancer().defaults();
    }

    /** Returns a new entry if the filters in this load balancer's file differ from those of its last entry. */
    private List<FileDefaults> ownChange() {
        List<String> hashes = ownDefaults().fileAccessHashes();
        if (hashes.equals(storage.get(id).map(FileDefaults::hashes).orElse(List.of()))) {
            return List.of();
        }
        long stamp = roster.stampAfter(storage.values().stream()
                .mapToLong(FileDefaults::stampMillis)
                .max()
                .orElse(0));
        return List.of(new FileDefaults(
                id, machine, config.loaded().setAmong(ApplicationDefaults.ACCESS_KEYS), hashes, stamp));
    }

    private List<FileDefaults> required() {
        return FileDefaults.binding(storage.values(), id);
    }

    private Optional<Problem> problem() {
        return required().stream()
                .filter(entry -> entry.isMissingFrom(ownDefaults(), config.shared()))
                .findFirst()
                .map(entry -> RoutingProblem.DEFAULT_FILTERS_MISSING.about(
                        machine, arg("other", entry.machine()), arg("keys", String.join(" and ", entry.keys()))));
    }

    @Override
    public void close() {
        worker.close(CLOSE_LIMIT);
        table.close();
    }
}
