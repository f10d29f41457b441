package io.scrimplb.membership;

import java.util.List;

/**
 * A load balancer's answer to {@link Membership#inquire}. It says whether an application is served, or what adding or
 * removing it would do.
 *
 * @param number the number of the inquiry
 * @param urls the URLs at which clients reach the application; empty unless it is served
 * @param notes one-line reasons for a rejection, and other notes for the user
 * @param takesAway one line for each thing that clients would lose through the change
 * @param letsIn whether a removal would hand the traffic to endpoints with different access filters, which are excluded
 *     for now
 */
public record Placement(
        long number, State state, List<String> urls, List<String> notes, List<String> takesAway, boolean letsIn) {
    /** The status of the application at the load balancer. */
    public enum State {
        /** The application has no conflicts but is not served yet. */
        FREE,
        /** There are no conflicts, but clients would lose something through the change, so the user must confirm it. */
        TO_CONFIRM,
        SERVED,
        REFUSED
    }

    public Placement {
        urls = List.copyOf(urls);
        notes = List.copyOf(notes);
        takesAway = List.copyOf(takesAway);
    }

    /** Creates an answer for a change through which clients lose nothing. */
    public Placement(long number, State state, List<String> urls, List<String> notes) {
        this(number, state, urls, notes, List.of(), false);
    }
}
