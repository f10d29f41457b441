package io.scrimplb.proxy.transport.loop;

/** Stands in for event loops that report their memory. */
public final class Budgets {
    private Budgets() {}

    public static void useHeap(MemoryBudget budget, long bytes) {
        budget.add(MemoryBudget.Area.HEAP, bytes);
    }
}
