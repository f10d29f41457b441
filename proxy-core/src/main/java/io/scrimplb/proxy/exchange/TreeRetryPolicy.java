package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a child load balancer retries a request itself or hands it back to its parent. The lowest level of
 * the tree that can retry does so. This class implements both sides, because a load balancer can be both a child and a
 * parent.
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
     * Returns whether a request with no available endpoint should be handed back to the parent load balancer, which can
     * try another child.
     *
     * <p>Returns false if the endpoints are only full, paused or asleep, so that the request is queued here.
     *
     * <p>Also returns false if an endpoint received the request but did not respond. The parent would not know that the
     * request may already have been processed.
     */
    boolean waitsAtParent() {
        return parentCanResend
                && !attempt.isUnanswered()
                && !attempt.isFull()
                && !attempt.awaitsRelease()
                && attempt.mayHelpToWait();
    }

    /**
     * Returns the error reply for a failed request. A reply to a parent load balancer gets a header that allows the
     * parent to try another child.
     *
     * <p>Retries must not multiply across the levels of a tree. The header is therefore omitted if the request reached
     * an endpoint and has already been retried here.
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
     * Checks whether a response means that a child load balancer could not serve the request and is handing it back.
     *
     * @param edits the response header edits, to which all filters have already contributed
     * @return the child's reason if the request should be retried on another endpoint, otherwise null
     */
    @Nullable
    DeclineReason read(ResponseHead head, HeaderEdits edits) {
        Endpoint endpoint = attempt.endpoint();
        DeclineReason reason = endpoint != null && endpoint.isChild() ? DeclineReason.of(head) : null;
        if (reason != null || fromParent) {
            // Remove the header that tells a parent load balancer to retry the request, so that neither an application
            // nor its filters can forge it.
            edits.put(DeclineReason.REMOVAL);
        }
        return reason != null && request.mayResend(reason != DeclineReason.UNANSWERED) ? reason : null;
    }
}
