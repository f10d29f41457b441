package io.scrimplb.membership;

import java.util.List;

/**
 * What a load balancer does, or would do, with an application of a member; see {@link Membership#inquire}.
 *
 * @param number that of the inquiry
 * @param urls where clients reach it; empty unless it is served
 * @param notes why it is refused, or what else a person should know, one line each
 * @param takesAway what clients would lose by the change, one line each
 * @param letsIn whether a removal would not remove the application, but let in its endpoints that were left out because of their filters
 */
public record Placement(
        long number, State state, List<String> urls, List<String> notes, List<String> takesAway, boolean letsIn) {
    /** How far the application has got. */
    public enum State {
        /** Nothing is in its way, but it is not served yet. */
        FREE,
        /** The same, but a person has to confirm what the change takes away. */
        TO_CONFIRM,
        SERVED,
        REFUSED
    }

    public Placement {
        urls = List.copyOf(urls);
        notes = List.copyOf(notes);
        takesAway = List.copyOf(takesAway);
    }

    /** One that takes nothing away. */
    public Placement(long number, State state, List<String> urls, List<String> notes) {
        this(number, state, urls, notes, List.of(), false);
    }
}
