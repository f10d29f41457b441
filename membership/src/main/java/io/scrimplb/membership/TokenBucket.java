package io.scrimplb.membership;

/** A rate limiter that allows an initial burst followed by a fixed rate. Not thread-safe. */
public final class TokenBucket {
    private final int burst;
    private final long refillMillis;
    private long left;
    private long filledAt = Long.MIN_VALUE;

    /**
     * Creates a full bucket.
     *
     * @param burst the capacity in tokens
     * @param refillMillis the time to regain one token, in milliseconds
     */
    public TokenBucket(int burst, long refillMillis) {
        this.burst = burst;
        this.refillMillis = refillMillis;
    }

    /**
     * Takes a token, or returns false if none is available.
     *
     * @param now the time in milliseconds from a monotonic clock
     */
    public boolean take(long now) {
        if (filledAt == Long.MIN_VALUE) {
            filledAt = now;
            left = burst;
        }
        long gained = (now - filledAt) / refillMillis;
        filledAt += gained * refillMillis;
        left = Math.min(burst, left + gained);
        if (left == 0) {
            return false;
        }
        left--;
        return true;
    }
}
