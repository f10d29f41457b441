package io.scrimplb.membership.transport;

/**
 * Tracks when a connection last received data, and whether the peer answers pings. Times are {@link System#nanoTime}
 * values. Not thread-safe.
 *
 * <p>Only one ping may be outstanding. Otherwise a malicious relay could save up responses and use them to make a dead
 * peer look alive.
 */
final class Liveness {
    private long readNanos = System.nanoTime();
    private long partialFrameNanos;
    private boolean waiting;
    private long sentNanos;
    private long waitedNanos;
    private long answeredNanos;

    /** Returns when data was last received. */
    long readNanos() {
        return readNanos;
    }

    /** Returns when the current incomplete frame began, or 0 if there is none. */
    long partialFrameNanos() {
        return partialFrameNanos;
    }

    /** Records that data was received. */
    void read() {
        readNanos = System.nanoTime();
    }

    /** Records an incomplete frame. Later bytes of the same frame do not reset its start time. */
    void readPartOfFrame() {
        if (partialFrameNanos == 0) {
            partialFrameNanos = readNanos;
        }
    }

    void readWholeFrame() {
        partialFrameNanos = 0;
    }

    /** Records that a ping is being sent. Returns false if one is already outstanding. */
    boolean beginPing(long now) {
        if (waiting) {
            return false;
        }
        waiting = true;
        sentNanos = now;
        return true;
    }

    /** Records that the peer has answered a ping or completed the handshake. */
    void answered(long now) {
        waiting = false;
        waitedNanos = 0;
        answeredNanos = now;
    }

    /**
     * Adds {@code nanos} to the time spent waiting for a ping response. The caller leaves out any time during which
     * this process was paused.
     */
    void passed(long nanos) {
        if (waiting) {
            waitedNanos += nanos;
        }
    }

    /** Returns how long the outstanding ping has been unanswered, or 0 if there is none. */
    long waitedNanos() {
        return waitedNanos;
    }

    /** Returns whether a ping is outstanding and no data has arrived since it was sent. */
    boolean silentSincePing() {
        return waiting && sentNanos - readNanos > 0;
    }

    boolean answeredAfter(long nanos) {
        return answeredNanos - nanos > 0;
    }
}
