package io.scrimplb.membership.transport;

/**
 * When a connection last received something, and whether the other side answers pings. One ping is under way at a time, so a relay cannot collect
 * answers and deliver them after the other side has died. Times are those of {@link System#nanoTime}. Not thread-safe.
 */
final class Liveness {
    private long readNanos = System.nanoTime();
    private long partialFrameNanos;
    private boolean waiting;
    private long sentNanos;
    private long waitedNanos;
    private long answeredNanos;

    /** When something was last read. */
    long readNanos() {
        return readNanos;
    }

    /** When the frame that is incomplete now began; 0 if there is none. */
    long partialFrameNanos() {
        return partialFrameNanos;
    }

    /** Something arrived. */
    void read() {
        readNanos = System.nanoTime();
    }

    /** A frame is incomplete. Further bytes of the same frame do not extend its time. */
    void readPartOfFrame() {
        if (partialFrameNanos == 0) {
            partialFrameNanos = readNanos;
        }
    }

    void readWholeFrame() {
        partialFrameNanos = 0;
    }

    /** Begins to wait for an answer. Returns false if it waits already. */
    boolean beginPing(long now) {
        if (waiting) {
            return false;
        }
        waiting = true;
        sentNanos = now;
        return true;
    }

    /** The other side has answered a ping, or has finished the handshake. */
    void answered(long now) {
        waiting = false;
        waitedNanos = 0;
        answeredNanos = now;
    }

    /** Counts time in which this process ran and could have read an answer. */
    void passed(long nanos) {
        if (waiting) {
            waitedNanos += nanos;
        }
    }

    /** How long the ping that is under way has had no answer; 0 if there is none. */
    long waitedNanos() {
        return waitedNanos;
    }

    /** Whether a ping is under way, and nothing has arrived since it was sent. */
    boolean silentSincePing() {
        return waiting && sentNanos - readNanos > 0;
    }

    boolean answeredAfter(long nanos) {
        return answeredNanos - nanos > 0;
    }
}
