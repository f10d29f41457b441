package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Derives an application's URLs and access restrictions from the configuration, for display in the overview. Immutable.
 */
final class ApplicationAccess {
    /** The order in which the kinds of protection are listed. Any others come first. */
    private static final List<String> ORDER =
            List.of("password", "login", "client-certificate", "allow", "deny", "rate-limit");

    private static final int MAX_MACHINES = 100;

    /**
     * @param ports listed only if there are no URLs
     * @param addresses those of a shared definition as they were written, with their host names
     */
    record Description(
            int urlCount,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> urls,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> ports,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> machines,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> addresses,
            Optional<ApplicationCertificates.Coverage> certificate,
            @JsonUnwrapped Restrictions restrictions,
            Optional<String> redirect,
            Optional<Closed> maintenance) {}

    /** @param partly the kinds of protection that do not apply to all requests */
    record Restrictions(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> protection,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> partly) {}

    record Closed(String message, Optional<Instant> until) {}

    private final List<ListenerStatus> listeners;
    private final ApplicationCertificates certificates;
    private final Map<String, List<FilterSpec>> filters = new HashMap<>();
    private final SharedConfig shared;

    /** @param names the names of the applications that will be described */
    ApplicationAccess(
            List<ListenerStatus> listeners,
            ApplicationCertificates certificates,
            ProxySpec spec,
            SharedConfig shared,
            Set<String> names) {
        this.listeners = listeners;
        this.certificates = certificates;
        this.shared = shared;
        for (UpstreamSpec upstream : spec.upstreams()) {
            if (names.contains(upstream.name())) {
                filters.put(upstream.name(), upstream.filters());
            }
        }
    }

    Description describe(ApplicationStatus application, int maxUrls) {
        List<Route> routes = application.routes();
        List<String> urls =
                routes.stream().flatMap(route -> url(route).stream()).distinct().toList();
        List<String> ports = routes.stream()
                .map(route -> ListenPort.of(route) + (application.isUdp() ? "" : "/tcp"))
                .distinct()
                .toList();
        List<String> machines = application.endpoints().stream()
                .map(EndpointStatus::machine)
                .filter(name -> !name.isEmpty())
                .distinct()
                .limit(MAX_MACHINES)
                .toList();
        List<FilterSpec> inForce = filters.getOrDefault(application.name(), List.of());
        Restrictions restrictions = protection(
                // No request gets past an unconditional response.
                inForce.stream()
                        .takeWhile(filter -> !(filter instanceof RespondSpec))
                        .toList(),
                routes.stream().map(Route::host).distinct().toList());
        Optional<String> redirect = inForce.stream()
                .map(filter -> filter instanceof RespondSpec respond ? respond.location() : "")
                .filter(location -> !location.isEmpty())
                .findFirst();
        return new Description(
                urls.size(),
                urls.stream().limit(maxUrls).toList(),
                urls.isEmpty() ? ports : List.of(),
                machines,
                addresses(application.name()),
                certificates.of(application),
                restrictions,
                redirect,
                shared.application(application.name())
                        .maintenance(Instant.now())
                        .map(closed -> new Closed(closed.message(), closed.until())));
    }

    private List<String> addresses(String name) {
        return shared.staticBackends().stream()
                .filter(endpoint -> endpoint.name().equals(name) && endpoint.host() != null)
                .map(Application::endpointName)
                .limit(MAX_MACHINES)
                .toList();
    }

    /** Returns the URL for a route, or empty for a wildcard or raw TCP route. */
    private Optional<String> url(Route route) {
        if (route.host().isEmpty() || route.host().startsWith("*")) {
            return Optional.empty();
        }
        String name = ListenPort.of(route).toString();
        boolean secure = route.kind() == Route.Kind.PASSTHROUGH
                || listeners.stream()
                        .anyMatch(listener -> listener.name().equals(name)
                                && listener.protocol().equals("https"));
        // The link is meant for a browser, so format every route as an HTTP route. A TLS passthrough route thus becomes
        // an https:// URL.
        String path = route.path().equals("/") ? "" : route.path();
        return Optional.of(new Route(Route.Kind.HTTP, route.port(), route.host(), path).url(secure));
    }

    private static Restrictions protection(List<FilterSpec> filters, List<String> hosts) {
        Set<String> some = new TreeSet<>();
        Map<String, Set<String>> wholeHosts = new HashMap<>();
        for (FilterSpec filter : filters) {
            String kind = kind(filter.unconditional());
            List<String> covered = kind.isEmpty() ? List.of() : AuthSpec.hostsOf(filter, hosts);
            if (!covered.isEmpty()) {
                some.add(kind);
                if (appliesToWholeHosts(filter)) {
                    wholeHosts.computeIfAbsent(kind, first -> new HashSet<>()).addAll(covered);
                }
            }
        }
        List<String> kinds =
                some.stream().sorted(Comparator.comparingInt(ORDER::indexOf)).toList();
        return new Restrictions(
                kinds,
                kinds.stream()
                        .filter(kind -> !wholeHosts.getOrDefault(kind, Set.of()).containsAll(hosts))
                        .toList());
    }

    private static boolean appliesToWholeHosts(FilterSpec filter) {
        return !(filter instanceof ConditionalSpec conditional)
                || Stream.concat(Stream.of(conditional.when()), conditional.unless().stream())
                        .allMatch(condition ->
                                !condition.needsHttp() && condition.clients().isEmpty());
    }

    /** Returns the kind of protection that a filter provides, or an empty string if it does not restrict access. */
    private static String kind(FilterSpec filter) {
        if (filter instanceof AuthSpec auth) {
            return auth.login().isEmpty() ? "password" : "login";
        }
        if (filter instanceof RateLimitSpec) {
            return "rate-limit";
        }
        return filter instanceof AccessSpec access ? access.name() : "";
    }
}
