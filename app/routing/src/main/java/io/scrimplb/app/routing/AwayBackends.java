package io.scrimplb.app.routing;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Replicates the list of absent backends. An absent backend has left the cluster, but its applications are still
 * running. Thread-safe.
 *
 * <p>A new load balancer can learn about absent backends only from this list. Without it, requests for their
 * applications would get a 404 or go to the wrong version.
 */
public final class AwayBackends implements Feature, TableStorage<SavedBackend> {
    /**
     * How often to replicate the list of absent backends. Repetition makes up for lost messages. It also covers a
     * backend that dies just as a new load balancer is joining.
     */
    private static final Duration REPEAT = Duration.ofSeconds(5);

    private final RegistryAccess control;
    private final TableDefinition<SavedBackend> definition;
    private final ReplicatedTable<SavedBackend> table;
    private final Worker worker;

    /** @param codec the codec returned by {@link SavedBackends#codec} */
    public AwayBackends(
            RegistryAccess control, Peers peers, Roster roster, Codec<List<SavedBackend>> codec, Worker worker) {
        this.control = control;
        // Use the hash of the backend's address as the entry's version. Only the address can change after a backend has
        // left, which happens when another load balancer supplies a verified address.
        this.definition = TableDefinition.of(
                        "away-backends",
                        codec,
                        backend -> backend.member().id(),
                        backend -> backend.facts().address().hashCode())
                .withInterval(REPEAT);
        this.table = new ReplicatedTable<>(definition, this, peers, roster, worker);
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        table.open();
    }

    @Override
    public CompletableFuture<List<Shard<SavedBackend>>> read() {
        return control.ask(registry -> definition.snapshot(registry.awayInUse()));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<SavedBackend> away) {
        return control.change(registry -> registry.adopt(away));
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close();
    }
}
