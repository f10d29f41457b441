package io.scrimplb.membership;

/**
 * A member's query to a load balancer about one of the member's applications. The response is a {@link Placement}.
 *
 * @param number an identifier that is echoed in the response
 * @param subject the application's name. For {@link Question#REMOVING}, it may also be a URL
 * @param definition the member's definition, which the cluster does not interpret. It is empty for {@link
 *     Question#CHECKING} and {@link Question#REMOVING}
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
        /** Reports that the subject was removed on purpose, so that its protected routes need not stay closed. */
        REMOVING
    }

    public Inquiry {
        if (MemberDocument.size(definition) > MemberDocument.MAX_BYTES) {
            throw new IllegalArgumentException("the definition is too large");
        }
    }
}
