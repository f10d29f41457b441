package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import java.util.List;
import java.util.Optional;

/**
 * A route that answers 503 because of its {@link Guard}, described for the operator.
 *
 * @param host the host in the URL, which may be a wildcard
 * @param application the name under which the route was served
 * @param protection the access filters that it had, and where they were defined
 * @param effect what would happen if it were reopened, in sentences that name the admitted users and networks
 * @param holdsBack whether a definition would get some of its requests if it were reopened
 */
public record ClosedRoute(
        String url, String host, String application, String protection, String effect, boolean holdsBack) {

    /** Says why the route is closed, and what to do. */
    public String description() {
        return url + " is closed, because " + application + " was served there with " + protection
                + ". Define it again, or run 'scrimp reopen " + QuotedText.forShell(url) + "'. " + effect;
    }

    /** Describes in one line the routes that hold nobody back, if there are any. */
    public static Optional<String> summarizeUnused(List<ClosedRoute> routes) {
        List<String> urls = routes.stream()
                .filter(route -> !route.holdsBack())
                .map(ClosedRoute::url)
                .toList();
        return urls.isEmpty()
                ? Optional.empty()
                : Optional.of("Closed routes that no application wants (" + urls.size() + "): "
                        + Problem.listed(urls, 1) + ". To list and forget them, run 'scrimp reopen \"*\"'.");
    }
}
