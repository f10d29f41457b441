package io.scrimplb.proxy.http;

/**
 * Thrown when a body is too large or its framing is invalid. It has no stack trace, because clients can trigger it
 * arbitrarily often.
 */
public final class MalformedBodyException extends Exception {
    public static final MalformedBodyException TOO_LARGE = new MalformedBodyException("the body is too large");

    private static final long serialVersionUID = 1;

    public MalformedBodyException(String message) {
        super(message, null, false, false);
    }

    /** Returns the error reply for a client that sent the invalid body. */
    public LocalReply reply() {
        return this == TOO_LARGE ? LocalReply.BODY_TOO_LARGE : LocalReply.badRequest(String.valueOf(getMessage()));
    }
}
