package io.scrimplb.membership.transport;

import java.io.IOException;

/** Thrown for a malformed frame. The connection is then closed, because the start of the next frame is unknown. */
final class BadFrameException extends IOException {
    private static final long serialVersionUID = 1;

    BadFrameException(String message) {
        super(message);
    }

    /** Skips the expensive stack trace, because untrusted clients can trigger this exception. */
    @Override
    public Throwable fillInStackTrace() {
        return this;
    }
}
