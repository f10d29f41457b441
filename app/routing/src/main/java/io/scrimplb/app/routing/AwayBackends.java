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
 * Tells the other load balancers about backends that have left the cluster but whose applications still serve requests.
 * Thread-safe.
 *
 * <p>A load balancer that joins later never hears from such a backend. Without this class, it would return 404 for
 * those applications, or know only a version that has not been rolled out yet.
 */
public final class AwayBackends implements Feature, TableStorage<SavedBackend> {
    /**
     * Interval at which the list of absent backends is replicated again. Sending the list once is not enough: a message
     * may be lost, or a backend may die just before a new load balancer asks that backend for its announcement.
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
        // Replication compares entries by a hash, which needs to cover only the backend's address. A backend that has
        // left announces nothing new, but its address can still change when another load balancer verifies it.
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
