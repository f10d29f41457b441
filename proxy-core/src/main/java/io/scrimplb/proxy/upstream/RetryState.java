package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.endpoint.Endpoint;

/**
 * How often a request was sent without an answer. Each time after the first is taken from the application's budget for retries. Belongs to
 * one event loop.
 */
final class RetryState {
    /** Endpoints that one request is sent to at most. Those that accept no connection don't count. */
    private static final int MAX_SENT = 3;

    /** Endpoints that got the request and did not answer it. */
    private int unanswered;

    /** Those after which the budget allowed to send the request again. */
    private int paid;

    /** Whether an endpoint got the request and did not answer it. */
    boolean isUnanswered() {
        return unanswered > 0;
    }

    /** Returns whether the request has been sent the maximum number of times without getting a response. */
    boolean isExhausted() {
        return unanswered >= MAX_SENT;
    }

    /** Whether the request may be sent to another endpoint. */
    boolean mayGoOn(Upstream among, long nowNanos) {
        return unanswered == paid || pay(among, unanswered, nowNanos);
    }

    /** Whether the request may be taken back from an endpoint that has not answered yet. Call {@link #failed} if that happens. */
    boolean mayGiveUp(Upstream among, long nowNanos) {
        return pay(among, unanswered + 1, nowNanos);
    }

    /** An endpoint has not answered. */
    void failed() {
        unanswered++;
    }

    /** Forgets the request. */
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
