package io.scrimplb.app.core.admin;

/** Ends a request with an error response. Has no stack trace, because clients can cause it at will. */
final class RequestRefusedException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Reply reply;

    RequestRefusedException(Reply reply) {
        super(null, null, false, false);
        this.reply = reply;
    }

    /** @param why one line that says what to do */
    RequestRefusedException(int status, String why) {
        this(Reply.text(status, why));
    }

    Reply reply() {
        return reply;
    }
}
