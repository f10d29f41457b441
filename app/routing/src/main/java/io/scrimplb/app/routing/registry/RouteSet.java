package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route.Kind;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.wire.WireLimits;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The routes of one application on one port, represented as the cross product of its hosts and paths. The product is
 * not expanded, because a kilobyte of hosts and paths could expand to a megabyte. Immutable.
 */
final class RouteSet {
    /** The placeholder host for routes that occupy a whole port. */
    static final String NO_HOST = "";

    private static final List<String> ROOT = List.of("/");
    static final RouteSet NONE = new RouteSet(Kind.HTTP, 0, Set.of(), ROOT);

    private final Kind kind;
    private final int port;
    private final Set<String> hosts;
    private final List<String> paths;
    private final int hash;

    private RouteSet(Kind kind, int port, Set<String> hosts, List<String> paths) {
        this.kind = kind;
        this.port = port;
        // Most applications have a single host. Set.copyOf() then needs a tenth of the memory of a LinkedHashSet.
        this.hosts = hosts.size() == 1 ? Set.copyOf(hosts) : Collections.unmodifiableSet(new LinkedHashSet<>(hosts));
        this.paths = List.copyOf(paths);
        this.hash = 31 * (31 * hosts.hashCode() + paths.hashCode()) + port * Kind.values().length + kind.ordinal();
    }

    /**
     * @param hosts lower-case host names, wildcards such as {@code *.example.com}, or {@code *} for any host
     * @param paths distinct prefixes that start with {@code /} and have no trailing slash
     */
    static RouteSet http(int port, Set<String> hosts, List<String> paths) {
        return hosts.isEmpty() || paths.isEmpty() ? NONE : new RouteSet(Kind.HTTP, port, hosts, paths);
    }

    static RouteSet whole(ListenPort port) {
        return new RouteSet(port.udp() ? Kind.UDP : Kind.TCP, port.number(), Set.of(NO_HOST), ROOT);
    }

    /** @param hosts lower-case host names or wildcards such as {@code *.example.com} */
    static RouteSet passthrough(int port, Set<String> hosts) {
        return hosts.isEmpty() ? NONE : new RouteSet(Kind.PASSTHROUGH, port, hosts, ROOT);
    }

    Kind kind() {
        return kind;
    }

    int port() {
        return port;
    }

    ListenPort listenPort() {
        return ListenPort.of(port, kind);
    }

    /** Returns the hosts in the order in which they were announced. */
    Set<String> hosts() {
        return hosts;
    }

    List<String> paths() {
        return paths;
    }

    boolean isEmpty() {
        return hosts.isEmpty();
    }

    RouteSet withHosts(Set<String> some) {
        return some.isEmpty() ? NONE : new RouteSet(kind, port, some, paths);
    }

    /**
     * Returns the union of two route sets, or empty if it is too large or cannot be represented. For example, {@code
     * a.com/x} and {@code b.com/y} cannot be merged without also adding {@code a.com/y}.
     */
    Optional<RouteSet> with(RouteSet other) {
        if (equals(other) || other.isEmpty() || isEmpty()) {
            return Optional.of(isEmpty() ? other : this);
        }
        Set<String> allHosts = new LinkedHashSet<>(hosts);
        allHosts.addAll(other.hosts);
        Set<String> allPaths = new TreeSet<>(paths);
        allPaths.addAll(other.paths);
        boolean product =
                kind == other.kind && port == other.port && (hosts.equals(other.hosts) || paths.equals(other.paths));
        return product && allHosts.size() <= WireLimits.DOMAINS && allPaths.size() <= WireLimits.PATHS
                ? Optional.of(new RouteSet(kind, port, allHosts, List.copyOf(allPaths)))
                : Optional.empty();
    }

    /** Returns whether the given rights allow all of these routes. */
    boolean isAllowedBy(Claims rights) {
        return kind.takesWholePort()
                ? rights.allowsWholePort(port)
                : isEmpty() || (rights.allowsPort(port) && hosts.stream().allMatch(rights::allowsDomain));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other == this
                || (other instanceof RouteSet routes
                        && hash == routes.hash
                        && kind == routes.kind
                        && port == routes.port
                        && paths.equals(routes.paths)
                        && hosts.equals(routes.hosts));
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public String toString() {
        return kind + " " + port + " " + hosts + " " + paths;
    }
}
