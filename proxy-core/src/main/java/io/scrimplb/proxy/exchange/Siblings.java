package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.SharedServer;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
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
 * Finds the other applications of a host ("siblings") whose protected pages a request could reach. It reads only the
 * request's host and path.
 */
final class Siblings {
    /**
     * Maximum number of path segments in a prefix returned by {@link #sitePrefixes}. Each prefix costs several route
     * lookups, so the limit keeps deeply nested paths cheap.
     */
    private static final int MAX_PREFIX_SEGMENTS = 8;

    /**
     * The siblings that protect a path.
     *
     * @param chains the filters of each sibling
     * @param ambiguous whether the readings of the path have different siblings, so that it must be refused
     */
    record Found(Set<FilterChain> chains, boolean ambiguous) {
        static final Found NONE = new Found(Set.of(), false);

        boolean protectsMoreThan(Found earlier) {
            return (ambiguous && !earlier.ambiguous)
                    || chains.stream().anyMatch(chain -> earlier.chains.stream().allMatch(chain::protectsMoreThan));
        }
    }

    private final Route route;
    private final RouteTable routes;
    private final RequestHead head;
    private final Map<String, Upstream> newerUpstreams;

    /** @param newerUpstreams the current upstreams by name if the request has waited since it was routed, or else empty */
    Siblings(Route route, RouteTable routes, RequestHead head, Map<String, Upstream> newerUpstreams) {
        this.route = route;
        this.routes = routes;
        this.head = head;
        this.newerUpstreams = newerUpstreams;
    }

    /**
     * Finds the routes of which the client's URL is another spelling, such as {@code /shop/admin} for {@code
     * /shop/ADMIN}. Their servers do not matter, because a deploy may move one application without the other.
     */
    Found ofRequestedUrl() {
        if (!routes.mayResembleProtectedPath(head) || !isOwn(routes.match(head))) {
            return Found.NONE;
        }
        return find(head.path(), List.of(""), (other, url) -> true);
    }

    /** Finds the routes that lead to a path on the request's server. */
    Found of(RequestPath destination) {
        return routes.isDivided(head) ? find(destination, sitePrefixes(), this::sharesServer) : Found.NONE;
    }

    /**
     * Finds the siblings for a path and its aliases.
     *
     * @param prefixes what the siblings' URLs may have in front of the path
     * @param counts whether a protected route, found at a URL path, is a sibling
     */
    private Found find(RequestPath path, List<String> prefixes, BiPredicate<Route, String> counts) {
        int reach = prefixes.stream()
                .mapToInt(prefix -> routes.reach(head, prefix, path))
                .max()
                .orElse(0);
        Function<String, List<FilterChain>> siblingsAt = decoded -> siblings(decoded, prefixes, reach, counts);

        List<FilterChain> direct = siblingsAt.apply(path.decoded());
        if (path.anyReading(reach, reading -> !siblingsAt.apply(reading).equals(direct))) {
            return new Found(Set.of(), true);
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
        return new Found(protecting, false);
    }

    /**
     * Returns the access filters of other routes that lead to the same path on the same server. For example, a
     * protected {@code /shop/admin} may be rewritten to {@code /admin}. Its filters must then also apply to other
     * requests for the server's {@code /admin}.
     *
     * @param reach how many leading bytes of the path can affect routing
     */
    private List<FilterChain> siblings(
            String path, List<String> prefixes, int reach, BiPredicate<Route, String> counts) {
        List<FilterChain> siblings = new ArrayList<>(0);
        for (String prefix : prefixes) {
            String url = prefix + path;
            String routedPart = url.substring(0, Math.min(url.length(), prefix.length() + reach + 1));
            Predicate<Route> protects = other -> other.filters() != null
                    && other.filters().decidesAccess()
                    && !isOwn(other)
                    && (prefix.isEmpty() || other.filters().mayRewrite(url, path))
                    && counts.test(other, routedPart);
            Route other = routes.match(head, url, protects);
            // A protected route that leads elsewhere does not hide the rules that the routes above have for this
            // server.
            for (int slash = routedPart.lastIndexOf('/');
                    slash >= 0
                            && other != null
                            && other.decidesAccess()
                            && !isOwn(other)
                            && !counts.test(other, routedPart);
                    slash = routedPart.lastIndexOf('/', slash - 1)) {
                other = routes.match(head, url.substring(0, slash + 1), protects);
            }
            if (other != null && protects.test(other)) {
                siblings.add(other.filters());
            }
        }
        return siblings;
    }

    private boolean sharesServer(Route other, String url) {
        return hasEndpoints(route) && hasEndpoints(other)
                ? upstreamOf(other).sharesProgramWith(upstreamOf(route))
                : probablySharesServer(other, url);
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
    Upstream upstreamOf(Route candidate) {
        Upstream upstream = candidate.upstream();
        return upstream.endpoints().isEmpty() ? newerUpstreams.getOrDefault(upstream.name(), upstream) : upstream;
    }

    boolean isOwn(@Nullable Route other) {
        return other != null && other.upstream().name().equals(route.upstream().name());
    }
}
