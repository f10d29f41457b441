package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ConditionResults;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SharedServer;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the filters that protect a path, for a request that has passed those of its own route. They are the conditional
 * filters that the request has skipped, and the access filters of other applications on the same server ("siblings").
 *
 * <p>An instance is confined to an event loop. It caches {@link ConditionResults}, so it must not be kept while the
 * request waits.
 */
final class PathProtection {
    /**
     * Maximum number of path segments in a prefix returned by {@link #sitePrefixes}. Each prefix costs several route
     * lookups, so the limit keeps deeply nested paths cheap.
     */
    private static final int MAX_PREFIX_SEGMENTS = 8;

    private final Route route;
    private final RouteTable routes;
    private final RequestHead head;
    private final ConditionResults results;
    private final Map<String, Upstream> newerUpstreams;
    private final Set<String> elsewhere = new HashSet<>();

    /** @param newerUpstreams the current upstreams by name if the request has waited since it was routed, or else empty */
    PathProtection(Route route, RouteTable routes, FilteredRequest request, Map<String, Upstream> newerUpstreams) {
        this.route = route;
        this.routes = routes;
        this.head = request.head();
        this.results = new ConditionResults(request);
        this.newerUpstreams = newerUpstreams;
    }

    /**
     * Returns the filters of the routes of which the client's URL is another spelling, such as {@code /shop/admin} for
     * {@code /shop/ADMIN}. They apply unless such a route is known to lead to another server.
     */
    List<RequestFilter> ofRequestedUrl() {
        if (!routes.mayResembleProtectedPath(head) || !isOwn(routes.match(head))) {
            return List.of();
        }
        return ofSiblings(head.path(), List.of(""), (other, url) -> true);
    }

    /** Returns the filters that protect a path on the request's server. */
    List<RequestFilter> of(RequestPath destination) {
        List<RequestFilter> found = new ArrayList<>();
        FilterChain own = upstreamOf(route).filters();
        if (own != null) {
            own.addSkippedProtection(results, destination, found);
        }
        if (routes.isDivided(head)) {
            found.addAll(ofSiblings(destination, sitePrefixes(), this::probablySharesServer));
        }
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
                        && (isOwn(other)
                                ? other.filters().protectsSomePaths()
                                : other.filters().decidesAccess()));
    }

    /**
     * Returns the siblings' filters for a path and its aliases, or a refusal if its readings have different siblings.
     *
     * @param prefixes what the siblings' URLs may have in front of the path
     * @param guess whether a route, found at a URL path, is a sibling. It is asked if there are no endpoints to compare
     */
    private List<RequestFilter> ofSiblings(RequestPath path, List<String> prefixes, BiPredicate<Route, String> guess) {
        int reach = prefixes.stream()
                .mapToInt(prefix -> routes.reach(head, prefix, path))
                .max()
                .orElse(0);
        Function<String, List<FilterChain>> siblingsAt = decoded -> siblings(decoded, prefixes, reach, guess);

        List<FilterChain> direct = siblingsAt.apply(path.decoded());
        if (path.anyReading(reach, reading -> !siblingsAt.apply(reading).equals(direct))) {
            return List.of(refused -> RequestPath.AMBIGUOUS);
        }
        Set<FilterChain> protecting = new LinkedHashSet<>(direct);
        for (RequestPath.Alias alias : path.aliases(reach)) {
            List<FilterChain> ofAlias = siblingsAt.apply(alias.path());
            // A server may treat /index.php/admin as /admin, so apply the filters of /admin too. Skip filters inherited
            // from "/", so that a protected site can still have public paths below /index.php.
            if (!ofAlias.isEmpty()) {
                ofAlias.removeAll(siblingsAt.apply(alias.directory()));
                protecting.addAll(ofAlias);
            }
        }
        List<RequestFilter> found = new ArrayList<>();
        protecting.forEach(sibling -> sibling.addAccessProtection(results, path, found));
        return found;
    }

    /**
     * Returns the access filters of other routes that lead to the same path on the same server. For example, a
     * protected {@code /shop/admin} may be rewritten to {@code /admin}. Its filters must then also apply to other
     * requests for the server's {@code /admin}.
     *
     * @param reach how many leading bytes of the path can affect routing
     */
    private List<FilterChain> siblings(
            String path, List<String> prefixes, int reach, BiPredicate<Route, String> guess) {
        List<FilterChain> siblings = new ArrayList<>(0);
        for (String prefix : prefixes) {
            String url = prefix + path;
            String routedPart = url.substring(0, Math.min(url.length(), prefix.length() + reach + 1));
            Predicate<Route> protects = other -> other.filters() != null
                    && other.filters().decidesAccess()
                    && !isOwn(other)
                    && (prefix.isEmpty() || other.filters().mayRewrite(url, path))
                    && (hasEndpoints(route) && hasEndpoints(other)
                            ? compareServers(other)
                            : guess.test(other, routedPart));
            Route other = routes.match(head, url, protects);
            if (other != null && protects.test(other)) {
                siblings.add(other.filters());
            }
        }
        return siblings;
    }

    /** Returns whether a route leads to the request's server, and records it if it does not. */
    private boolean compareServers(Route other) {
        boolean same = upstreamOf(other).sharesProgramWith(upstreamOf(route));
        if (!same) {
            elsewhere.add(other.upstream().name());
        }
        return same;
    }

    /** Returns the names of the applications whose filters were left out so far because they have other servers. */
    Set<String> applicationsElsewhere() {
        return elsewhere;
    }

    /**
     * Returns whether a route is marked with {@link SharedServer}, or lies within a route of the request's application,
     * as {@code /shop/admin} lies within {@code /shop}.
     */
    private boolean probablySharesServer(Route other, String url) {
        if (Objects.requireNonNull(other.filters()).sharesServer()) {
            return true;
        }
        for (int slash = 0; slash >= 0; slash = url.indexOf('/', slash + 1)) {
            if (isOwn(routes.match(head, url.substring(0, slash + 1)))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the path prefixes that a rewrite rule might strip. For {@code /shop/cart/item}, these are "", {@code
     * /shop} and {@code /shop/cart}. Prefixes too long for any of the host's rules are omitted.
     */
    private List<String> sitePrefixes() {
        int longest = routes.rewriteReach(head);
        List<String> prefixes = new ArrayList<>();
        String requested = head.path().decoded();
        for (int slash = 0;
                slash >= 0 && slash <= longest && prefixes.size() <= MAX_PREFIX_SEGMENTS;
                slash = requested.indexOf('/', slash + 1)) {
            prefixes.add(requested.substring(0, slash));
        }
        return prefixes;
    }

    private boolean hasEndpoints(Route candidate) {
        return !upstreamOf(candidate).endpoints().isEmpty();
    }

    /**
     * Returns the upstream of a route. An upstream without endpoints is looked up again in the newest snapshot, because
     * endpoints may have appeared while the request waited.
     */
    private Upstream upstreamOf(Route candidate) {
        Upstream upstream = candidate.upstream();
        return upstream.endpoints().isEmpty() ? newerUpstreams.getOrDefault(upstream.name(), upstream) : upstream;
    }

    private boolean isOwn(@Nullable Route other) {
        return other != null && other.upstream().name().equals(route.upstream().name());
    }
}
