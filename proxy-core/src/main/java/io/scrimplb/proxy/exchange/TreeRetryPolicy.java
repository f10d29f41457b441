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

    boolean isFromParent() {
        return fromParent;
    }

    /**
     * Returns whether to hand the request back to the parent load balancer, so that it can try another child. We do
     * this if our endpoints are down, but not if they are just busy or asleep. The request must also be safe to resend.
     */
    boolean waitsAtParent() {
        return parentCanResend
                && !attempt.isUnanswered()
                && !attempt.isFull()
                && !attempt.awaitsRelease()
                && attempt.mayHelpToWait();
    }

    /**
     * Marks an error reply so that the parent load balancer may retry the request elsewhere. An unanswered request that
     * we have already retried gets no mark. This keeps retries from multiplying across tiers of load balancers.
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
     * A child load balancer can set a response header to make us retry the request elsewhere. This method reads and
     * removes that header. Call it after all filters, so that no filter can add the header back.
     *
     * @param edits the edits to the response headers
     * @return the reason given in the header, or null if there is none or the request cannot be resent
     */
    @Nullable
    DeclineReason read(ResponseHead head, HeaderEdits edits) {
        Endpoint endpoint = attempt.endpoint();
        DeclineReason reason = endpoint != null && endpoint.isChild() ? DeclineReason.of(head) : null;
        if (reason != null || fromParent) {
            // Strip the header that tells a parent load balancer to retry elsewhere. Otherwise, an application or
            // filter could forge it.
            edits.put(DeclineReason.REMOVAL);
        }
        return reason != null && request.mayResend(reason != DeclineReason.UNANSWERED) ? reason : null;
    }
}
