package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.telemetry.RequestCounters;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The immutable routes of one listener. Exact hosts take precedence over wildcards, longer wildcards over shorter
 * wildcards, and all of them over the default host. Within a host, the longest path prefix wins. If none of a host's
 * paths match, the next matching host is tried.
 */
public final class RouteTable {
    private static final String ANY_HOST = "*";
    private static final byte[] ROOT = {'/'};

    private final HostIndex hosts;
    private final @Nullable PathIndex anyHost;
    private final RequestCounters unrouted;
    private final int size;

    /**
     * Whether a route for a path other than {@code /} may have access filters. If false, {@link
     * #mayResembleProtectedPath} can skip its check. The flag is not cleared when such routes are removed.
     */
    private final boolean mayProtectPaths;

    private RouteTable(
            HostIndex hosts, @Nullable PathIndex anyHost, RequestCounters unrouted, int size, boolean mayProtectPaths) {
        this.mayProtectPaths = mayProtectPaths;
        this.hosts = hosts;
        this.anyHost = anyHost;
        this.unrouted = unrouted;
        this.size = size;
    }

    /**
     * Creates a table without routes.
     *
     * @param unrouted counts requests without a route
     */
    public static RouteTable empty(RequestCounters unrouted) {
        return new RouteTable(HostIndex.EMPTY, null, unrouted, 0, false);
    }

    /**
     * Returns a copy of this table with new routes for some hosts. To save memory, hosts with identical routes can
     * share one path index.
     *
     * @param changes maps each changed host, in lower case, to all its routes by path prefix. An empty map removes the
     *     host. Hosts with the same map instance share an index
     * @param alike maps each further changed host to a host in this table whose index it should share
     */
    public RouteTable with(Map<String, Map<String, Route>> changes, Map<String, String> alike) {
        Map<String, @Nullable PathIndex> named = new HashMap<>();
        Map<Map<String, Route>, PathIndex> shared = new IdentityHashMap<>();
        PathIndex any = anyHost;
        int count = size;
        Map<String, @Nullable PathIndex> next = new HashMap<>();
        alike.forEach((host, model) -> next.put(host, paths(model)));
        changes.forEach((host, byPrefix) ->
                next.put(host, byPrefix.isEmpty() ? null : shared.computeIfAbsent(byPrefix, PathIndex::of)));
        for (Map.Entry<String, @Nullable PathIndex> change : next.entrySet()) {
            String host = change.getKey();
            PathIndex paths = change.getValue();
            count += size(paths) - size(paths(host));
            if (host.equals(ANY_HOST)) {
                any = paths;
            } else {
                named.put(key(host), paths);
            }
        }
        boolean protects = mayProtectPaths
                || shared.keySet().stream()
                        .flatMap(byPrefix -> byPrefix.entrySet().stream())
                        .anyMatch(entry ->
                                !entry.getKey().equals("/") && entry.getValue().decidesAccess());
        return new RouteTable(named.isEmpty() ? hosts : hosts.with(named), any, unrouted, count, protects);
    }

    /**
     * Returns {@code hosts} without duplicates, where hosts count as duplicates if they share the same index of routes.
     * Hosts without routes are left out.
     */
    public Set<String> distinct(Iterable<String> hosts) {
        Set<PathIndex> forms = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<String> distinct = new HashSet<>();
        for (String host : hosts) {
            PathIndex paths = paths(host);
            if (paths != null && forms.add(paths)) {
                distinct.add(host);
            }
        }
        return distinct;
    }

    /**
     * Returns the distinct routes of a host.
     *
     * @param host the host as written in a route spec, such as {@code *.example.com}
     */
    public Collection<Route> routes(String host) {
        PathIndex paths = paths(host);
        return paths == null ? List.of() : paths.routes();
    }

    private @Nullable PathIndex paths(String host) {
        return host.equals(ANY_HOST) ? anyHost : hosts.get(key(host));
    }

    private static int size(@Nullable PathIndex paths) {
        return paths == null ? 0 : paths.size();
    }

    private static String key(String host) {
        return host.startsWith("*.") ? host.substring(1) : host;
    }

    /**
     * Finds the route of a request.
     *
     * @param host contains the host name without a port; length 0 if the request has none
     * @param path contains the normalised path
     */
    public @Nullable Route match(
            byte[] host, int hostOffset, int hostLength, byte[] path, int pathOffset, int pathLength) {
        return match(host, hostOffset, hostLength, path, pathOffset, pathLength, PathIndex.EXACT_CASE);
    }

    private @Nullable Route match(
            byte[] host,
            int hostOffset,
            int hostLength,
            byte[] path,
            int pathOffset,
            int pathLength,
            Predicate<Route> ignoresCase) {
        Route route = hosts.match(host, hostOffset, hostLength, path, pathOffset, pathLength, ignoresCase);
        return route != null || anyHost == null ? route : anyHost.match(path, pathOffset, pathLength, ignoresCase);
    }

    /** Finds the route for a request, without decoding or normalising its path. Allocates nothing. */
    public @Nullable Route match(RequestHead head) {
        return head.hasPath()
                ? match(head, head.bytes, head.pathStart, head.pathEnd, PathIndex.EXACT_CASE)
                : match(head, ROOT, 0, ROOT.length, PathIndex.EXACT_CASE);
    }

    /**
     * Finds the route for the request's host, using {@code path} instead of the request's own path. Each character of
     * {@code path} represents one byte.
     */
    public @Nullable Route match(RequestHead head, String path) {
        return match(head, path, PathIndex.EXACT_CASE);
    }

    /**
     * Works like {@link #match(RequestHead, String)}, but ignores ASCII case in the prefixes of some routes.
     *
     * @param ignoresCase selects the routes for which case is ignored
     */
    public @Nullable Route match(RequestHead head, String path, Predicate<Route> ignoresCase) {
        return match(head, path.getBytes(StandardCharsets.ISO_8859_1), 0, path.length(), ignoresCase);
    }

    private @Nullable Route match(RequestHead head, byte[] path, int from, int to, Predicate<Route> ignoresCase) {
        return match(head.bytes, head.hostStart, head.hostEnd - head.hostStart, path, from, to - from, ignoresCase);
    }

    /**
     * Returns whether the request's path may be a disguised form of a path whose route has access filters. For example,
     * {@code /ADMIN} and the {@linkplain RequestPath#aliases alias} {@code /index.php/admin} do not match a route for
     * {@code /admin}, but may lead to the same page. Allocates nothing for an unambiguous path without aliases.
     */
    public boolean mayResembleProtectedPath(RequestHead head) {
        if (!mayProtectPaths || !head.hasPath() || !isDivided(head)) {
            return false;
        }
        if (RequestPath.isPlain(head.bytes, head.pathStart, head.pathEnd)
                && !RequestPath.mayHaveAliases(head.bytes, head.pathStart, head.pathEnd)) {
            return match(head, head.bytes, head.pathStart, head.pathEnd, Route::decidesAccess) != match(head);
        }
        int reach = reach(head, "", head.path());
        return !head.path().aliases(reach).isEmpty()
                || head.path()
                        .anyReading(
                                reach, reading -> match(head, reading, Route::decidesAccess) != match(head, reading));
    }

    /**
     * Returns how many leading bytes of {@code path} matter when it is matched against the routes and rewrites of the
     * request's host. See {@link RequestPath#reach}.
     *
     * @param directory a prefix to put in front of the path for the route lookup; may be empty
     */
    public int reach(RequestHead head, String directory, RequestPath path) {
        byte[] beginning = (directory + path.beginning()).getBytes(StandardCharsets.ISO_8859_1);
        for (int i = 0; i < beginning.length; i++) {
            beginning[i] = Ascii.lower(beginning[i]);
        }
        int reach = 0;
        for (PathIndex paths : fitting(head.bytes, head.hostStart, head.hostEnd - head.hostStart)) {
            reach = Math.max(reach, paths.reach(beginning));
            if (paths.rewriteReach() >= path.beginning().length()) {
                reach = Math.max(reach, paths.rewriteReach());
            }
        }
        return reach;
    }

    /** Returns the length in bytes of the longest prefix that any rewrite on the request's host removes or adds. */
    public int rewriteReach(RequestHead head) {
        int reach = 0;
        for (PathIndex paths : fitting(head.bytes, head.hostStart, head.hostEnd - head.hostStart)) {
            reach = Math.max(reach, paths.rewriteReach());
        }
        return reach;
    }

    /**
     * Lists all routes for a host in order of precedence, for display. {@link #match} selects the first whose path also
     * matches.
     *
     * @param host the host name without a port
     */
    public List<ListedRoute> list(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        List<String> keys = new ArrayList<>();
        if (!name.startsWith(".")) {
            keys.add(name);
        }
        for (int dot = name.indexOf('.', 1); dot >= 0; dot = name.indexOf('.', dot + 1)) {
            keys.add("*" + name.substring(dot));
        }
        keys.add(ANY_HOST);
        List<ListedRoute> fitting = new ArrayList<>();
        for (String key : keys) {
            PathIndex paths = paths(key);
            if (paths != null) {
                paths.byPrefix().entrySet().stream()
                        .map(path -> new ListedRoute(key, path.getKey(), path.getValue()))
                        .sorted(Comparator.comparingInt((ListedRoute entry) ->
                                        -entry.pathPrefix().length())
                                .thenComparing(ListedRoute::pathPrefix))
                        .forEach(fitting::add);
            }
        }
        return fitting;
    }

    /**
     * Returns whether routing depends on the path for the request's host. It does not if the host's only route is for
     * {@code /}, or if the host has no routes. Allocates nothing.
     */
    public boolean isDivided(RequestHead head) {
        PathIndex closest = hosts.closest(head.bytes, head.hostStart, head.hostEnd - head.hostStart);
        PathIndex paths = closest == null ? anyHost : closest;
        return paths != null && (paths.size() > 1 || paths.match(ROOT, 0, ROOT.length) == null);
    }

    /**
     * Returns whether access filters may apply to just a part of the request's host. This requires that the host
     * {@linkplain #isDivided is routed by path}, for example with separate routes for {@code /} and {@code /admin}.
     * False positives are possible. Allocates nothing.
     */
    public boolean mayHaveProtectedPart(RequestHead head) {
        if (!isDivided(head)) {
            return false;
        }
        Route ofRoot = match(head, ROOT, 0, ROOT.length, PathIndex.EXACT_CASE);
        return mayProtectPaths || (ofRoot != null && ofRoot.decidesAccess());
    }

    /**
     * Returns whether any route reachable for a host requires a client certificate.
     *
     * @param host the TLS server name, or empty if there is none
     */
    public boolean needsClientCertificate(String host) {
        byte[] name = host.getBytes(StandardCharsets.US_ASCII);
        return anyRoute(
                fitting(name, 0, name.length),
                route -> route.filters() != null && route.filters().needsClientCertificate(host));
    }

    /** Returns whether any route reachable for the request's host satisfies the predicate. */
    public boolean anyRoute(RequestHead head, Predicate<Route> test) {
        return anyRoute(fitting(head.bytes, head.hostStart, head.hostEnd - head.hostStart), test);
    }

    private static boolean anyRoute(List<PathIndex> closestFirst, Predicate<Route> test) {
        for (PathIndex paths : closestFirst) {
            for (Route route : paths.routes()) {
                if (test.test(route)) {
                    return true;
                }
            }
            if (paths.match(ROOT, 0, ROOT.length) != null) {
                // This host has a route for every path, so less specific hosts never get the request.
                return false;
            }
        }
        return false;
    }

    private List<PathIndex> fitting(byte[] host, int hostOffset, int hostLength) {
        List<PathIndex> fitting = hosts.fitting(host, hostOffset, hostLength);
        if (anyHost != null) {
            fitting.add(anyHost);
        }
        return fitting;
    }

    /**
     * Returns a score for this table's best match for {@code host}. An exact name scores highest, followed by wildcards
     * from longest to shortest, and finally {@code *}. Scores are only meaningful relative to each other.
     *
     * @return the score, or -1 if nothing matches
     */
    int closeness(byte[] host) {
        int closest = hosts.closeness(host);
        return closest < 0 && anyHost != null ? 0 : closest;
    }

    /** Returns the counters for requests that match no route. */
    public RequestCounters unrouted() {
        return unrouted;
    }

    /** Number of routes: pairs of a host and a path prefix. */
    public int size() {
        return size;
    }

    /**
     * A route with its host and path as text, for display. The compiled form does not keep these strings.
     *
     * @param host the host as in a route spec
     * @param pathPrefix the prefix, which has no trailing slash unless it is {@code /}
     */
    public record ListedRoute(String host, String pathPrefix, Route route) {
        /** Whether the prefix matches a normalised path. */
        public boolean matches(String path) {
            return pathPrefix.equals("/") || path.equals(pathPrefix) || path.startsWith(pathPrefix + "/");
        }
    }
}
