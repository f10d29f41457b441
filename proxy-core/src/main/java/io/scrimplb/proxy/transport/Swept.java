package io.scrimplb.proxy.transport;

/**
 * An object on an event loop that checks its own deadlines when the loop calls it, a few times a second. That costs less than a
 * timer for each request, and a proxy's timeouts need not be more precise. Handlers extend {@link SweptHandler}.
 */
public interface Swept extends MemoryHolder {
    /** Value of {@link #sweepIndex()} while the object is not in the sweep; also the initial value. */
    int NOT_SWEPT = -1;

    /** Checks deadlines. May close the object and remove it from the sweep. */
    void sweep(long nowNanos);

    /**
     * The proxy stops, or some listener was closed. An object that this concerns ends as soon as nothing is in flight. A
     * connection that waits for its first request has to check again in {@link #sweep}.
     */
    void drain();

    @Override
    default void evict() {
        abort();
    }

    /** The event loops end: close immediately. */
    void abort();

    /** Position in the loop's list. Only the loop uses it. */
    int sweepIndex();

    void sweepIndex(int index);
}
