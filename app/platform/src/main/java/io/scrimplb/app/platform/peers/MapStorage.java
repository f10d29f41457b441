package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the entries of a {@link ReplicatedTable} in a map and in one file.
 * Configure it before calling {@link #load}.
 * Afterwards, only the table's worker may change it, but any thread may read it.
 */
public final class MapStorage<V> implements TableStorage<V> {
    /** A condition on the change of one entry. */
    public interface ChangeCondition<V> {
        boolean test(V before, V after);
    }

    /** How long a minor change may wait for the disk; see {@link #saveLaterIf}. */
    private static final Duration MINOR_SAVE_DELAY = Duration.ofSeconds(15);

    private record Budget<V>(Predicate<V> covers, Comparator<V> newestFirst, ToIntFunction<V> size, long total) {}

    private final TableDefinition<V> definition;
    private final BinaryOperator<V> mergeFunction;
    private final SavedState file;
    private final int maxEntries;
    private final Map<String, V> entries = new ConcurrentHashMap<>();
    private final List<Consumer<List<V>>> listeners = new CopyOnWriteArrayList<>();
    private Predicate<V> isExpired = entry -> false;
    private Predicate<V> isUnreadable = entry -> false;
    private Function<String, Optional<List<V>>> salvage = line -> Optional.empty();
    private Predicate<V> countsTowardsLimit = entry -> true;
    private ChangeCondition<V> isMinor = (before, after) -> false;
    private final List<Budget<V>> budgets = new ArrayList<>();
    private @Nullable TableSnapshot<V> snapshot;
    private @Nullable SavedState copy;

    /** The result of saving the latest change that was not minor. */
    private CompletableFuture<Optional<String>> lastSave = CompletableFuture.completedFuture(Optional.empty());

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

    /**
     * Bounds a group of entries, such as tombstones, by dropping the oldest.
     *
     * @param total the maximum sum of {@code size} over the entries that match {@code group}
     */
    public void keepNewest(Predicate<V> group, ToLongFunction<V> stamp, ToIntFunction<V> size, long total) {
        budgets.add(new Budget<>(
                group, Comparator.comparingLong(stamp).reversed().thenComparing(definition.key()), size, total));
    }

    /**
     * Selects frequent changes whose loss in a crash does no harm. They are saved within 15 seconds, and {@link #saved}
     * does not wait for them.
     */
    public void saveLaterIf(ChangeCondition<V> condition) {
        isMinor = condition;
    }

    /** Adds a listener that receives the new and changed entries. The list is empty if entries have only expired. */
    public void onChange(Consumer<List<V>> listener) {
        listeners.add(listener);
    }

    /** Sets a test for saved entries that can be decoded but are damaged all the same. */
    public void unreadableIf(Predicate<V> condition) {
        isUnreadable = condition;
    }

    /** Sets what holds in place of a saved line that cannot be read. The function returns empty if it cannot tell. */
    public void salvageWith(Function<String, Optional<List<V>>> function) {
        salvage = function;
    }

    /** Reads the file of an earlier run, without notifying the listeners. An unreadable line is a problem. Blocks. */
    public void load() {
        load(entry -> true);
    }

    /** Like {@link #load()}, but ignores the entries that fail {@code isUsable}. */
    public void load(Predicate<V> isUsable) {
        restore(file.readLines(this::parse, salvage), isUsable);
    }

    /**
     * Like {@link #load(Predicate)}, but skips no line.
     *
     * @throws StartException if the file cannot be opened or a line cannot be salvaged. The message ends with {@code
     *     remedy}
     */
    public void loadEveryLine(Predicate<V> isUsable, String remedy) throws StartException {
        restore(file.readEveryLine(this::parse, salvage, remedy), isUsable);
    }

    /**
     * Like {@link #load()}, for a table that is saved twice. Each file supplies what the other lacks, and if that is all, both
     * are written anew. Otherwise the damaged files stay until {@link #rewrite} or a change, so that a crash cannot hide
     * the loss.
     *
     * @return false if entries may be lost
     */
    public boolean loadWithCopy(SavedState second) {
        copy = second;
        List<List<V>> first = file.readTable(this::parse);
        List<List<V>> others = second.readTable(this::parse);
        restore(Stream.concat(first.stream(), others.stream()).toList(), entry -> true);
        boolean isComplete = (!file.isUnreadable() && (!first.isEmpty() || !second.isUnreadable()))
                || (!second.isUnreadable() && !others.isEmpty());
        if (isComplete && (!first.equals(others) || file.isUnreadable() || second.isUnreadable())) {
            rewrite();
        }
        return isComplete;
    }

    /** Saves all entries, whether or not they have changed. */
    public void rewrite() {
        Supplier<String> text = text();
        if (copy != null) {
            // Both files have one worker, so the result of the last write stands for both.
            var unused = copy.save(text);
        }
        lastSave = file.save(text);
    }

    private List<V> parse(String line) throws IOException {
        List<V> decoded = definition.codec().decoder().decode(line);
        if (decoded.stream().anyMatch(isUnreadable)) {
            throw new IOException("a damaged entry");
        }
        return decoded;
    }

    private void restore(List<List<V>> lines, Predicate<V> isUsable) {
        mergeIntoMap(lines.stream().flatMap(List::stream).filter(isUsable).toList());
        if (!entries.isEmpty()) {
            file.setContentSource(text());
        }
    }

    private Supplier<String> text() {
        List<V> all = List.copyOf(entries.values());
        if (copy != null && all.isEmpty()) {
            return () -> "\n";
        }
        return () -> all.stream()
                .map(entry -> definition.codec().encoder().apply(List.of(entry)).stripTrailing() + '\n')
                .collect(Collectors.joining());
    }

    public Optional<V> get(String key) {
        return Optional.ofNullable(entries.get(key));
    }

    /** Returns an unmodifiable view of the entries, in no particular order. */
    public Collection<V> values() {
        return Collections.unmodifiableCollection(entries.values());
    }

    @Override
    public CompletableFuture<TableSnapshot<V>> read() {
        purge();
        if (snapshot == null) {
            snapshot = definition.snapshot(entries.values());
        }
        return CompletableFuture.completedFuture(snapshot);
    }

    /** Removes the expired entries. */
    public void purge() {
        merge(List.of());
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
        boolean minor = !anyExpired && received.stream().allMatch(this::isMinorChange);
        List<V> changed = mergeIntoMap(received);
        if (anyExpired || !changed.isEmpty()) {
            snapshot = null;
            if (minor) {
                var unused = file.save(MINOR_SAVE_DELAY, text());
            } else {
                rewrite();
            }
            for (Consumer<List<V>> listener : listeners) {
                listener.accept(changed);
            }
        }
    }

    private boolean isMinorChange(V entry) {
        V known = entries.get(definition.key().apply(entry));
        return known != null && isMinor.test(known, entry);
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
        if (!changed.isEmpty()) {
            snapshot = null;
            budgets.forEach(this::enforce);
        }
        return changed;
    }

    private void enforce(Budget<V> budget) {
        List<V> group = new ArrayList<>(
                entries.values().stream().filter(budget.covers()).toList());
        long excess = group.stream().mapToLong(budget.size()::applyAsInt).sum() - budget.total();
        if (excess > 0) {
            group.sort(budget.newestFirst());
        }
        while (excess > 0) {
            V oldest = group.remove(group.size() - 1);
            entries.remove(definition.key().apply(oldest));
            excess -= budget.size().applyAsInt(oldest);
        }
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        // After a failure, the file knows whether a retry has succeeded.
        return lastSave.getNow(Optional.empty()).isPresent() ? file.saved() : lastSave;
    }
}
