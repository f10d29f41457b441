package io.scrimplb.app.acme.local;

import io.scrimplb.app.core.certificates.SealedBox;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.MapStorage;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableSnapshot;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.membership.Member;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The roots of the local CA, replicated to all load balancers. There is normally one root, but load balancers that have
 * not met yet can each create their own. A private key is encrypted separately for each recipient. Confined to the
 * worker once it is open.
 */
final class RootTable implements TableStorage<Root> {
    /** Maximum number of roots that are not retired. Each load balancer creates at most one. */
    private static final int MAX_ROOTS = 100;

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final TableDefinition<Root> DEFINITION =
            TableDefinition.of("local-ca", Root.class, Root::certificate);

    /** Exchanges the public keys for {@link SealedBox}. It also makes the receiver start its local CA. */
    private static final Question<String, String> HELLO = new Question<>(LocalCa.HELLO_TOPIC, Codec.TEXT, Codec.TEXT);

    private static final Logger log = LoggerFactory.getLogger(RootTable.class);

    private final Peers peers;
    private final Worker worker;
    private final Predicate<Member> isTrusted;
    private final MapStorage<Root> storage;
    private final ReplicatedTable<Root> replicated;
    private final SealedBox box = new SealedBox();
    private final Map<String, PublicKey> peerKeys = new HashMap<>();

    RootTable(Peers peers, Roster roster, SavedState file, Worker worker, Predicate<Member> isTrusted) {
        this.peers = peers;
        this.worker = worker;
        this.isTrusted = isTrusted;
        this.storage =
                new MapStorage<>(DEFINITION, BinaryOperator.maxBy(Comparator.comparing(Root::state)), file, MAX_ROOTS);
        storage.limitOnly(root -> root.state() != Root.State.RETIRED);
        storage.expireIf(root -> !storage.values().contains(root) && !root.isIntact());
        this.replicated = new ReplicatedTable<>(DEFINITION, this, peers, roster, worker);
    }

    void load() {
        storage.load();
    }

    /** @param listener runs on the worker when the roots or the result of {@link #isCaughtUp} may have changed */
    void open(Runnable listener) {
        storage.onChange(changed -> worker.execute(listener));
        peers.answer(HELLO, worker, (peer, key) -> {
            register(peer.id(), key);
            return box.publicKey();
        });
        peers.watch(worker, view -> greetPeers());
        replicated.acceptOnlyFrom(isTrusted);
        replicated.onComparisonEnd(listener);
        replicated.open();
        var unused = replicated.firstCatchUp().thenRun(() -> worker.execute(listener));
    }

    /** Asks for the public keys that are still missing. */
    void greetPeers() {
        List<String> present = peers.otherIds();
        peerKeys.keySet().retainAll(present);
        for (String id : present) {
            if (!peerKeys.containsKey(id)) {
                peers.ask(
                        HELLO,
                        id,
                        box.publicKey(),
                        TIMEOUT,
                        worker,
                        answer -> answer.ifPresent(key -> register(id, key)));
            }
        }
    }

    private void register(String id, String key) {
        try {
            peerKeys.put(id, SealedBox.publicKey(key));
        } catch (GeneralSecurityException e) {
            log.warn("load balancer {} sent a key that cannot be used: {}", id, e.getMessage());
        }
    }

    /** Returns whether the other load balancers have had the opportunity to send an existing root. */
    boolean isCaughtUp() {
        return replicated.firstCatchUp().isDone();
    }

    /** Returns a future for {@link #isCaughtUp}. It does not wait for a cluster to be found. May be called on any thread. */
    CompletableFuture<?> awaitCatchUp() {
        return peers.view().isPresent() ? replicated.firstCatchUp() : CompletableFuture.completedFuture(true);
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

    CompletableFuture<Replication> put(List<Root> roots) {
        return replicated.put(roots, TIMEOUT);
    }

    @Override
    public CompletableFuture<TableSnapshot<Root>> read() {
        return storage.read();
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<Root> entries) {
        List<Root> roots = new ArrayList<>();
        for (Root entry : entries) {
            try {
                roots.add(sender.isEmpty() ? entry : entry.withKey(box.open(entry.certificate(), entry.key())));
            } catch (GeneralSecurityException e) {
                log.warn("another load balancer sent a root of the local CA that cannot be decrypted");
            }
        }
        return storage.merge(sender, roots);
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        return storage.saved();
    }

    @Override
    public boolean isSharedWith(String peer) {
        return peerKeys.containsKey(peer)
                && peers.view().map(PeerView::others).orElse(List.of()).stream()
                        .anyMatch(member -> member.id().equals(peer) && isTrusted.test(member));
    }

    @Override
    public Root export(String peer, Root root) {
        return root.withKey(SealedBox.seal(Objects.requireNonNull(peerKeys.get(peer)), root.certificate(), root.key()));
    }
}
