package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.TemporaryRedirect;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Builds the routes for the port that redirects HTTP to HTTPS. Each instance is used once.
 *
 * <p>An application can opt out of the redirect with {@code plain-http}. Suppose that {@code /} opts out but {@code
 * /admin} does not. Then {@code /admin} needs its own route here, or its requests go to the wrong application.
 */
final class RedirectPortRoutes {

    private static final List<String> ROOT = List.of("/");

    private final RegistryPolicy policy;
    private final ListenerTlsPolicy tls;
    private final RouteAssignment assignment;
    private final Map<String, RegisteredApplication> applications;
    private final ProblemFinder problems;

    /** The routes created so far. Their paths are also recorded in {@code taken}, by host. */
    private final List<RouteSpec> routes = new ArrayList<>();

    private final Map<String, Set<String>> taken = new HashMap<>();

    /** @param problems receives a problem for each {@code plain-http} setting that cannot be honoured */
    RedirectPortRoutes(
            RegistryPolicy policy,
            RouteAssignment assignment,
            Map<String, RegisteredApplication> applications,
            ProblemFinder problems) {
        this.policy = policy;
        this.tls = policy.claims().tls();
        this.assignment = assignment;
        this.applications = applications;
        this.problems = problems;
    }

    /**
     * Returns the routes for the port that redirects HTTP to HTTPS. The list is empty if there is no such port, or if
     * every request gets a permanent redirect.
     */
    List<RouteSpec> derive() {
        int port = tls.redirectPort().orElse(-1);
        Set<String> wanted = wanted(tls.redirects(port));
        List<RouteSpec> own = at(port);
        if (!tls.redirects(port)
                || (wanted.isEmpty()
                        && own.isEmpty()
                        && !hasTemporaryRedirects()
                        && policy.forwarding().trustedProxies().isEmpty())) {
            return List.of();
        }
        Map<String, Set<String>> exempt = exemptHosts(wanted, port);
        own.stream().filter(route -> !isBlock(route)).forEach(route -> add(port, route, true));
        for (RouteSpec route : at(tls.httpsPort())) {
            add(port, route, exempt.getOrDefault(route.upstream(), Set.of()).contains(route.host()));
        }
        own.stream().filter(RedirectPortRoutes::isBlock).forEach(route -> add(port, route, false));
        passedOn().forEach(host -> add(port, new RouteSpec("", host, ROOT, RouteSpec.NOBODY), false));
        return routes;
    }

    private boolean hasTemporaryRedirects() {
        for (RegisteredApplication application : applications.values()) {
            for (FilterSpec filter : application.lastFilters().orElse(List.of())) {
                if (filter instanceof TemporaryRedirect) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Adds a route, omitting paths that earlier routes already occupy. */
    private void add(int port, RouteSpec route, boolean plain) {
        Set<String> ofHost = taken.computeIfAbsent(route.host(), host -> new HashSet<>());
        List<String> free =
                ofHost.isEmpty() ? route.pathPrefixes() : ClaimTable.without(route.pathPrefixes(), List.copyOf(ofHost));
        if (!free.isEmpty()) {
            ofHost.addAll(free);
            routes.add(new RouteSpec(Integer.toString(port), route.host(), free, route.upstream(), plain));
        }
    }

    /**
     * Returns the applications on the HTTPS port that set {@code plain-http}, and reports applications for which the
     * setting has no effect.
     */
    private Set<String> wanted(boolean redirects) {
        Set<String> wanted = new TreeSet<>();
        Set<String> elsewhere = new TreeSet<>();
        assignment.routesByPort().forEach((port, ofPort) -> {
            for (RouteSpec route : tls.on() && tls.terminates(port) ? ofPort : List.<RouteSpec>of()) {
                RegisteredApplication application = applications.get(route.upstream());
                if (application != null && asks(application.lastFilters())) {
                    (redirects && port == tls.httpsPort() ? wanted : elsewhere).add(route.upstream());
                }
            }
        });
        elsewhere.removeAll(wanted);
        // Warn if an application's plain-http setting has no effect, unless the setting comes from the global defaults.
        if (!asks(Optional.of(policy.claims().defaults().settings().filters()))) {

            elsewhere.forEach(name -> problems.addForSettings(
                    redirects
                            ? RegistryProblem.PLAIN_HTTP_ON_OTHER_PORT.about(name, tls.httpsPort())
                            : RegistryProblem.PLAIN_HTTP_WITHOUT_REDIRECT.about(name)));
        }
        return wanted;
    }

    private static boolean asks(Optional<List<FilterSpec>> filters) {
        return filters.isPresent() && filters.get().contains(PlainHttp.WANTED);
    }

    /**
     * Returns the hosts that are exempt from the HTTPS redirect, keyed by application. Only the applications in {@code
     * wanted} are included.
     */
    private Map<String, Set<String>> exemptHosts(Set<String> wanted, int port) {
        Map<String, Set<String>> exempt = new TreeMap<>();
        for (RouteSpec route : at(tls.httpsPort())) {
            if (wanted.contains(route.upstream())) {
                exempt.computeIfAbsent(route.upstream(), name -> new TreeSet<>())
                        .add(route.host());
            }
        }
        List<String> ofTenants = wanted.stream().filter(this::isWishOfTenant).toList();
        Map<String, Set<String>> owners = ofTenants.isEmpty() ? Map.of() : owners();
        for (String name : ofTenants) {
            Set<String> hosts = Objects.requireNonNull(exempt.get(name));
            List<String> shared = hosts.stream()
                    .filter(host -> owners.getOrDefault(host, Set.of()).size() > 1)
                    .toList();
            if (!rights(name).allMatch(rights -> rights.allowsPort(port))) {
                hosts.clear();
                problems.addForSettings(RegistryProblem.PLAIN_HTTP_NOT_IN_TOKEN.about(name, port));
            } else if (!policy.claims().allowsPort(port)) {
                hosts.clear();
                problems.addForSettings(RegistryProblem.PLAIN_HTTP_NOT_ALLOWED.about(name, port));
            } else if (AuthSpec.protects(application(name).lastFilters().orElse(List.of()), hosts)) {
                hosts.clear();
                problems.addForSettings(RegistryProblem.PLAIN_HTTP_EXPOSES_LOGIN.about(name));
            } else if (!shared.isEmpty()) {
                shared.forEach(hosts::remove);
                problems.addForSettings(
                        RegistryProblem.PLAIN_HTTP_ON_SHARED_HOST.about(name, OfferValidator.listed(shared)));
            }
        }
        return exempt;
    }

    /**
     * Returns whether the application's {@code plain-http} setting comes from a tenant rather than from the operator.
     * If so, the caller must check that the tenant is allowed to use it.
     */
    private boolean isWishOfTenant(String name) {
        return rights(name).anyMatch(rights -> !rights.unlimited())
                && !asks(policy.claims().operatorSettings(name).map(ApplicationSettings::filters));
    }

    /**
     * Returns the permissions of whoever configured the application. If the application has stopped, these are the
     * permissions of the tenants that last ran it.
     */
    private Stream<Claims> rights(String name) {
        RegisteredApplication application = application(name);
        return application
                .decisiveOffer()
                .map(offer -> Stream.of(offer.rights()))
                .orElseGet(() -> application.limitedRemembered().stream().map(RouteClaim.Request::rights));
    }

    /**
     * Maps each host to the owners of the applications whose requests can end up there. This is used to stop a tenant
     * from enabling plain HTTP on a host shared with someone else.
     */
    private Map<String, Set<String>> owners() {
        Set<String> complete = new HashSet<>(passedOn());
        at(tls.httpsPort()).stream()
                .filter(route -> route.pathPrefixes().contains("/"))
                .forEach(route -> complete.add(route.host()));
        Map<String, Set<String>> hostsByApplication = new HashMap<>();
        assignment.routesByPort().values().stream()
                .flatMap(List::stream)
                .filter(route -> applications.containsKey(route.upstream()))
                .forEach(route -> setOf(hostsByApplication, route.upstream()).add(route.host()));
        assignment.passthroughs().stream()
                .filter(one -> applications.containsKey(one.upstream()))
                .forEach(one -> setOf(hostsByApplication, one.upstream()).add(one.host()));
        Map<String, Set<String>> owners = new HashMap<>();
        hostsByApplication.forEach((name, hosts) -> {
            String owner = application(name).tenant();
            hosts.stream()
                    .flatMap(
                            host -> complete.contains(host) ? Stream.of(host) : RouteAssignment.covering(host).stream())
                    .forEach(host -> setOf(owners, host).add(owner));
        });
        return owners;
    }

    private static Set<String> setOf(Map<String, Set<String>> sets, String key) {
        return sets.computeIfAbsent(key, absent -> new HashSet<>());
    }

    /** Returns the hosts that use TLS passthrough on the HTTPS port. */
    private List<String> passedOn() {
        return assignment.passthroughsByPort().getOrDefault(tls.httpsPort(), List.of()).stream()
                .map(PassthroughSpec::host)
                .toList();
    }

    private List<RouteSpec> at(int port) {
        return assignment.routesByPort().getOrDefault(port, List.of());
    }

    private static boolean isBlock(RouteSpec route) {
        return route.upstream().equals(RouteSpec.NOBODY);
    }

    private RegisteredApplication application(String name) {
        return Objects.requireNonNull(applications.get(name));
    }
}
