package io.scrimplb.proxy.spec;

import io.scrimplb.proxy.spec.SpecProblem.Kind;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates a spec part by part. An invalid part is left out and reported, so that one bad application does not stop
 * the others. Each method covers a single part, such as one upstream or the routes of one host, so that callers can
 * skip the parts that have not changed.
 */
public final class SpecValidator {
    private static final int MAX_HOST_LENGTH = 255;
    private static final Pattern IPV6_HOST = Pattern.compile("\\[[0-9a-f:.]+]");

    private static final Pattern CHECKED_PATH = Pattern.compile("/[!-~&&[^#]]*");

    private static final int MAX_WEIGHT = 1000;
    private static final int MAX_MIN_RATE = 1_000_000;

    /** A name that no upstream may have, because metrics use it for requests that match no application. */
    private static final String RESERVED_NAME = "none";

    private SpecValidator() {}

    /**
     * Returns whether an upstream name is valid and unique.
     *
     * @param taken the names of the preceding upstreams
     */
    public static boolean upstreamName(String name, Set<String> taken, List<SpecProblem> problems) {
        if (name.isEmpty()) {
            problems.add(new SpecProblem(Kind.UPSTREAM, "", "has no name"));
        } else if (name.equals(RESERVED_NAME)) {
            problems.add(new SpecProblem(
                    Kind.UPSTREAM,
                    name,
                    "'none' is reserved for requests without an application; choose another name"));
        } else if (taken.contains(name)) {
            problems.add(new SpecProblem(Kind.UPSTREAM, name, "occurs twice; the first one is used"));
        } else {
            return true;
        }
        return false;
    }

    /** Returns the valid endpoints of an upstream, without duplicates. */
    public static List<EndpointSpec> endpoints(UpstreamSpec upstream, List<SpecProblem> problems) {
        record Identity(String member, InetSocketAddress address) {}
        List<EndpointSpec> kept = new ArrayList<>();
        Set<Identity> seen = new HashSet<>();
        for (EndpointSpec endpoint : upstream.endpoints()) {
            InetSocketAddress address = endpoint.address();
            String fault = null;
            if (address.isUnresolved() || address.getPort() == 0) {
                fault = "needs a resolved address and a port";
            } else if (endpoint.weight() < 0 || endpoint.weight() > MAX_WEIGHT) {
                fault = "weight " + endpoint.weight() + " is not between 0 and " + MAX_WEIGHT;
            } else if (seen.add(new Identity(endpoint.member(), address))) {
                kept.add(endpoint);
            }
            if (fault != null) {
                problems.add(new SpecProblem(Kind.ENDPOINT, address + " of " + upstream.name(), fault));
            }
        }
        return kept;
    }

    /** Validates the health check of an upstream or endpoint. Returns the check if it is valid, and empty otherwise. */
    public static Optional<HealthCheckSpec> healthCheck(
            String upstream, HealthCheckSpec check, List<SpecProblem> problems) {
        String fault = fault(check);
        if (fault != null) {
            problems.add(new SpecProblem(Kind.HEALTH_CHECK, upstream, fault + "; its endpoints are not checked"));
            return Optional.empty();
        }
        return Optional.of(check);
    }

    /**
     * Validates a health check and returns an error message, or null if there is no error. The path and host are copied
     * into HTTP requests, so without validation a cluster member could inject headers.
     */
    private static @Nullable String fault(HealthCheckSpec check) {
        if (!check.path().map(path -> CHECKED_PATH.matcher(path).matches()).orElse(true)) {
            return "the path does not begin with a slash, or contains a character that a URL cannot contain";
        }
        if (!check.host()
                .map(host -> isHost(AuthorityText.host(host))
                        && AuthorityText.port(host, "80").matches("[0-9]{1,5}")
                        && host.indexOf('*') < 0)
                .orElse(true)) {
            return "the host is not valid";
        }
        boolean positive = isPositive(check.interval()) && isPositive(check.timeout());
        return positive && check.up() > 0 && check.down() > 0
                ? null
                : "interval, timeout, up and down must be positive";
    }

    private static boolean isPositive(Duration duration) {
        return !duration.isNegative() && !duration.isZero();
    }

    /** Returns the valid listeners, sorted by name. */
    public static List<ListenerSpec> listeners(
            List<ListenerSpec> wanted, Set<String> upstreams, List<SpecProblem> problems) {
        Map<String, ListenerSpec> kept = new TreeMap<>();
        Set<InetSocketAddress> tcpAddresses = new HashSet<>();
        Set<InetSocketAddress> udpAddresses = new HashSet<>();
        for (ListenerSpec listener : wanted) {
            Set<InetSocketAddress> addresses = listener instanceof UdpListenerSpec ? udpAddresses : tcpAddresses;
            Optional<InetSocketAddress> unresolved = listener.addresses().stream()
                    .filter(InetSocketAddress::isUnresolved)
                    .findFirst();
            String fault = null;
            if (listener.name().isEmpty() || kept.containsKey(listener.name())) {
                fault = "must have a unique listener name";
            } else if (listener.addresses().stream()
                            .map(InetSocketAddress::getPort)
                            .distinct()
                            .count()
                    != 1) {
                fault = "must have at least one address, and the same port on all of them";
            } else if (unresolved.isPresent()) {
                fault = "address " + unresolved.get() + " is not resolved";
            } else if (listener instanceof TcpListenerSpec tcp && !upstreams.contains(tcp.upstream())) {
                fault = "refers to the unknown upstream " + tcp.upstream();
            } else if (listener instanceof UdpListenerSpec udp && !upstreams.contains(udp.upstream())) {
                fault = "refers to the unknown upstream " + udp.upstream();
            } else if (listener.port() != 0 && !Collections.disjoint(addresses, listener.addresses())) {
                fault = "has the address of another listener";
            }
            if (fault == null) {
                kept.put(listener.name(), listener);
                addresses.addAll(listener.addresses());
            } else {
                problems.add(new SpecProblem(Kind.LISTENER, listener.name(), fault));
            }
        }
        return List.copyOf(kept.values());
    }

    /**
     * Returns the valid routes of one host.
     *
     * @param routes the host's routes on all listeners, in their original order
     * @param httpListeners the names of the valid HTTP listeners
     * @param upstreams maps an upstream name to its protocol, or to null if the upstream is missing or invalid
     */
    public static List<RouteSpec> routes(
            List<RouteSpec> routes,
            Set<String> httpListeners,
            Function<String, @Nullable EndpointProtocol> upstreams,
            List<SpecProblem> problems) {
        List<RouteSpec> kept = new ArrayList<>();
        Map<String, Set<String>> seen = new HashMap<>();
        for (RouteSpec route : routes) {
            String fault = httpListeners.contains(route.listener())
                    ? fault(route, upstreams)
                    : "there is no HTTP listener with that name";
            if (fault == null && upstreams.apply(route.upstream()) == EndpointProtocol.RAW) {
                fault = "the upstream does not speak HTTP";
            }
            if (fault != null) {
                String paths = route.pathPrefixes().size() == 1
                        ? route.pathPrefixes().get(0)
                        : " (" + route.pathPrefixes().size() + " paths)";
                problems.add(new SpecProblem(Kind.ROUTE, name(route, paths), fault));
                continue;
            }
            List<String> paths = new ArrayList<>(route.pathPrefixes().size());
            for (String path : route.pathPrefixes()) {
                String pathFault = pathFault(path);
                if (pathFault == null
                        && !seen.computeIfAbsent(route.listener(), listener -> new HashSet<>())
                                .add(bare(path))) {
                    pathFault = "a route for this host and path already exists";
                }
                if (pathFault == null) {
                    paths.add(path);
                } else {
                    problems.add(new SpecProblem(Kind.ROUTE, name(route, path), pathFault));
                }
            }
            if (paths.size() == route.pathPrefixes().size()) {
                kept.add(route);
            } else if (!paths.isEmpty()) {
                kept.add(new RouteSpec(route.listener(), route.host(), paths, route.upstream(), route.plain()));
            }
        }
        return kept;
    }

    private static String name(RouteSpec route, String paths) {
        return route.host() + paths + " at " + route.listener() + " to " + route.upstream();
    }

    /**
     * Returns the valid TLS passthroughs of one host. Each passthrough is represented as a route with the path {@code
     * /}.
     *
     * @param tlsListeners the names of the valid HTTP listeners that use TLS
     * @param upstreams looks up an upstream's protocol by name, and returns null if there is no such upstream
     */
    public static List<RouteSpec> passthroughs(
            List<RouteSpec> passthroughs,
            Set<String> tlsListeners,
            Function<String, @Nullable EndpointProtocol> upstreams,
            List<SpecProblem> problems) {
        List<RouteSpec> kept = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        for (RouteSpec passthrough : passthroughs) {
            String fault = tlsListeners.contains(passthrough.listener())
                    ? fault(passthrough, upstreams)
                    : "there is no TLS listener with that name";
            if (fault == null && !seen.add(passthrough.listener())) {
                fault = "the same host already has a passthrough";
            }
            if (fault == null) {
                kept.add(passthrough);
            } else {
                String name = passthrough.host() + " at " + passthrough.listener() + " to " + passthrough.upstream();
                problems.add(new SpecProblem(Kind.PASSTHROUGH, name, fault));
            }
        }
        return kept;
    }

    /**
     * Returns whether the text is valid as a route's host: a lower-case name, a wildcard such as {@code *.example.com}
     * or {@code *}, or an IP address (IPv6 in brackets).
     */
    public static boolean isHost(String host) {
        if (host.length() > MAX_HOST_LENGTH) {
            return false;
        }
        if (host.startsWith("[")) {
            return IPV6_HOST.matcher(host).matches();
        }
        return host.equals("*") || isName(host, host.startsWith("*.") ? 2 : 0);
    }

    /**
     * Returns whether the text, starting at index {@code from}, consists of dot-separated labels. A label must not be
     * empty, and must not start or end with a hyphen.
     *
     * <p>This check is hand-written for speed. An announcement can have tens of thousands of names, and a regular
     * expression accounted for a fifth of its processing time.
     */
    private static boolean isName(String text, int from) {
        char before = '.';
        for (int i = from; i < text.length(); i++) {
            char next = text.charAt(i);
            boolean fits = switch (next) {
                case '.' -> before != '.' && before != '-';
                case '-' -> before != '.';
                default -> (next >= 'a' && next <= 'z') || (next >= '0' && next <= '9') || next == '_';
            };
            if (!fits) {
                return false;
            }
            before = next;
        }
        return before != '.' && before != '-';
    }

    private static String bare(String prefix) {
        return prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
    }

    private static @Nullable String fault(RouteSpec route, Function<String, @Nullable EndpointProtocol> upstreams) {
        if (upstreams.apply(route.upstream()) == null) {
            return "there is no upstream with that name";
        }
        if (!isHost(route.host())) {
            return "the host must have the form 'example.com', '*.example.com' or '*'";
        }
        return route.pathPrefixes().isEmpty() ? "it has no path" : null;
    }

    private static @Nullable String pathFault(String path) {
        String fault = PathPrefix.fault(path);
        return fault == null ? null : "the path " + fault;
    }

    /** Returns the limits if they are in range, else the defaults. */
    public static LimitSpec limits(LimitSpec wanted, List<SpecProblem> problems) {
        LimitSpec defaults = LimitSpec.defaults();
        boolean fine = wanted.headerBytes() >= 1024
                && wanted.headerBytes() <= 256 * 1024
                && wanted.headerCount() >= 1
                && wanted.headerCount() <= 1000
                && wanted.connections() >= 1
                && wanted.connectionsPerClient() >= 1
                && wanted.minBytesPerSecond() >= 0
                && wanted.minBytesPerSecond() <= MAX_MIN_RATE
                && wanted.rateGrace().toSeconds() >= 1
                && wanted.rateGrace().compareTo(Duration.ofHours(1)) <= 0;
        if (!fine) {
            problems.add(new SpecProblem(Kind.LIMITS, "", wanted + " are out of range; the defaults are used"));
        }
        return fine ? wanted : defaults;
    }

    /** Returns the timeouts if they are in range, else the defaults. */
    public static TimeoutSpec timeouts(TimeoutSpec wanted, List<SpecProblem> problems) {
        boolean fine = List.of(
                        wanted.clientHeader(),
                        wanted.clientIdle(),
                        wanted.connect(),
                        wanted.firstByte(),
                        wanted.expectContinue(),
                        wanted.tunnelIdle(),
                        wanted.drain())
                .stream()
                .allMatch(timeout -> !timeout.isNegative() && !timeout.isZero() && timeout.toDays() < 365);
        if (!fine) {
            problems.add(new SpecProblem(Kind.TIMEOUTS, "", wanted + " must all be positive; the defaults are used"));
        }
        return fine ? wanted : TimeoutSpec.defaults();
    }
}
