package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ConditionResults;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.Refusal;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the filters that protect a path, for a request that has passed those of its own route. They are the conditional
 * filters that the request has skipped, and the access filters of its {@link Siblings}.
 *
 * <p>An instance is confined to an event loop. It caches {@link ConditionResults}, so it must not be kept while the
 * request waits.
 */
final class PathProtection {
    private final Route route;
    private final RouteTable routes;
    private final RequestHead head;
    private final ConditionResults results;
    private final Siblings siblings;
    private final Map<String, Siblings.Found> siblingsByPath = new HashMap<>(2);

    /** @param newerUpstreams the current upstreams by name if the request has waited since it was routed, or else empty */
    PathProtection(Route route, RouteTable routes, FilteredRequest request, Map<String, Upstream> newerUpstreams) {
        this.route = route;
        this.routes = routes;
        this.head = request.head();
        this.results = new ConditionResults(request);
        this.siblings = new Siblings(route, routes, head, newerUpstreams);
    }

    Siblings siblings() {
        return siblings;
    }

    /** Returns the siblings of each percent-encoded path whose filters have been looked up so far. */
    Map<String, Siblings.Found> siblingsByPath() {
        return siblingsByPath;
    }

    /** Returns the filters that protect a path on the request's server. */
    List<RequestFilter> of(RequestPath destination) {
        List<RequestFilter> found = new ArrayList<>();
        FilterChain own = siblings.upstreamOf(route).filters();
        if (own != null) {
            own.addSkippedProtection(results, destination, found);
        }
        Siblings.Found others = siblings.of(destination);
        siblingsByPath.put(destination.text(), others);
        found.addAll(filtersOf(others, destination));
        return found;
    }

    /** Returns the access filters that siblings have for a path, or a refusal if the path is ambiguous. */
    List<RequestFilter> filtersOf(Siblings.Found others, RequestPath path) {
        if (others.ambiguous()) {
            return List.of(Refusal.AMBIGUOUS_PATH);
        }
        List<RequestFilter> found = new ArrayList<>();
        others.chains().forEach(sibling -> sibling.addAccessProtection(results, path, found));
        return found;
    }

    /**
     * Returns the filters that protect a decoded path, but not a neighbouring name. So the rules for {@code /note} can
     * be applied to {@code /note.html}, while an exception for {@code /login.html} still holds on a protected site.
     */
    List<RequestFilter> ofNameAlone(String path) {
        String name = RequestPath.encode(path);
        List<RequestFilter> found = of(RequestPath.of(name));
        if (!found.isEmpty()) {
            found.removeAll(of(RequestPath.of(name + "-")));
        }
        return found;
    }

    /** Returns whether any path of the request's host has protection that the request may not have passed. */
    boolean existsOnHost() {
        return routes.anyRoute(
                head,
                other -> other.filters() != null
                        && (siblings.isOwn(other)
                                ? other.filters().protectsSomePaths()
                                : other.filters().decidesAccess()));
    }
}
