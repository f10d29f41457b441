package io.scrimplb.app.monitoring.requests;

/** Builds the answer to a query from blocks, which it gets roughly from the newest to the oldest. */
interface Collector {
    void add(Block block, Selection selection);

    /** Returns the time before which requests can no longer change the answer, in milliseconds since the epoch. */
    default long cutoffMillis() {
        return 0;
    }
}
