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
 * Shares the list of absent backends among the load balancers. A backend is absent if it has left the cluster while its
 * applications keep running and receiving requests. Thread-safe.
 *
 * <p>An absent backend cannot announce its applications to a load balancer that joins later. Without this list, that
 * load balancer would answer requests for those applications with 404, or send them to the wrong version.
 */
public final class AwayBackends implements Feature, TableStorage<SavedBackend> {
    /**
     * How often to replicate the list of absent backends. Sending it just once to a new load balancer would not be
     * enough: the message could be lost, or a backend that has just died might not be on the list yet.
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
        // The replicated table needs a version number that changes whenever an entry does. The hash of the backend's
        // address is enough, because nothing else can change once a backend has left. (The address changes when another
        // load balancer supplies a verified one.)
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
