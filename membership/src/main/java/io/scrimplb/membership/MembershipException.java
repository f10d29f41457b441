package io.scrimplb.membership;

import org.jspecify.annotations.Nullable;

/** The membership could not start. The message is one line for the operator: what happened, where, and what to do. */
public final class MembershipException extends Exception {
    private static final long serialVersionUID = 1;

    /** The cause, from which the caller chooses an exit code. */
    public enum Reason {
        /** The cluster port is in use, or this user may not bind it. */
        PORT_TAKEN,
        /**
         * The bind address is not on this machine, or is unsafe. A cluster without a secret must not bind a public or
         * wildcard address.
         */
        ADDRESS_REFUSED,
        /** Any other cause; see the message. */
        FAILED
    }

    private final Reason reason;

    public MembershipException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public MembershipException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
