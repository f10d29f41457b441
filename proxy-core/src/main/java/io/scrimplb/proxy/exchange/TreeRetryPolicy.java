package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * Decides who retries a failed request when load balancers form a tree, with parents forwarding requests to children. A
 * child retries if it can, and otherwise hands the request back to its parent. This class implements both sides.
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
     * Returns whether a request that has found no working endpoint should go back to the parent load balancer, which
     * can try another child.
     *
     * <p>Returns false if the endpoints are only full, paused or asleep, since the request can wait for them here. Also
     * returns false if an earlier attempt reached an endpoint, which may have processed the request.
     */
    boolean waitsAtParent() {
        return parentCanResend
                && !attempt.isUnanswered()
                && !attempt.isFull()
                && !attempt.awaitsRelease()
                && attempt.mayHelpToWait();
    }

    /**
     * Returns the error reply for a failed request. If the request came from a parent load balancer, the reply is
     * marked so that the parent may retry on another child.
     *
     * <p>The mark is left off if an endpoint received the request without answering and this load balancer has already
     * retried it. Otherwise, retries would multiply at each level of the load balancer tree.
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
     * Checks whether the response comes from a child load balancer that has declined the request. Also removes the
     * header that signals this. Call this after all filters have added their header edits, so that none can add the
     * header back.
     *
     * @param edits the edits to the response headers
     * @return the child's reason, or null if the request was not declined or cannot be resent to another endpoint
     */
    @Nullable
    DeclineReason read(ResponseHead head, HeaderEdits edits) {
        Endpoint endpoint = attempt.endpoint();
        DeclineReason reason = endpoint != null && endpoint.isChild() ? DeclineReason.of(head) : null;
        if (reason != null || fromParent) {
            // A child load balancer declines a request with a response header that makes its parent retry elsewhere.
            // Never pass that header on, or an application or filter could forge it to trigger a retry.
            edits.put(DeclineReason.REMOVAL);
        }
        return reason != null && request.mayResend(reason != DeclineReason.UNANSWERED) ? reason : null;
    }
}
