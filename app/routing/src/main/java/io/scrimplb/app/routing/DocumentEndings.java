package io.scrimplb.app.routing;

import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.FileDefaults;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * Ends the protection that the operator is about to remove from a shared document. The guards reach the other load
 * balancers before the document does, so that none of them closes the route in between. Thread-safe; methods block.
 */
public final class DocumentEndings {

    /** Longer than the tables wait for their peers. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final ControlLoop control;
    private final GuardTable guards;
    private final FileDefaultsTable defaults;

    public DocumentEndings(ControlLoop control, GuardTable guards, FileDefaultsTable defaults) {
        this.control = control;
        this.guards = guards;
        this.defaults = defaults;
    }

    /** Returns the action that takes the ending back, in case the document cannot be saved. */
    public Runnable end(DocumentKey key, Ending ending) {
        if (key.kind().equals(DocumentSchema.DEFAULTS)) {
            Optional<FileDefaults> before = call(Registry::ownDefaults);
            call(registry -> registry.ownDefaultsAfter(ending))
                    .map(defaults::put)
                    .ifPresent(DocumentEndings::await);
            return () -> before.flatMap(earlier -> call(registry -> registry.ownDefaultsWithEndingsOf(earlier)))
                    .map(defaults::put)
                    .ifPresent(DocumentEndings::await);
        }
        boolean ofOverride = key.kind().equals(DocumentSchema.APPLICATIONS);
        List<Guard> restored = new CopyOnWriteArrayList<>();
        store(call(registry -> {
                    List<Guard> ended = registry.guardsAfter(key.name(), ofOverride, ending);
                    ended.forEach(guard -> registry.guardOf(guard.route())
                            .map(guard::withEntriesOf)
                            .ifPresent(restored::add));
                    return ended;
                })
                .orElse(List.of()));
        return () -> store(restored);
    }

    private void store(List<Guard> changes) {
        if (!changes.isEmpty()) {
            await(guards.put(changes));
        }
    }

    /** Without an answer in time, nothing is ended, and the edit closes its routes. */
    private <T> Optional<T> call(Function<Registry, T> question) {
        return control.ask(question, LIMIT);
    }

    private static void await(CompletableFuture<Replication> stored) {
        var unused = TimeLimit.awaitOrElse(stored.thenApply(done -> true), LIMIT, false);
    }
}
