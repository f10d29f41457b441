package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Replicator;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.proxy.balance.SplitMix;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Keeps the leases of all load balancers equal. Each change is sent to the others at once, and they acknowledge it. Such a message may be lost, so now
 * and then each one sends a digest of what it knows: a checksum for each of some parts, into which the leases are divided by
 * their ids. Where two digests differ, both send each other that part (anti-entropy; Demers et al., "Epidemic algorithms for
 * replicated database maintenance", 1987). Not thread-safe.
 */
final class LeaseSharing {

    /** Parts of the digest. */
    static final int PARTS = 64;

    /** Room in a message for what encloses the leases. */
    private static final int MAX_CHARS = Topic.MAX_CHARS - 100;

    private final LeaseTable table;
    private final LeaseCodec codec;
    private final Topic<LeaseMessage> topic;
    private final UnaryOperator<InetAddress> reached;
    private final LongSupplier nanoTime;
    private final Peers peers;
    private final Replicator<LeaseMessage> changes;
    private final Worker worker;

    /** @param reached turns an address into the one at which others reach the same host */
    LeaseSharing(
            LeaseTable table,
            LeaseCodec codec,
            Peers peers,
            Roster roster,
            Worker worker,
            UnaryOperator<InetAddress> reached,
            LongSupplier nanoTime) {
        this.table = table;
        this.codec = codec;
        this.peers = peers;
        this.worker = worker;
        Codec<LeaseMessage> messages = new Codec<>(
                this::text, text -> codec.read(text, nanoTime.getAsLong()).orElseThrow());
        this.topic = peers.topic("leases", messages);
        this.changes = new Replicator<>("leases", messages, peers, roster, worker);
        this.reached = reached;
        this.nanoTime = nanoTime;
    }

    /**
     * Begins to receive. New load balancers get a digest, so that they ask for what they lack.
     *
     * @param merged gets each message after the table has taken it
     * @param stored says why the table is not on disk; empty once it is
     */
    void open(Consumer<LeaseMessage> merged, Supplier<CompletableFuture<Optional<String>>> stored) {
        changes.open(worker, (from, message) -> {
            received(from.id(), message);
            merged.accept(message);
            return stored.get();
        });
        topic.subscribe(worker, (from, message) -> {
            received(from.id(), message);
            merged.accept(message);
        });
        peers.watch(
                worker, view -> view.joined().forEach(other -> topic.send(other.id(), LeaseMessage.digest(digest()))));
    }

    /** Whether a lease is small enough to be sent. */
    boolean fits(Lease lease) {
        return text(LeaseMessage.leases(List.of(lease))).length() <= MAX_CHARS;
    }

    /** As {@link Replicator#replicate}. */
    CompletableFuture<Replication> replicate(
            LeaseMessage change, CompletableFuture<Optional<String>> own, Duration limit) {
        return changes.replicate(change, own, limit);
    }

    /** Ends the wait for acknowledgements. */
    void close() {
        changes.close();
    }

    /**
     * Sends what may have been lost. To be called now and then.
     *
     * @param answered nanoseconds since endpoints last passed a check, by id of the lease
     */
    void tick(Map<String, Long> answered) {
        // Who has no leases learns from the others whether it lacks any.
        if (!table.leases().isEmpty()) {
            topic.broadcast(LeaseMessage.digest(digest()));
        }
        topic.sendSplit(peers.otherIds(), List.copyOf(answered.entrySet()), part -> LeaseMessage.answered(map(part)));
    }

    private void received(String from, LeaseMessage message) {
        long now = nanoTime.getAsLong();
        message.leases().forEach(table::merge);
        message.ended().forEach((id, version) -> table.mergeEnd(id, version, now));
        if (message.digest().size() == PARTS) {
            List<Long> own = digest();
            Set<Integer> different = new TreeSet<>();
            for (int part = 0; part < PARTS; part++) {
                if (!own.get(part).equals(message.digest().get(part))) {
                    different.add(part);
                }
            }
            if (!different.isEmpty()) {
                sendParts(from, different);
                topic.send(from, LeaseMessage.wanted(different));
            }
        }
        if (!message.wanted().isEmpty()) {
            sendParts(from, message.wanted());
        }
    }

    private void sendParts(String to, Set<Integer> parts) {
        List<Map.Entry<String, Long>> ended = table.ended().entrySet().stream()
                .filter(end -> parts.contains(part(end.getKey())))
                .map(end -> Map.entry(end.getKey(), end.getValue().version()))
                .toList();
        topic.sendSplit(List.of(to), ended, some -> LeaseMessage.ended(map(some)));
        List<Lease> leases = table.leases().stream()
                .filter(lease -> parts.contains(part(lease.id())))
                .toList();
        topic.sendSplit(List.of(to), leases, LeaseMessage::leases);
    }

    private static Map<String, Long> map(List<Map.Entry<String, Long>> entries) {
        return entries.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** A checksum of the leases in each part. Does not depend on their order. */
    List<Long> digest() {
        Long[] parts = new Long[PARTS];
        Arrays.fill(parts, 0L);
        for (Lease lease : table.leases()) {
            parts[part(lease.id())] += SplitMix.mix(lease.id().hashCode() * 0x100000001b3L + lease.version());
        }
        return List.of(parts);
    }

    private static int part(String id) {
        return (int) (SplitMix.mix(id.hashCode()) & (PARTS - 1));
    }

    private String text(LeaseMessage message) {
        return codec.write(message, reached, nanoTime.getAsLong());
    }
}
