package io.scrimplb.membership;

import java.util.List;

/**
 * Describes how a load balancer handles, or would handle, a member's application; see {@link Membership#inquire}.
 *
 * @param number the number of the inquiry
 * @param urls the URLs at which clients reach the application; empty unless it is served
 * @param notes one-line reasons for a rejection, and other notes for the user
 * @param takesAway one line for each thing that clients would lose through the change
 * @param letsIn whether endpoints that are now excluded for having different filters would take over after a removal
 */
public record Placement(
        long number, State state, List<String> urls, List<String> notes, List<String> takesAway, boolean letsIn) {
    /** The status of the application at the load balancer. */
    public enum State {
        /** The application has no conflicts but is not served yet. */
        FREE,
        /** The application has no conflicts, but the user must confirm what the change removes. */
        TO_CONFIRM,
        SERVED,
        REFUSED
    }

    public Placement {
        urls = List.copyOf(urls);
        notes = List.copyOf(notes);
        takesAway = List.copyOf(takesAway);
    }

    /** Creates a placement for a change that removes nothing. */
    public Placement(long number, State state, List<String> urls, List<String> notes) {
        this(number, state, urls, notes, List.of(), false);
    }
}
