package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.Endpoint;

/**
 * Counts how often a request has been sent without getting a response. Each retry is charged to the application's retry
 * budget. Confined to one event loop.
 */
final class RetryState {
    /** The maximum number of endpoints to which a request is sent. Failed connection attempts do not count. */
    private static final int MAX_SENT = 3;

    /** The number of endpoints that received the request but did not respond. */
    private int unanswered;

    /** The number of retries that the retry budget has granted. */
    private int paid;

    /** Returns whether an endpoint received the request but did not respond. */
    boolean isUnanswered() {
        return unanswered > 0;
    }

    /** Returns whether exactly one endpoint has failed to respond, and the budget has granted a retry. */
    boolean hasFailedOnce() {
        return unanswered == 1 && paid == 1;
    }

    /** Returns whether the request has been sent the maximum number of times without getting a response. */
    boolean isExhausted() {
        return unanswered >= MAX_SENT;
    }

    /**
     * Returns whether the request may be sent to another endpoint. If the last endpoint received it but did not
     * respond, this uses up one retry from the application's budget. Repeated calls for the same failure cost nothing
     * more.
     */
    boolean mayGoOn(Upstream among, long nowNanos) {
        return unanswered == paid || pay(among, unanswered, nowNanos);
    }

    /**
     * Returns whether the request may abandon a slow endpoint and be sent again. If so, the retry is charged to the
     * budget right away. Call {@link #failed} when the endpoint is actually abandoned.
     */
    boolean mayGiveUp(Upstream among, long nowNanos) {
        return pay(among, unanswered + 1, nowNanos);
    }

    /** Records that an endpoint did not respond. */
    void failed() {
        unanswered++;
    }

    void reset() {
        unanswered = 0;
        paid = 0;
    }

    private boolean pay(Upstream among, int failures, long nowNanos) {
        if (failures >= MAX_SENT || !among.retries().take(begun(among), nowNanos)) {
            return false;
        }
        paid = failures;
        return true;
    }

    private static long begun(Upstream among) {
        long begun = 0;
        for (Endpoint endpoint : among.endpoints()) {
            begun += endpoint.state().counters().begun();
        }
        return begun;
    }
}
