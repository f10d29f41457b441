package io.scrimplb.membership;

import java.util.List;
import java.util.Optional;

/**
 * A load balancer's answer to {@link Membership#inquire}.
 *
 * @param number the number of the inquiry
 * @param urls the URLs at which the application is served
 * @param notes one-line notes for the user, including any reasons for a rejection
 * @param localHttps whether a local name, such as {@code nas.lan}, is served over HTTPS
 * @param newGuards for {@link Inquiry.Question#ADDING}, a token for the routes that the application would be the first
 *     to protect; otherwise empty
 * @param skipped the closed routes that a pattern does not reopen
 */
public record Placement(
        long number,
        State state,
        List<String> urls,
        List<String> notes,
        boolean localHttps,
        Optional<String> newGuards,
        List<String> skipped) {

    /** The status of the application at the load balancer. */
    public enum State {
        /** The application has no conflicts but is not served yet. */
        FREE,
        SERVED,
        REFUSED,
        /** A check found no fault, but could not verify everything. */
        UNVERIFIED,
        /** A check found that only a certificate is missing, and that it is being obtained. */
        PENDING,
        /** A check found something that the operator has to fix. */
        FAULTY,
        /** Absent definitions were dropped, or closed routes were reopened. */
        RELEASED
    }

    public Placement {
        urls = List.copyOf(urls);
        notes = List.copyOf(notes);
        skipped = List.copyOf(skipped);
    }

    /** Creates an answer that consists only of notes. */
    public Placement(long number, State state, List<String> notes) {
        this(number, state, List.of(), notes, false, Optional.empty(), List.of());
    }
}
