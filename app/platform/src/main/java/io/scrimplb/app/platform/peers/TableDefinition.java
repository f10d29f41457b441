package io.scrimplb.app.platform.peers;

import io.scrimplb.proxy.balance.SplitMix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Describes the entries of a {@link ReplicatedTable}, and how load balancers exchange them.
 *
 * @param name the table's name, with which the topics of its cluster messages begin; at most 16 characters
 * @param key returns an entry's key, which is never empty
 * @param version returns a number that changes whenever the entry changes, such as a timestamp or a {@link #hash}. It
 *     is used to detect that two copies differ, not to decide which is newer
 * @param interval how often to send the table's checksums, which let peers detect missed changes
 * @param timeout how long to wait for a peer's response. This also limits how long an unresponsive peer can delay a
 *     load balancer that is fetching the table at startup
 * @param maxEntryChars the maximum length of an encoded entry
 */
public record TableDefinition<V>(
        String name,
        Codec<List<V>> codec,
        Function<V, String> key,
        ToLongFunction<V> version,
        Fetch fetch,
        Duration interval,
        Duration timeout,
        int maxEntryChars) {
    /** Maximum length of a batch of entries. Leaves 2,000 characters for the message header. */
    static final int BATCH_CHARS = Topic.MAX_CHARS - 2_000;

    /** Selects the entries that a load balancer fetches from a peer. */
    public enum Fetch {
        /**
         * Fetches the entries that differ from the local copy. If we reject an entry, it will be fetched again at every
         * synchronization.
         */
        DIFFERENCES,
        /**
         * Like {@code DIFFERENCES}, but fetches only if the peer's table has changed since the last fetch. An entry
         * that we reject is therefore not fetched again at every synchronization.
         */
        NEW_DIFFERENCES,
        /**
         * Fetches all entries, even unchanged ones. Useful if the response carries other fresh information, such as the
         * sender's current time.
         */
        EVERYTHING
    }

    /** Defines a table whose entries are records, encoded as one JSON object per line. */
    public static <V extends Record> TableDefinition<V> of(String name, Class<V> type, Function<V, String> key) {
        return of(name, Codec.of(type).lines(), key);
    }

    /** Defines a table in which the version of an entry is the hash of its encoded form. */
    public static <V> TableDefinition<V> of(String name, Codec<List<V>> codec, Function<V, String> key) {
        return of(name, codec, key, entry -> hash(codec.encoder().apply(List.of(entry))));
    }

    /**
     * Defines a table with the default timing. Peers synchronize every 10 seconds and wait up to 5 seconds for each
     * response.
     */
    public static <V> TableDefinition<V> of(
            String name, Codec<List<V>> codec, Function<V, String> key, ToLongFunction<V> version) {
        Duration interval = Duration.ofSeconds(10);
        Duration timeout = Duration.ofSeconds(5);
        return new TableDefinition<>(name, codec, key, version, Fetch.DIFFERENCES, interval, timeout, Topic.MAX_CHARS);
    }

    public TableDefinition<V> withFetch(Fetch selection) {
        return new TableDefinition<>(name, codec, key, version, selection, interval, timeout, maxEntryChars);
    }

    public TableDefinition<V> withInterval(Duration interval) {
        return new TableDefinition<>(name, codec, key, version, fetch, interval, timeout, maxEntryChars);
    }

    public TableDefinition<V> withTimeout(Duration timeout) {
        return new TableDefinition<>(name, codec, key, version, fetch, interval, timeout, maxEntryChars);
    }

    public TableDefinition<V> withMaxEntryChars(int chars) {
        return new TableDefinition<>(name, codec, key, version, fetch, interval, timeout, chars);
    }

    /** Returns a 64-bit hash that is the same in every process. It is not cryptographic. */
    public static long hash(String text) {
        long hash = text.length();
        for (int i = 0; i < text.length(); i++) {
            hash = SplitMix.mix(hash + text.charAt(i));
        }
        return hash;
    }

    /** Returns a snapshot for {@link TableStorage#read}. For a large table, reuse it until an entry changes. */
    public TableSnapshot<V> snapshot(Collection<V> entries) {
        return new TableSnapshot<>(this, entries);
    }

    long fingerprint(V entry) {
        return SplitMix.mix(hash(key.apply(entry)) + version.applyAsLong(entry));
    }

    /** Returns the maximum length of a message that carries a batch of entries. */
    int maxMessageChars() {
        return maxEntryChars + Topic.MAX_CHARS;
    }

    /**
     * Returns as many leading entries as fit in one batch, converted for sending to {@code peer}. If the first entry
     * alone exceeds the batch size, it is returned by itself, so that the transfer always makes progress.
     */
    List<V> firstBatch(List<V> entries, TableStorage<V> storage, String peer) {
        List<V> batch = new ArrayList<>();
        int chars = 0;
        for (V entry : entries) {
            V exported = storage.export(peer, entry);
            chars += codec.encoder().apply(List.of(exported)).length();
            if (chars > BATCH_CHARS && !batch.isEmpty()) {
                break;
            }
            batch.add(exported);
        }
        return batch;
    }
}
