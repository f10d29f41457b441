package io.scrimplb.membership;

/**
 * A member's query to a load balancer about one of the member's applications. The response is a {@link Placement}.
 *
 * @param number an identifier that is echoed in the response
 */
public record Inquiry(long number, Question question, Application application) {
    /** What the member wants to know. */
    public enum Question {
        /** Asks what would happen if the member added the application, or updated it if it already exists. */
        ADDING,
        /**
         * Asks what would happen if the member removed the application permanently and unblocked its paths. See {@link
         * #REOPENING}.
         */
        REMOVING,
        /**
         * Asks the load balancer to unblock the paths of a removed application. Without this request, paths that had
         * access filters stay blocked. The answer describes the resulting state.
         *
         * <p>If the member knows only the application's name, it sends a placeholder; see {@link Application#closed}.
         */
        REOPENING,
        /** Asks whether and where the application is served. */
        SERVING
    }
}
