package io.scrimplb.membership;

import java.util.List;

/**
 * A load balancer's answer to {@link Membership#inquire}. It reports an application's status, or previews the effects
 * of adding or removing the application.
 *
 * @param number the number of the inquiry
 * @param urls the application's URLs; empty unless the application is being served
 * @param notes one-line notes for the user, including any reasons for a rejection
 * @param takesAway one-line warnings about the effects on clients
 * @param letsIn whether the removal unblocks endpoints with different access filters, such as an endpoint without a
 *     password
 * @param localHttps whether a local name, such as {@code nas.lan}, is served over HTTPS
 */
public record Placement(
        long number,
        State state,
        List<String> urls,
        List<String> notes,
        List<String> takesAway,
        boolean letsIn,
        boolean localHttps) {
    /** The status of the application at the load balancer. */
    public enum State {
        /** The application has no conflicts but is not served yet. */
        FREE,
        /**
         * The application does not conflict with any other, but the user must first accept the side effects of serving
         * it. They are listed in {@code takesAway}.
         */
        TO_CONFIRM,
        SERVED,
        REFUSED
    }

    public Placement {
        urls = List.copyOf(urls);
        notes = List.copyOf(notes);
        takesAway = List.copyOf(takesAway);
    }

    /** Creates a placement with no effects for the user to confirm. */
    public Placement(long number, State state, List<String> urls, List<String> notes) {
        this(number, state, urls, notes, List.of(), false, false);
    }
}
