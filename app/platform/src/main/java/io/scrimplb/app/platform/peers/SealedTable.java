package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.certificates.SealedBox;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Member;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A replicated table in which each entry has a secret, which is encrypted separately for each recipient. Confined to the worker once it is open. */
public final class SealedTable<V extends SealedTable.Entry<V>> implements TableStorage<V> {
    /** An entry with one secret part. */
    public interface Entry<V> {
        String secret();

        V withSecret(String secret);
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration GREETING_INTERVAL = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(SealedTable.class);

    private final TableDefinition<V> definition;
    private final MapStorage<V> storage;
    private final Peers peers;
    private final Worker worker;
    private final Predicate<Member> isTrusted;
    private final ReplicatedTable<V> replicated;
    private final Question<String, String> hello;

    private final Map<String, PublicKey> peerKeys = new HashMap<>();
    private @Nullable SealedBox box;
    private Worker.Scheduled greetings = Worker.Scheduled.NONE;

    /** @param helloTopic the topic on which public keys are exchanged. A peer may open its table on the first such message */
    public SealedTable(
            TableDefinition<V> definition,
            MapStorage<V> storage,
            String helloTopic,
            Peers peers,
            Roster roster,
            Worker worker,
            Predicate<Member> isTrusted) {
        this.definition = definition;
        this.storage = storage;
        this.peers = peers;
        this.worker = worker;
        this.isTrusted = isTrusted;
        this.hello = new Question<>(helloTopic, Codec.TEXT, Codec.TEXT);
        this.replicated = new ReplicatedTable<>(definition, this, peers, roster, worker);
    }

    /** @param listener runs on the worker when the entries or the result of {@link #isCaughtUp} may have changed */
    public void open(Runnable listener) {
        open(listener, replicated::open);
    }

    /** Opens a table that decides who may see something; see {@link ReplicatedTable#open(FeatureContext, String)}. */
    public void open(FeatureContext context, String notReadyReason, Runnable listener) {
        open(listener, () -> replicated.open(context, notReadyReason));
    }

    private void open(Runnable listener, Runnable startReplicating) {
        storage.onChange(changed -> worker.execute(listener));
        peers.answer(hello, worker, (peer, key) -> {
            register(peer.id(), key);
            return box().publicKey();
        });
        peers.watch(worker, view -> {
            greetings.cancel();
            greetPeers();
            if (!view.others().isEmpty()) {
                greetings = worker.repeat(GREETING_INTERVAL, this::greetPeers);
            }
        });
        replicated.acceptOnlyFrom(isTrusted);
        replicated.onComparisonEnd(listener);
        startReplicating.run();
        var unused = replicated.firstCatchUp().thenRun(() -> worker.execute(listener));
    }

    /** A load balancer without peers needs no key pair. */
    private SealedBox box() {
        if (box == null) {
            box = new SealedBox();
        }
        return box;
    }

    /** Asks for the public keys that are still missing. */
    private void greetPeers() {
        List<String> present = peers.otherIds();
        peerKeys.keySet().retainAll(present);
        for (String id : present) {
            if (!peerKeys.containsKey(id)) {
                peers.ask(
                        hello,
                        id,
                        box().publicKey(),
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

    /** Returns whether the other load balancers have had the opportunity to send their entries. */
    public boolean isCaughtUp() {
        return replicated.firstCatchUp().isDone();
    }

    /** Returns whether entries of a present peer may still be missing. May be called on any thread. */
    public boolean isFetching() {
        return !replicated.isCaughtUp();
    }

    /** Returns a future for {@link #isCaughtUp}. It does not wait for a cluster to be found. May be called on any thread. */
    public CompletableFuture<?> awaitCatchUp() {
        return peers.view().isPresent() ? replicated.firstCatchUp() : CompletableFuture.completedFuture(true);
    }

    /** Stores entries on all load balancers whose public keys are known. */
    public CompletableFuture<Replication> put(List<V> entries) {
        return replicated.put(entries, TIMEOUT);
    }

    @Override
    public CompletableFuture<TableSnapshot<V>> read() {
        return storage.read();
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<V> entries) {
        List<V> opened = new ArrayList<>();
        for (V entry : entries) {
            try {
                opened.add(
                        sender.isEmpty()
                                ? entry
                                : entry.withSecret(box().open(definition.key().apply(entry), entry.secret())));
            } catch (GeneralSecurityException e) {
                log.warn(
                        "another load balancer sent an entry of the table {} that cannot be decrypted",
                        definition.name());
            }
        }
        return storage.merge(sender, opened);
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
    public V export(String peer, V entry) {
        PublicKey key = Objects.requireNonNull(peerKeys.get(peer));
        return entry.withSecret(SealedBox.seal(key, definition.key().apply(entry), entry.secret()));
    }
}
