package io.scrimplb.app.acme.order;

/**
 * The response to an operator's renewal request.
 *
 * @param message a one-sentence explanation for the operator
 */
public record RenewalReply(Outcome outcome, String message) {
    /** The result of a renewal request. */
    public enum Outcome {
        /** The certificate will be ordered as soon as the CA's rate limits allow. */
        ACCEPTED,
        /** The current certificate is too new to be renewed. */
        REFUSED,
        /** There are no automatic certificates for this name. */
        UNKNOWN
    }
}
