package io.scrimplb.app.acme.order;

/**
 * The answer to an operator who wants a new certificate now.
 *
 * @param message one sentence for people
 */
public record RenewalReply(Outcome outcome, String message) {
    /** What becomes of the request. */
    public enum Outcome {
        /** The certificate is ordered as soon as the limits of the authority allow it. */
        ACCEPTED,
        /** The present certificate is too new. */
        REFUSED,
        /** There are no automatic certificates for this name. */
        UNKNOWN
    }
}
