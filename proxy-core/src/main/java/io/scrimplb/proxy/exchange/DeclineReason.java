package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.ResponseHead;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a child load balancer declines a request. The child sends the reason in a header of its error
 * response, so that the parent can retry the request elsewhere. If an application sets the same header, the child
 * removes it, so that applications cannot trigger a retry.
 */
enum DeclineReason {
    /** The child load balancer did not forward the request, but expects to have an endpoint available soon. */
    FOR_NOW("for-now"),
    /** No endpoint got the request. */
    UNTOUCHED("untouched"),
    /**
     * The child load balancer sent the request to one endpoint and got no response. The endpoint may therefore have
     * processed it.
     */
    UNANSWERED("unanswered");

    static final String FIELD = "scrimp-declined";

    /** Removes the header from a response. */
    static final HeaderEdit REMOVAL = HeaderEdit.remove(FIELD);

    private final String value;

    DeclineReason(String value) {
        this.value = value;
    }

    /** Returns a copy of the reply with a header that carries this reason. */
    LocalReply mark(LocalReply reply) {
        return reply.withHeader(FIELD, value);
    }

    /** Returns the reason given in a child's response, or null if there is none. */
    static @Nullable DeclineReason of(ResponseHead head) {
        for (int i = 0; head.status >= 400 && i < head.lines.count; i++) {
            if (Ascii.equals(head.bytes, head.lines.nameStart[i], head.lines.nameEnd[i], FIELD)) {
                for (DeclineReason reason : values()) {
                    if (reason.value.equals(head.value(i))) {
                        return reason;
                    }
                }
            }
        }
        return null;
    }

    /**
     * Returns the error to send to the client when a child load balancer has declined the request and it cannot be
     * retried elsewhere.
     *
     * @param status the status code of the child's response
     */
    LocalReply reply(int status) {
        if (this == UNANSWERED) {
            return LocalReply.UPSTREAM_RESET;
        }
        return status == LocalReply.CONNECT_FAILED.status() ? LocalReply.CONNECT_FAILED : LocalReply.NO_ENDPOINT;
    }
}
