package io.scrimplb.membership;

import java.util.List;

/**
 * A load balancer's answer to {@link Membership#inquire}.
 *
 * @param number the number of the inquiry
 * @param urls the URLs at which the application is served. For {@link Inquiry.Question#ADDING}, a token for the routes that
 *     it would be the first to protect, if any. For a pattern of closed routes, those that it skips
 * @param notes one-line notes for the user, including any reasons for a rejection
 * @param localHttps whether a local name, such as {@code nas.lan}, is served over HTTPS
 */
public record Placement(long number, State state, List<String> urls, List<String> notes, boolean localHttps) {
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
    }

    public Placement(long number, State state, List<String> urls, List<String> notes) {
        this(number, state, urls, notes, false);
    }
}
