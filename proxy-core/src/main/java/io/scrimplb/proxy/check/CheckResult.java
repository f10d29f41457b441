package io.scrimplb.proxy.check;

import io.scrimplb.proxy.http.MessageExcerpt;

/**
 * The result of one check.
 *
 * @param reason why it failed, for the log and the status; empty if it passed
 */
public record CheckResult(Kind kind, String reason) {
    public CheckResult {
        // It may quote what the endpoint sent.
        reason = MessageExcerpt.ofText(reason);
    }

    public enum Kind {
        PASSED,
        FAILED,
        /** No answer in time. The endpoint may just be busy. */
        LATE,
        /** Nothing listens at that address. */
        REFUSED,
        /** Says nothing about the endpoint, because the fault is on this side. */
        UNKNOWN
    }

    static final CheckResult PASSED = new CheckResult(Kind.PASSED, "");
    static final CheckResult UNKNOWN = new CheckResult(Kind.UNKNOWN, "");

    static CheckResult failed(String reason) {
        return new CheckResult(Kind.FAILED, reason);
    }
}
