package io.scrimplb.membership;

/**
 * A member's query to a load balancer about one of the member's applications. The response is a {@link Placement}.
 *
 * @param number an identifier that is echoed in the response
 * @param subject the application's name. For the questions about closed routes, it is a host, a pattern or a URL
 * @param definition the member's definition, which the cluster does not interpret. It is empty if the question is
 *     about a name or about closed routes
 */
public record Inquiry(long number, Question question, String subject, String definition) {
    /** What the member wants to know. */
    public enum Question {
        /** Asks whether the definition would be accepted, and whether its routes are free. */
        ADDING,
        /** Asks whether and where the application is served. */
        SERVING,
        /** Asks whether clients can use the application, judging by its endpoints, DNS records and certificates. */
        CHECKING,
        /** Reports that the subject was removed on purpose, so that its absent definitions can be dropped. */
        REMOVING,
        /** Asks what reopening the closed routes of the subject would do. */
        CLOSED,
        /** Reopens the closed routes of the subject. */
        REOPENING,
        /**
         * Asks whether the definition's file or document can be saved without ending a guard in passing. An answer that
         * is not a refusal has a note if saving the present content again would do that.
         */
        REWRITING,
        /** Ends the guards that a refused definition has created. The subject is the token from {@link #ADDING}. */
        UNDOING,
        /** Asks for an answer as soon as the routes reflect all that the member has announced. It has no subject. */
        APPLIED,
        /** Reports a change for the event log. It has no subject, its definition describes the change, and it gets no answer. */
        CHANGED
    }

    public Inquiry {
        if (MemberDocument.size(definition) > MemberDocument.MAX_BYTES) {
            throw new IllegalArgumentException("the definition is too large");
        }
    }

    /** Returns whether a subject is a pattern of hosts. The URL of a wildcard route, which has a slash, is not. */
    public static boolean isPattern(String subject) {
        return subject.startsWith("*") && !subject.contains("/");
    }
}
