package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * Decides which level of a tree of load balancers repeats a request: the lowest that can. Has both sides, since a level in the
 * middle is a child and a parent. Belongs to one event loop. Used again for the next request.
 */
final class TreeRetryPolicy {
    private final Attempt attempt;
    private final OutgoingRequest request;

    /** Whether a parent sent the request, and may send it elsewhere. */
    private boolean fromParent;

    /** Whether the parent surely can do that, because it needs no body for it. */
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
     * Returns whether the request should go back to the parent, which may know another child, instead of waiting here
     * for an endpoint. It waits here if the endpoints are merely full or held. It also stays here after an endpoint has
     * dropped it, because the parent would not count that attempt.
     */
    boolean waitsAtParent() {
        return parentCanResend
                && !attempt.isUnanswered()
                && !attempt.isFull()
                && !attempt.awaitsRelease()
                && attempt.mayHelpToWait();
    }

    /** The reply for a failure. It lets a parent try another child, unless the request was repeated here already. */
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
     * Looks at the head of a response for a request that a child gives back.
     *
     * @param edits of the response, after those of all filters
     * @return null unless the request should go to another endpoint
     */
    @Nullable
    DeclineReason read(ResponseHead head, HeaderEdits edits) {
        Endpoint endpoint = attempt.endpoint();
        DeclineReason reason = endpoint != null && endpoint.isChild() ? DeclineReason.of(head) : null;
        if (reason != null || fromParent) {
            // Neither an application nor its filters may speak for this level.
            edits.put(DeclineReason.REMOVAL);
        }
        return reason != null && request.mayResend(reason != DeclineReason.UNANSWERED) ? reason : null;
    }
}
