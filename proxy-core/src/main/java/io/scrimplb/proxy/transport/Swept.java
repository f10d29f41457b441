package io.scrimplb.proxy.transport;

/**
 * An object on an event loop that checks its own deadlines when the loop calls it, a few times a second. That costs less than a
 * timer for each request, and a proxy's timeouts need not be more precise. Handlers extend {@link SweptHandler}.
 */
public interface Swept {
    /** Value of {@link #sweepIndex()} while the object is not in the sweep; also the initial value. */
    int NOT_SWEPT = -1;

    /** Checks deadlines. May close the object and remove it from the sweep. */
    void sweep(long nowNanos);

    /**
     * The proxy stops, or some listener was closed. An object that this concerns ends as soon as nothing is in flight. A
     * connection that waits for its first request has to check again in {@link #sweep}.
     */
    void drain();

    /**
     * The heap is full: close if {@code step} includes this object. Called at every sweep meanwhile. May remove the object from
     * the sweep.
     *
     * @param step never {@link Shedding#NONE}
     */
    default void shed(Shedding step, long nowNanos) {}

    /**
     * Bytes of memory that are taken by what waits for the client or the endpoint, in both directions. A buffer counts as a
     * whole: a peer can choose how little of it is used.
     */
    default long heldBytes() {
        return 0;
    }

    /** A number that rises when some of {@link #heldBytes} were sent. It may fall when more has to wait; that is no progress. */
    default long progressMark() {
        return 0;
    }

    /** Too many bytes wait, and here nothing has moved for the longest time. Close and free the memory. */
    default void cutOff() {
        abort();
    }

    /** The event loops end: close immediately. */
    void abort();

    /** Position in the loop's list. Only the loop uses it. */
    int sweepIndex();

    void sweepIndex(int index);
}
