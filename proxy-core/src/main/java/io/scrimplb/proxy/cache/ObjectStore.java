package io.scrimplb.proxy.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import io.scrimplb.proxy.compress.CompressedCopies;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps objects in the part of the heap that connections leave free. Caffeine decides what is admitted and evicted, and is
 * loaded only when the first object arrives. Thread-safe.
 */
public final class ObjectStore {
    /** A body up to this size is handed to a client in one piece, so a slow client cannot hold it. */
    public static final int SMALL_BYTES = 16 * 1024;

    /** An object may take this part of the heap budget, which is 2 to 3 MB with {@code limits.memory: 192m}. */
    private static final int OBJECT_PART = 16;

    /** Limits the time for which an event loop copies or compresses one object. */
    private static final int MAX_OBJECT_BYTES = 8 << 20;

    /** The bodies that are being fetched may take this part of the heap budget. */
    private static final int FETCHED_PART = 4;

    /** No body above {@link #MEDIUM_BYTES} is added while readers hold more than this part of the heap budget. */
    private static final int PINNED_PART = 3;

    /** Most pages are smaller, and the kernel soon takes all of such a body even from a slow client. */
    private static final int MEDIUM_BYTES = 256 * 1024;

    /** The capacity follows the connections' memory in steps of this part of the heap budget. */
    private static final int STEP_PART = 64;

    /** The estimated heap for a key and Caffeine's node, beyond the characters of the name. */
    private static final int ENTRY_BYTES = 300;

    /** A stored object. Its answers may change only together with a call of {@link #update}. */
    public interface Value {
        /** Returns the estimated heap use. */
        long bytes();

        /** Returns for how much longer the object is worth keeping. */
        long keptNanos(long nowNanos);

        boolean holds(StoredBody body);
    }

    /**
     * The name of an object.
     *
     * @param owner compared by identity, which is much cheaper than comparing its settings
     */
    public record Key(Object owner, String name) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && owner == key.owner && name.equals(key.name);
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(owner) ^ name.hashCode();
        }
    }

    private final MemoryBudget budget;
    private final LongSupplier clock;

    private volatile @Nullable Cache<Key, Value> objects;
    private volatile long capacityBytes;

    /** Guarded by this. */
    private long fetchedBytes;

    /** @param clock a time source such as {@link System#nanoTime()} */
    public ObjectStore(MemoryBudget budget, LongSupplier clock) {
        this.budget = budget;
        this.clock = clock;
    }

    /** Returns a store without memory, for code that serves no clients. */
    public static ObjectStore none() {
        return new ObjectStore(new MemoryBudget(1, 0, 0, 0), System::nanoTime);
    }

    /** Loads Caffeine now, so that no event loop has to. */
    public void open() {
        var unused = objects();
    }

    private Cache<Key, Value> objects() {
        Cache<Key, Value> known = objects;
        return known == null ? create() : known;
    }

    private synchronized Cache<Key, Value> create() {
        if (objects == null) {
            capacityBytes = freeBytes();
            objects = Caffeine.newBuilder()
                    .executor(Runnable::run)
                    .ticker(clock::getAsLong)
                    .maximumWeight(capacityBytes)
                    .weigher((Key key, Value value) ->
                            (int) Math.min(Integer.MAX_VALUE, ENTRY_BYTES + key.name.length() + value.bytes()))
                    .expireAfter(Expiry.writing(
                            (Key key, Value value) -> Duration.ofNanos(Math.max(0, value.keptNanos(nanoTime())))))
                    .build();
            budget.onHeapChange(this::followConnections);
        }
        return objects;
    }

    /** The store takes up to half of the budget, and always leaves room for the connections to grow. */
    private long freeBytes() {
        long limit = budget.limit(Area.HEAP);
        return Math.max(0, Math.min(limit / 2, (limit - budget.used(Area.HEAP)) / 4 * 3));
    }

    private void followConnections() {
        long free = freeBytes();
        if (Math.abs(free - capacityBytes) > budget.limit(Area.HEAP) / STEP_PART) {
            capacityBytes = free;
            objects().policy().eviction().orElseThrow().setMaximum(free);
        }
    }

    public long nanoTime() {
        return clock.getAsLong();
    }

    /** Returns the size of the largest body that is stored. */
    public int maxBodyBytes() {
        return (int) Math.min(MAX_OBJECT_BYTES, budget.sharedHeapLimit() / OBJECT_PART);
    }

    public @Nullable Value get(Key key) {
        Cache<Key, Value> known = objects;
        return known == null ? null : known.getIfPresent(key);
    }

    /** Replaces an object atomically. Null stands for no object. */
    public void update(Key key, UnaryOperator<@Nullable Value> change) {
        objects().asMap().compute(key, (same, value) -> change.apply(value));
    }

    /** Creates a body for an object. When a compressed copy is added, the object is weighed again. */
    public StoredBody newBody(Key key, byte[] bytes) {
        return new StoredBody(new CompressedCopies(bytes, () -> update(key, value -> value)), new Place(key));
    }

    /** Removes the objects of all owners that match. This visits every object. */
    public void removeAll(Predicate<Object> owners) {
        Cache<Key, Value> known = objects;
        if (known != null) {
            known.asMap().keySet().removeIf(key -> owners.test(key.owner));
        }
    }

    void forEach(BiConsumer<Key, Value> action) {
        Cache<Key, Value> known = objects;
        if (known != null) {
            known.asMap().forEach(action);
        }
    }

    /**
     * Takes memory for a body that is being fetched. Returns false if too much is being fetched. A large body is also refused
     * while slow clients hold many others, because it could push those out without freeing them.
     *
     * @param bodyBytes the size of the body so far, including {@code bytes}
     */
    public synchronized boolean reserve(long bytes, long bodyBytes) {
        long limit = budget.sharedHeapLimit();
        if (fetchedBytes + bytes > limit / FETCHED_PART
                || (bodyBytes > MEDIUM_BYTES && budget.pinnedBytes() > limit / PINNED_PART)) {
            return false;
        }
        addFetched(bytes);
        return true;
    }

    public synchronized void release(long bytes) {
        addFetched(-bytes);
    }

    private void addFetched(long bytes) {
        fetchedBytes += bytes;
        budget.reserveForCache(fetchedBytes);
    }

    /** The place of a body in this store. */
    private final class Place implements StoredBody.Home {
        private final Key key;

        Place(Key key) {
            this.key = key;
        }

        @Override
        public boolean holds(StoredBody body) {
            Value value = objects().policy().getIfPresentQuietly(key);
            return value != null && value.holds(body);
        }

        @Override
        public void addPinned(long bytes) {
            budget.addPinned(bytes);
        }
    }
}
