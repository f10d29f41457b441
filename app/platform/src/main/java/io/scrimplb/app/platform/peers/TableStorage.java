package io.scrimplb.app.platform.peers;

import io.scrimplb.membership.Member;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The local copy of a {@link ReplicatedTable}. Use {@link MapStorage} unless the entries already live in another data
 * structure. All methods are called on the table's worker; the futures may complete on any thread.
 */
public interface TableStorage<V> {

    /** Returns the current entries; see {@link TableDefinition#snapshot}. */
    CompletableFuture<TableSnapshot<V>> read();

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
