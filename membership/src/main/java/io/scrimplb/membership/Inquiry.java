package io.scrimplb.membership;

/**
 * A member's query to a load balancer about one of the member's applications. The response is a {@link Placement}.
 *
 * @param number an identifier that is echoed in the response
 */
public record Inquiry(long number, Question question, Application application) {
    /** What the member wants to know. */
    public enum Question {
        /** Asks what would happen if the member announced the application, replacing any with the same name. */
        ADDING,
        /**
         * Asks what would happen if the member removed the application for good, which includes unblocking its paths
         * with {@link #REOPENING}.
         */
        REMOVING,
        /**
         * Asks the load balancer to unblock the paths of an application that the member has removed. If an application
         * had access filters, its paths otherwise stay blocked after it disappears. The answer describes the resulting
         * state.
         *
         * <p>If the member knows only the application's name, it sends a {@linkplain Application#closed placeholder}
         * with that name.
         */
        REOPENING,
        /** Asks whether and where the application is served. */
        SERVING
    }
}
