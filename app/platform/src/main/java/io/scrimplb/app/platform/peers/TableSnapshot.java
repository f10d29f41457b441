package io.scrimplb.app.platform.peers;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The entries of a table at one moment. They are hashed and sorted on first use. Confined to the table's worker. */
public final class TableSnapshot<V> {
    private final TableDefinition<V> definition;
    private final List<V> entries;
    private long digest;
    private boolean sorted;

    TableSnapshot(TableDefinition<V> definition, Collection<V> entries) {
        this.definition = definition;
        this.entries = new ArrayList<>(entries);
    }

    /** Returns a checksum of the entries, which is 0 if there are none. */
    public long digest() {
        if (digest == 0) {
            digest = entries.stream().mapToLong(definition::fingerprint).sum();
        }
        return digest;
    }

    /** Returns the entries whose key is greater than {@code key}, in ascending order of their keys. */
    Stream<V> entriesAfter(String key) {
        if (!sorted) {
            entries.sort(Comparator.comparing(definition.key()));
            sorted = true;
        }
        return entries.stream().dropWhile(entry -> definition.key().apply(entry).compareTo(key) <= 0);
    }
}
