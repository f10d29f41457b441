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
         * Asks what will happen if the application is removed for good, without changing anything. The answer assumes
         * that other applications may then serve its URLs; see {@link #REOPENING}.
         */
        REMOVING,
        /**
         * A protected application's URLs stay blocked after it disappears. This asks the load balancer to free them,
         * because the application was removed on purpose. The answer describes the resulting state.
         *
         * <p>If the sender knows only the application's name, it sends a placeholder; see {@link Application#closed}.
         */
        REOPENING,
        /** Asks whether and where the application is served. */
        SERVING
    }
}
