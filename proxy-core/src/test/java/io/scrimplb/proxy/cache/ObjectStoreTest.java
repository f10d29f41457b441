package io.scrimplb.proxy.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.loop.Budgets;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ObjectStoreTest {
    private static final int HEAP_BYTES = 16 << 20;
    private static final int OBJECT_BYTES = 100_000;

    private record Blob(long bytes) implements ObjectStore.Value {
        @Override
        public long keptNanos(long nowNanos) {
            return Long.MAX_VALUE;
        }

        @Override
        public boolean holds(StoredBody body) {
            return false;
        }
    }

    private final MemoryBudget budget = new MemoryBudget(1, HEAP_BYTES, HEAP_BYTES, HEAP_BYTES);
    private final ObjectStore store = new ObjectStore(budget, System::nanoTime);

    private void put(String name) {
        store.update(new ObjectStore.Key(this, name), old -> new Blob(OBJECT_BYTES));
    }

    private long storedBytes() {
        AtomicLong bytes = new AtomicLong();
        store.forEach((key, value) -> bytes.addAndGet(value.bytes()));
        return bytes.get();
    }

    @Test
    void takesHalfOfTheHeapAndGivesWayToConnections() {
        IntStream.range(0, 500).forEach(number -> put("first " + number));
        assertThat(storedBytes()).isBetween(HEAP_BYTES * 4L / 10, HEAP_BYTES / 2L);

        Budgets.useHeap(budget, HEAP_BYTES * 9L / 10);
        assertThat(storedBytes()).isLessThan(HEAP_BYTES / 10);

        Budgets.useHeap(budget, -HEAP_BYTES * 9L / 10);
        IntStream.range(0, 500).forEach(number -> put("second " + number));
        assertThat(storedBytes()).isGreaterThan(HEAP_BYTES * 4L / 10);
    }

    @Test
    void aCrawlerDoesNotEvictAPopularObject() {
        ObjectStore.Key popular = new ObjectStore.Key(this, "popular");
        put("popular");
        for (int number = 0; number < 2000; number++) {
            put("once " + number);
            if (number < 100 || number % 150 == 0) {
                assertThat(store.get(popular)).isNotNull();
            }
        }
    }

    @Test
    void bodiesThatAreBeingFetchedHaveALimitThatEndsWithThem() {
        int body = HEAP_BYTES / 16;
        assertThat(IntStream.range(0, 5).mapToObj(any -> store.reserve(body, body)))
                .containsExactly(true, true, true, true, false);
        assertThat(budget.limit(MemoryBudget.Area.HEAP)).isEqualTo(HEAP_BYTES * 3L / 4);

        store.release(body);
        assertThat(store.reserve(body, body)).isTrue();
    }
}
