package io.scrimplb.proxy.check;

import io.scrimplb.proxy.transport.MessageExcerpt;

/**
 * The result of one check.
 *
 * @param reason why it failed, for the log and the status; empty if it passed
 */
public record CheckResult(Kind kind, String reason) {
    public CheckResult {
        // Sanitize the reason, which may quote data from the endpoint.
        reason = MessageExcerpt.ofText(reason);
    }

    public enum Kind {
        PASSED,
        FAILED,
        /** The check timed out. The endpoint may just be busy. */
        LATE,
        /** Nothing is listening at the endpoint's address. */
        REFUSED,
        /** The check was inconclusive because of a local problem. */
        UNKNOWN
    }

    static final CheckResult PASSED = new CheckResult(Kind.PASSED, "");
    static final CheckResult UNKNOWN = new CheckResult(Kind.UNKNOWN, "");

    static CheckResult failed(String reason) {
        return new CheckResult(Kind.FAILED, reason);
    }
}
