package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds the applications whose redirect leads back to them, directly or through other redirects. It follows them as a
 * browser would, and stops wherever the outcome is uncertain. A loop is only reported: the application is still served,
 * because its other domains may work.
 */
final class RedirectLoops {
    /** Browsers give up after 20 redirects. */
    private static final int MAX_HOPS = 20;

    /** A location with a placeholder that depends on the client does not match. */
    private static final Pattern LOCATION = Pattern.compile(
            "(?:(https?)://([^/:?#{]+)(?::(\\d{1,5}))?)?(/(?!/)[^?#{]*)?(?:[?#].*)?", Pattern.CASE_INSENSITIVE);

    private record Url(boolean https, String host, OptionalInt port, String path) {}

    private final RouteAssignment routes;
    private final Listeners listeners;

    /** The location to which each application redirects all its requests, by name. */
    private final Map<String, String> locations = new HashMap<>();

    private Set<String> ownHosts = Set.of();

    RedirectLoops(RouteAssignment routes, Listeners listeners) {
        this.routes = routes;
        this.listeners = listeners;
    }

    void report(Collection<MergedApplication> applications, Findings findings) {
        applications.forEach(application ->
                locationOf(application.first()).ifPresent(location -> locations.put(application.name(), location)));
        if (locations.isEmpty()) {
            return;
        }
        ownHosts = routes.served().keySet().stream().map(Route::host).collect(Collectors.toSet());
        for (MergedApplication application : applications) {
            if (locations.containsKey(application.name())) {
                routes.routesOf(application.name()).stream()
                        .filter(route -> route.kind() == Route.Kind.HTTP && loops(application.name(), route))
                        .findFirst()
                        .ifPresent(route -> findings.add(
                                application,
                                RegistryProblem.REDIRECT_LOOP.of(
                                        arg("url", route.url(listeners.isEncrypted(route.port()))))));
            }
        }
    }

    /** Returns empty if a response with a condition comes first, which may exempt the target. */
    private static Optional<String> locationOf(Candidate application) {
        for (FilterSpec filter : application.settings().filters()) {
            if (filter.unconditional() instanceof RespondSpec) {
                return filter instanceof RespondSpec always
                                && !always.location().isEmpty()
                        ? Optional.of(always.location())
                        : Optional.empty();
            }
        }
        return Optional.empty();
    }

    private boolean loops(String start, Route route) {
        Url url = new Url(
                listeners.isEncrypted(route.port()),
                route.host().replace("*", "any"),
                OptionalInt.of(route.port()),
                route.path());
        String application = start;
        int returns = 0;
        for (int hop = 0; hop < MAX_HOPS; hop++) {
            String location = locations.get(application);
            Url next = location == null ? null : follow(url, location).orElse(null);
            if (next == null) {
                return false;
            }
            url = next;
            application = listeners
                    .applicationAt(url.https(), url.host(), url.port(), url.path())
                    .orElse("");
            returns += application.equals(start) ? 1 : 0;
        }
        return returns > 1;
    }

    /** Returns empty for a host that only a wildcard covers, because its DNS record may lead to another server. */
    private Optional<Url> follow(Url from, String location) {
        Matcher parts = LOCATION.matcher(location.replace("{host}", from.host())
                .replace("{path}", from.path())
                .replace("{query}", ""));
        if (!parts.matches()) {
            return Optional.empty();
        }
        String path = parts.group(4) == null ? "/" : parts.group(4);
        if (parts.group(1) == null) {
            return Optional.of(new Url(from.https(), from.host(), from.port(), path));
        }
        String host = parts.group(2).toLowerCase(Locale.ROOT);
        OptionalInt port =
                parts.group(3) == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(parts.group(3)));
        return host.equals(from.host()) || ownHosts.contains(host)
                ? Optional.of(new Url(parts.group(1).equalsIgnoreCase("https"), host, port, path))
                : Optional.empty();
    }
}
