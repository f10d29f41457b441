package io.scrimplb.app.platform.admin;

import java.io.IOException;

/**
 * Thrown by a {@link Resource.Handler} to end a request with an error response. A {@link Resource.LateHandler} must
 * return the error response instead of throwing. No stack trace is recorded, because clients can trigger this exception
 * at will.
 */
public final class RequestRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final transient Reply reply;

    RequestRefusedException(Reply reply) {
        this.reply = reply;
    }

    /**
     * Creates an exception with a plain text response.
     *
     * @param why a one-line message that tells the client what to do
     */
    public RequestRefusedException(int status, String why) {
        this(Reply.text(status, why));
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }

    public Reply reply() {
        return reply;
    }
}
