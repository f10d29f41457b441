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
        /** Asks what would happen if the member stopped announcing the application and then sent {@link #REOPENING}. */
        REMOVING,
        /**
         * Asks the load balancer to unblock the paths of a protected application that the member has stopped
         * announcing. The answer describes the resulting state.
         *
         * <p>If the member knows only the application's name, it sends a {@linkplain Application#closed placeholder}
         * with that name.
         */
        REOPENING,
        /** Asks whether and where the application is served. */
        SERVING
    }
}
