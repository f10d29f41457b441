package io.scrimplb.membership;

/**
 * What a member asks a load balancer about one of its applications. The answer is a {@link Placement}.
 *
 * @param number the answer repeats it
 */
public record Inquiry(long number, Question question, Application application) {
    /** What the member wants to know. */
    public enum Question {
        /** What would happen if it announced the application, in place of one with that name. */
        ADDING,
        /** Asks what would happen if the member stopped announcing the application and then sent {@link #REOPENING}. */
        REMOVING,
        /**
         * Asks the load balancer to reopen the paths of an application that the member no longer announces, and to answer afterwards.
         * The application is {@linkplain Application#closed closed} if the member knows only its name.
         */
        REOPENING,
        /** Whether and where it is served. */
        SERVING
    }
}
