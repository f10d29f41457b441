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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes of one listener. Immutable.
 *
 * <p>A lookup tries the exact host first, then wildcards from longest to shortest, and finally the default host. It
 * stops at the first host that has a matching path prefix. The longest prefix wins.
 */
public final class RouteTable {
    private static final String ANY_HOST = "*";
    private static final byte[] ROOT = {'/'};

    private final HostIndex hosts;
    private final @Nullable PathIndex anyHost;
    private final RequestCounters unrouted;
    private final int size;

    /**
     * Whether any path other than {@code /} has ever had access filters. If not, {@link #mayResembleProtectedPath} can
     * skip its check.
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
     * Returns a copy of this table in which some hosts have new routes.
     *
     * @param changes maps a lower-case host to all its routes, keyed by path prefix. An empty route map removes the
     *     host. To save memory, pass the same route map instance for hosts with identical routes
     * @param alike hosts that copy another host's routes. An entry A → B gives host A the current routes of host B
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
     * Returns one representative of each group of {@code hosts} that share the same compiled routes. Hosts without
     * routes are omitted.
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

    /** Returns the hosts and wildcards that have a route which passes a test. */
    Stream<NameKey> hostsOf(Predicate<Route> test) {
        Predicate<PathIndex> hasRoute = paths -> paths.routes().stream().anyMatch(test);
        return Stream.concat(
                hosts.keysOf(hasRoute),
                Stream.ofNullable(anyHost).filter(hasRoute).map(paths -> NameKey.of(ANY_HOST)));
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
     * Finds the route for a request.
     *
     * @param host a buffer that contains the host name, without the port. If the request has no host, {@code
     *     hostLength} is 0
     * @param path a buffer that contains the normalised path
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

    /** Finds the route for a request, without decoding or normalising its path. */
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
     * Finds the route for the request's host, using {@code path} instead of the request's own path.
     *
     * @param ignoresCase returns true for a route if its path prefix should match regardless of ASCII case
     */
    public @Nullable Route match(RequestHead head, String path, Predicate<Route> ignoresCase) {
        return match(head, path.getBytes(StandardCharsets.ISO_8859_1), 0, path.length(), ignoresCase);
    }

    private @Nullable Route match(RequestHead head, byte[] path, int from, int to, Predicate<Route> ignoresCase) {
        return match(head.hostBytes(), head.hostOffset(), head.hostLength(), path, from, to - from, ignoresCase);
    }

    /**
     * Returns whether the request's path might be another spelling of a protected path. For example, {@code /ADMIN} and
     * {@code /index.php/admin} do not match a route for {@code /admin}, but an application may serve the same page. See
     * {@link RequestPath#aliases}.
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
     * Returns how many leading bytes of the path can affect routing or rewriting for this request. Callers can save
     * work by ignoring the rest of a long path. See {@link RequestPath#reach}.
     *
     * @param directory a prefix to put in front of the path; may be empty
     */
    public int reach(RequestHead head, String directory, RequestPath path) {
        byte[] beginning = (directory + path.beginning()).getBytes(StandardCharsets.ISO_8859_1);
        for (int i = 0; i < beginning.length; i++) {
            beginning[i] = Ascii.lower(beginning[i]);
        }
        int reach = 0;
        for (PathIndex paths : matching(head.hostBytes(), head.hostOffset(), head.hostLength())) {
            reach = Math.max(reach, paths.reach(beginning));
            if (paths.rewriteReach() >= path.beginning().length()) {
                reach = Math.max(reach, paths.rewriteReach());
            }
        }
        return reach;
    }

    /** Returns the byte length of the longest prefix that a rewrite can add or remove on the request's host. */
    public int rewriteReach(RequestHead head) {
        int reach = 0;
        for (PathIndex paths : matching(head.hostBytes(), head.hostOffset(), head.hostLength())) {
            reach = Math.max(reach, paths.rewriteReach());
        }
        return reach;
    }

    /**
     * Lists a host's routes for display, in the order in which {@link #match} tries them.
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
        List<ListedRoute> matching = new ArrayList<>();
        for (String key : keys) {
            PathIndex paths = paths(key);
            if (paths != null) {
                paths.byPrefix().entrySet().stream()
                        .map(path -> new ListedRoute(key, path.getKey(), path.getValue()))
                        .sorted(Comparator.comparingInt((ListedRoute entry) ->
                                        -entry.pathPrefix().length())
                                .thenComparing(ListedRoute::pathPrefix))
                        .forEach(matching::add);
            }
        }
        return matching;
    }

    /**
     * Returns whether the request's host has a route for some path other than {@code /}, so that routing depends on the
     * path.
     */
    public boolean isDivided(RequestHead head) {
        PathIndex closest = hosts.closest(head.hostBytes(), head.hostOffset(), head.hostLength());
        PathIndex paths = closest == null ? anyHost : closest;
        return paths != null && (paths.size() > 1 || paths.match(ROOT, 0, ROOT.length) == null);
    }

    /**
     * Returns whether the request's host may have access filters on some paths but not on others. An example is a host
     * with {@linkplain #isDivided separate routes} for a public {@code /} and a protected {@code /admin}. False
     * positives are possible.
     */
    public boolean mayHaveProtectedPart(RequestHead head) {
        if (!isDivided(head)) {
            return false;
        }
        Route ofRoot = match(head, ROOT, 0, ROOT.length, PathIndex.EXACT_CASE);
        return mayProtectPaths || (ofRoot != null && ofRoot.decidesAccess());
    }

    /**
     * Returns whether any route that applies to the host requires a client certificate.
     *
     * @param host the TLS server name, or empty if there is none
     */
    public boolean needsClientCertificate(String host) {
        byte[] name = host.getBytes(StandardCharsets.US_ASCII);
        return anyRoute(
                matching(name, 0, name.length),
                route -> route.filters() != null && route.filters().needsClientCertificate(host));
    }

    /** Returns whether any route reachable for the request's host satisfies the predicate. */
    public boolean anyRoute(RequestHead head, Predicate<Route> test) {
        return anyRoute(matching(head.hostBytes(), head.hostOffset(), head.hostLength()), test);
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

    private List<PathIndex> matching(byte[] host, int hostOffset, int hostLength) {
        List<PathIndex> matching = hosts.matching(host, hostOffset, hostLength);
        if (anyHost != null) {
            matching.add(anyHost);
        }
        return matching;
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
