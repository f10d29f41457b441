package io.scrimplb.app.acme.local;

import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SealedTable;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.membership.Member;
import java.util.Comparator;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * The roots of the local CA, replicated to all load balancers. There is normally one root, but load balancers that have
 * not met yet can each create their own. A private key is encrypted separately for each recipient. Confined to the
 * worker once it is open.
 */
final class RootTable {
    /** Maximum number of roots that are not retired. Each load balancer creates at most one. */
    private static final int MAX_ROOTS = 100;

    private static final TableDefinition<Root> DEFINITION =
            TableDefinition.of("local-ca", Root.class, Root::certificate);

    private final MapStorage<Root> storage;
    private final SealedTable<Root> shared;

    RootTable(Peers peers, Roster roster, SavedState file, Worker worker, Predicate<Member> isTrusted) {
        this.storage =
                new MapStorage<>(DEFINITION, BinaryOperator.maxBy(Comparator.comparing(Root::state)), file, MAX_ROOTS);
        storage.limitOnly(root -> root.state() != Root.State.RETIRED);
        storage.expireIf(root -> !storage.values().contains(root) && !root.isIntact());
        storage.unreadableIf(root -> !root.isIntact());
        this.shared = new SealedTable<>(DEFINITION, storage, LocalCa.HELLO_TOPIC, peers, roster, worker, isTrusted);
    }

    SealedTable<Root> shared() {
        return shared;
    }

    void load() {
        storage.load();
    }

    /** Returns the usable roots, the active root first. A root that clients may trust is preferred, and then the oldest. */
    List<Root> usable() {
        return storage.values().stream()
                .filter(root -> root.state() != Root.State.RETIRED)
                .sorted(Comparator.comparing(Root::state)
                        .reversed()
                        .thenComparingLong(Root::createdMillis)
                        .thenComparing(Root::certificate))
                .toList();
    }
}
