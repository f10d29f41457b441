package io.scrimplb.app.files.php;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long a script may wait for its client before its output goes to the disk. PHP can write faster than any
 * client reads, but a client that takes 100 MB a second frees the worker about as soon as a disk would. Not thread-safe.
 */
final class ClientPace {
    /** The waiting time that a client earns with each byte that it takes. */
    private static final long NANOS_PER_BYTE = 10;

    /** Limits the wait for a client that was fast at first and then stalls. */
    private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private long earnedNanos;
    private long takenAtNanos;

    void countTaken(int bytes, long nowNanos) {
        earnedNanos = Math.min(MAX_NANOS, patienceNanos(nowNanos) + bytes * NANOS_PER_BYTE);
        takenAtNanos = nowNanos;
    }

    /** Returns how much longer the script may wait, or 0 if its output should be stored now. */
    long patienceNanos(long nowNanos) {
        return earnedNanos == 0 ? 0 : Math.max(0, earnedNanos - (nowNanos - takenAtNanos));
    }
}
