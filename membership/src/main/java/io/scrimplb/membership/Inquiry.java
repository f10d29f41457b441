package io.scrimplb.membership;

/**
 * A member's query to a load balancer about one of the member's applications. The response is a {@link Placement}.
 *
 * @param number an identifier that is echoed in the response
 */
public record Inquiry(long number, Question question, Application application) {
    /** What the member wants to know. */
    public enum Question {
        /**
         * Asks for a dry run of adding the application. If the application already exists, the dry run updates it
         * instead.
         */
        ADDING,
        /**
         * Asks for a dry run of removing the application permanently. Paths that had access filters normally stay
         * blocked after a removal, but the dry run assumes that they are unblocked with {@link #REOPENING}.
         */
        REMOVING,
        /**
         * Asks the load balancer to unblock the paths of a removed application. Paths that had access filters stay
         * blocked after their application disappears, so that an unprotected application cannot serve them. The answer
         * describes the resulting state.
         *
         * <p>If the member no longer has the application's definition, the inquiry carries a placeholder with the same
         * name; see {@link Application#closed}.
         */
        REOPENING,
        /** Asks whether and where the application is served. */
        SERVING
    }
}
