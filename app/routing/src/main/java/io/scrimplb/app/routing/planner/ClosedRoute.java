package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.problem.QuotedText;
/**
 * A route that answers 503 because of its {@link Guard}, described for the operator.
 *
 * @param host the host in the URL, which may be a wildcard
 * @param application the name under which the route was served
 * @param protection the access filters that it had, and where they were defined
 * @param effect what would happen if it were reopened, as a sentence
 */
public record ClosedRoute(String url, String host, String application, String protection, String effect) {

    /** Says why the route is closed, and what to do. */
    public String description() {
        return url + " is closed, because " + application + " was served there with " + protection
                + ". Define it again, or run 'scrimp reopen " + QuotedText.forShell(url) + "'. " + effect;
    }
}
