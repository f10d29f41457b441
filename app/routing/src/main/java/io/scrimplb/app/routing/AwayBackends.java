package io.scrimplb.app.routing;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.peers.TableSnapshot;
import io.scrimplb.app.platform.peers.TableStorage;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the other load balancers about absent backends. These backends have left the cluster, but their applications
 * still serve requests. Thread-safe.
 *
 * <p>An absent backend cannot announce itself. A newly joined load balancer needs this information to avoid answering
 * 404 or choosing the wrong version.
 */
public final class AwayBackends implements Feature, TableStorage<SavedBackend> {
    /**
     * How often to resend the list of absent backends. Resending makes up for lost messages and for backends that were
     * added to the list late.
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
        // Load balancers compare a hash of each entry to find out what needs synchronizing. Hashing the address is
        // enough, because nothing else changes after a backend has left.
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
    public CompletableFuture<TableSnapshot<SavedBackend>> read() {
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
