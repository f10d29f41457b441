package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up which application in a spec serves a port, host and path, following the matching rules of {@link RouteSpec}.
 * Immutable.
 */
final class RouteLookup {
    private static final List<String> ROOT = List.of("/");

    /** The paths that one application serves on a host. */
    record Entry(Route.Kind kind, List<String> paths, String application, boolean plain) {}

    /**
     * The result of a lookup.
     *
     * @param url the final URL, after any redirect to HTTPS
     * @param byDefault whether the lookup fell back to the default host
     * @param byShorterPath whether the lookup fell back to a shorter path, for example from {@code /shop/cart} to
     *     {@code /shop}
     */
    record Target(String application, ListenPort port, String url, boolean byDefault, boolean byShorterPath) {}

    private final Map<ListenPort, ListenerSpec> listeners = new HashMap<>();

    /** The entries by listener name and host. */
    private final Map<String, Map<String, List<Entry>>> entries = new HashMap<>();

    RouteLookup(ProxySpec spec) {
        for (ListenerSpec listener : spec.listeners()) {
            listeners.put(ListenPort.of(listener), listener);
            if (listener instanceof TcpListenerSpec tcp) {
                add(tcp.name(), Claims.ANY_DOMAIN, new Entry(Route.Kind.TCP, ROOT, tcp.upstream(), false));
            } else if (listener instanceof UdpListenerSpec udp) {
                add(udp.name(), Claims.ANY_DOMAIN, new Entry(Route.Kind.UDP, ROOT, udp.upstream(), false));
            }
        }
        spec.routes()
                .forEach(route -> add(
                        route.listener(),
                        route.host(),
                        new Entry(Route.Kind.HTTP, route.pathPrefixes(), route.upstream(), route.plain())));
        spec.tls()
                .passthroughs()
                .forEach(one -> add(
                        one.listener(), one.host(), new Entry(Route.Kind.PASSTHROUGH, ROOT, one.upstream(), false)));
    }

    private void add(String listener, String host, Entry entry) {
        entries.computeIfAbsent(listener, name -> new HashMap<>())
                .computeIfAbsent(host, first -> new ArrayList<>())
                .add(entry);
    }

    Set<ListenPort> ports() {
        return listeners.keySet();
    }

    Set<String> hosts(ListenPort port) {
        return entries.getOrDefault(port.toString(), Map.of()).keySet();
    }

    private List<Entry> at(ListenPort port, String host) {
        return entries.getOrDefault(port.toString(), Map.of()).getOrDefault(host, List.of());
    }

    /**
     * Returns whether this lookup and {@code other} have the same listener on the port and the same routes for the
     * host. Only routes declared for exactly this host string are compared, not wildcard routes that would also match
     * it.
     */
    boolean isSameAt(RouteLookup other, ListenPort port, String host) {
        return Objects.equals(listeners.get(port), other.listeners.get(port))
                && at(port, host).equals(other.at(port, host));
    }

    /**
     * Returns the path prefixes of all routes that apply to {@code host}, including routes for wildcards such as {@code
     * *.example.com}.
     */
    Stream<String> paths(ListenPort port, String host) {
        return RouteAssignment.covering(host).stream()
                .flatMap(above -> at(port, above).stream())
                .flatMap(entry -> entry.paths().stream());
    }

    /** Returns the target of a request, or empty if no application serves it. */
    Optional<Target> find(ListenPort port, String host, String path) {
        HttpListenerSpec http = listeners.get(port) instanceof HttpListenerSpec listener ? listener : null;
        OptionalInt redirect = http == null ? OptionalInt.empty() : http.redirectPort();
        for (String above : RouteAssignment.covering(host)) {
            Entry entry = longest(at(port, above), path);
            if (entry != null && redirect.isPresent() && !entry.plain()) {
                break;
            }
            if (entry != null) {
                String url = new Route(entry.kind(), port.number(), host, path).url(http != null && http.tls());
                boolean byDefault =
                        entry.kind() == Route.Kind.HTTP && above.equals(Claims.ANY_DOMAIN) && !host.equals(above);
                return Optional.of(new Target(
                                entry.application(),
                                port,
                                url,
                                byDefault,
                                !entry.paths().contains(path)))
                        .filter(target -> !target.application().equals(RouteSpec.NOBODY));
            }
        }
        return redirect.isPresent() ? find(ListenPort.tcp(redirect.getAsInt()), host, path) : Optional.empty();
    }

    private static @Nullable Entry longest(List<Entry> ofHost, String path) {
        Entry best = null;
        int length = 0;
        for (Entry entry : ofHost) {
            for (String prefix : entry.paths()) {
                if (prefix.length() > length && (prefix.equals("/") || (path + "/").startsWith(prefix + "/"))) {
                    best = entry;
                    length = prefix.length();
                }
            }
        }
        return best;
    }
}
