package io.scrimplb.proxy;

/**
 * Limits the number of probes per scan, where a scan is one pass over the failed endpoints. Each scan resumes where the
 * previous scan hit the limit, so every endpoint is eventually probed. Not thread-safe.
 */
final class TrialLimiter {
    private final int limit;
    private int first;
    private int next;
    private int seen;
    private int begun;

    /** @param limit the maximum number of probes started per scan */
    TrialLimiter(int limit) {
        this.limit = limit;
    }

    /** Starts a new scan, which must visit the endpoints in the same order as the previous scan. */
    void scan() {
        first = next;
        next = 0;
        seen = 0;
        begun = 0;
    }

    /** Advances to the next endpoint and returns whether it may be probed in this scan. */
    boolean isTurn() {
        return seen++ >= first && begun < limit;
    }

    /** Records that a probe was started for the current endpoint. */
    void countTrial() {
        if (++begun == limit) {
            next = seen;
        }
    }
}
