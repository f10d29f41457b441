package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.membership.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Stores the entries of a {@link ReplicatedTable} in a map and in one file. Configure it before calling {@link #load}.
 * Afterwards, only the table's worker may change it, but any thread may read it.
 */
public final class MapStorage<V> implements TableStorage<V> {
    private final TableDefinition<V> definition;
    private final BinaryOperator<V> mergeFunction;
    private final SavedState file;
    private final int maxEntries;
    private final Map<String, V> entries = new ConcurrentHashMap<>();
    private final List<Consumer<List<V>>> listeners = new CopyOnWriteArrayList<>();
    private Predicate<V> isExpired = entry -> false;
    private Predicate<V> countsTowardsLimit = entry -> true;

    /**
     * @param mergeFunction combines two entries with the same key; must be commutative, associative and idempotent
     * @param maxEntries the number of entries at which new keys are rejected
     */
    public MapStorage(TableDefinition<V> definition, BinaryOperator<V> mergeFunction, SavedState file, int maxEntries) {
        this.definition = definition;
        this.mergeFunction = mergeFunction;
        this.file = file;
        this.maxEntries = maxEntries;
    }

    /**
     * Sets the test for expired entries. Incoming entries are rejected if they have expired. Stored entries are tested
     * and purged on every update and synchronization.
     */
    public void expireIf(Predicate<V> condition) {
        isExpired = condition;
    }

    /**
     * Selects which entries count towards the size limit. Entries that do not match {@code condition} are accepted even
     * if the table is full.
     */
    public void limitOnly(Predicate<V> condition) {
        countsTowardsLimit = condition;
    }

    /** Adds a listener that receives the new and changed entries. The list is empty if entries have only expired. */
    public void onChange(Consumer<List<V>> listener) {
        listeners.add(listener);
    }

    /** Reads the file of an earlier run, without notifying the listeners. Blocks. */
    public void load() {
        mergeIntoMap(file.read(definition.codec().decoder()::decode).orElse(List.of()));
    }

    public Optional<V> get(String key) {
        return Optional.ofNullable(entries.get(key));
    }

    /** Returns an unmodifiable view of the entries, in no particular order. */
    public Collection<V> values() {
        return Collections.unmodifiableCollection(entries.values());
    }

    @Override
    public CompletableFuture<List<Shard<V>>> read() {
        merge(List.of());
        return CompletableFuture.completedFuture(definition.snapshot(entries.values()));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<V> received) {
        merge(received);
        return CompletableFuture.completedFuture(true);
    }

    /**
     * Merges entries into the local map without broadcasting them. Other load balancers fetch the entries at the next
     * synchronization.
     */
    public void merge(List<V> received) {
        boolean anyExpired = entries.values().removeIf(isExpired);
        List<V> changed = mergeIntoMap(received);
        if (anyExpired || !changed.isEmpty()) {
            List<V> all = List.copyOf(entries.values());
            var unused = file.save(() -> definition.codec().encoder().apply(all));
            for (Consumer<List<V>> listener : listeners) {
                listener.accept(changed);
            }
        }
    }

    private List<V> mergeIntoMap(List<V> received) {
        long room = maxEntries
                - entries.values().stream().filter(countsTowardsLimit).count();
        List<V> changed = new ArrayList<>();
        for (V entry : received) {
            String key = definition.key().apply(entry);
            V known = entries.get(key);
            int roomNeeded = known == null && countsTowardsLimit.test(entry) ? 1 : 0;
            if (isExpired.test(entry) || roomNeeded > Math.max(0, room)) {
                continue;
            }
            room -= roomNeeded;
            V merged = entries.merge(key, entry, mergeFunction);
            if (!merged.equals(known)) {
                changed.add(merged);
            }
        }
        return changed;
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        return file.saved();
    }
}
