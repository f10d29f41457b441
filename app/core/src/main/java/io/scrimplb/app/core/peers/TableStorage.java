package io.scrimplb.app.core.peers;

import io.scrimplb.membership.Member;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The local copy of a {@link ReplicatedTable}. Use {@link MapStorage} unless the entries already live in another data
 * structure. All methods are called on the table's worker; the futures may complete on any thread.
 */
public interface TableStorage<V> {
    /**
     * A part of the table with its own checksum. Load balancers compare these checksums, and fetch only from the shards
     * that differ. Used only on the table's worker.
     */
    interface Shard<V> {
        /** Returns a checksum of the entries, which is 0 if there are none. */
        long digest();

        /** Returns the entries whose key is greater than {@code key}, in ascending order of their keys. */
        Stream<V> entriesAfter(String key);
    }

    /**
     * Returns the current entries, divided into shards. Implementations usually call {@link TableDefinition#snapshot}.
     * Load balancers compare their tables shard by shard, so a key must fall into the same shard on all of them.
     */
    CompletableFuture<List<Shard<V>>> read();

    /**
     * Merges entries into the local copy, and starts saving it. Entries can arrive repeatedly and in any order. The
     * storage may reject entries, for example to enforce a limit.
     *
     * @param sender empty for a change that was made on this load balancer
     * @return a future that completes when the entries are in force
     */
    CompletableFuture<?> merge(Optional<Member> sender, List<V> entries);

    /**
     * Returns a future that tells whether the entries merged so far have reached the disk. It completes with an empty
     * result on success, and with an error message on failure.
     */
    default CompletableFuture<Optional<String>> saved() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /**
     * Returns whether the storage is empty and will stay empty until {@link #merge} is called. While this is true, the
     * table skips its periodic comparison with the peers, so an unused feature needs no thread.
     */
    default boolean isDormant() {
        return false;
    }

    /**
     * Returns whether entries may be sent to the peer with this ID. While this method returns false, the peer's
     * requests for entries are not answered.
     */
    default boolean isSharedWith(String peer) {
        return true;
    }

    /** Returns the form in which an entry is sent to a peer, for example encrypted for that peer. The key must stay the same. */
    default V export(String peer, V entry) {
        return entry;
    }
}
