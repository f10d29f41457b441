package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * Decides which load balancer in a tree retries a failed request. A child retries if it can, and otherwise hands the
 * request back to its parent. This class handles both the child role and the parent role.
 *
 * <p>Instances are reused and are confined to one event loop.
 */
final class TreeRetryPolicy {
    private final Attempt attempt;
    private final OutgoingRequest request;

    /** Whether the request came from a parent load balancer, which may be able to retry it on another child. */
    private boolean fromParent;

    /**
     * Whether the request came from a parent load balancer and has no body. The parent can always resend such a
     * request.
     */
    private boolean parentCanResend;

    TreeRetryPolicy(Attempt attempt, OutgoingRequest request) {
        this.attempt = attempt;
        this.request = request;
    }

    void begin(boolean sentByParent, boolean hasBody) {
        fromParent = sentByParent;
        parentCanResend = sentByParent && !hasBody;
    }

    /**
     * Decides what to do when no endpoint is available. Returns true to hand the request back to the parent load
     * balancer, which can try another child.
     *
     * <p>The request is not handed back if the endpoints are merely full, paused or asleep. Nor is it handed back if an
     * endpoint may already have processed it.
     */
    boolean waitsAtParent() {
        return parentCanResend
                && !attempt.isUnanswered()
                && !attempt.isFull()
                && !attempt.awaitsRelease()
                && attempt.mayHelpToWait();
    }

    /**
     * Returns the error reply for a failed request. If the request came from a parent load balancer, the reply normally
     * invites the parent to retry elsewhere.
     *
     * <p>There is no invitation if the request has reached an endpoint and we have already retried it. This keeps
     * retries from multiplying at each level of the tree.
     */
    LocalReply reply(LocalReply failure) {
        if (!fromParent) {
            return failure;
        }
        if (!attempt.isUnanswered()) {
            return DeclineReason.UNTOUCHED.mark(failure);
        }
        return attempt.retries() == 0 ? DeclineReason.UNANSWERED.mark(failure) : failure;
    }

    /**
     * Checks whether a child load balancer has declined the request. Call this after all filters have added their
     * header edits.
     *
     * @param edits the edits to the response headers
     * @return the reason for declining if the request should be retried on another endpoint, otherwise null
     */
    @Nullable
    DeclineReason read(ResponseHead head, HeaderEdits edits) {
        Endpoint endpoint = attempt.endpoint();
        DeclineReason reason = endpoint != null && endpoint.isChild() ? DeclineReason.of(head) : null;
        if (reason != null || fromParent) {
            // This header tells a parent load balancer to retry the request. Remove it so that applications and filters
            // cannot forge it.
            edits.put(DeclineReason.REMOVAL);
        }
        return reason != null && request.mayResend(reason != DeclineReason.UNANSWERED) ? reason : null;
    }
}
