package io.scrimplb.proxy;

/**
 * Limits how many failed endpoints are probed in one pass (a scan) over all of them. When a scan reaches the limit, the
 * next scan continues from that point. If every scan started at the top, a few hundred dead endpoints could keep the
 * rest from ever being probed. Not thread-safe.
 */
final class TrialLimiter {
    private final int most;
    private int first;
    private int next;
    private int seen;
    private int begun;

    /** @param most the maximum number of probes started per scan */
    TrialLimiter(int most) {
        this.most = most;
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
        return seen++ >= first && begun < most;
    }

    /** Records that a probe was started for the current endpoint. */
    void begun() {
        if (++begun == most) {
            next = seen;
        }
    }
}
