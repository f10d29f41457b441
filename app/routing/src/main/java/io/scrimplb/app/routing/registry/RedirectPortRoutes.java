package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.app.routing.registry.ProblemFinder.Finding;
import io.scrimplb.membership.Claims;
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
 * The routes of the port that redirects to https. It serves applications with {@code plain-http}, and those that ask for this port if it is
 * in {@code plain-ports}. It also gets all other routes of the https port, so that a request is served in clear text only if no other
 * application would get it by https. Those routes serve the requests that a trusted proxy got by https. Used for one spec.
 */
final class RedirectPortRoutes {

    private static final List<String> ROOT = List.of("/");

    private final RegistryPolicy policy;
    private final ListenerTlsPolicy tls;
    private final RouteAssignment assignment;
    private final Map<String, RegisteredApplication> applications;
    private final List<Finding> findings;

    /** The routes so far, and the paths that they have on each host. */
    private final List<RouteSpec> routes = new ArrayList<>();

    private final Map<String, Set<String>> taken = new HashMap<>();

    /** @param findings gets the applications whose {@code plain-http} does not hold */
    RedirectPortRoutes(
            RegistryPolicy policy,
            RouteAssignment assignment,
            Map<String, RegisteredApplication> applications,
            List<Finding> findings) {
        this.policy = policy;
        this.tls = policy.claims().tls();
        this.assignment = assignment;
        this.applications = applications;
        this.findings = findings;
    }

    /** Empty if no port redirects, or if it redirects every request. */
    List<RouteSpec> derive() {
        int port = tls.redirectPort().orElse(-1);
        Set<String> wanted = wanted(tls.redirects(port));
        List<RouteSpec> own = at(port);
        if (!tls.redirects(port)
                || (wanted.isEmpty()
                        && own.isEmpty()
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

    /** Adds the paths of a route that no earlier one has. */
    private void add(int port, RouteSpec route, boolean plain) {
        Set<String> ofHost = taken.computeIfAbsent(route.host(), host -> new HashSet<>());
        List<String> free =
                ofHost.isEmpty() ? route.pathPrefixes() : ClaimTable.without(route.pathPrefixes(), List.copyOf(ofHost));
        if (!free.isEmpty()) {
            ofHost.addAll(free);
            routes.add(new RouteSpec(Integer.toString(port), route.host(), free, route.upstream(), plain));
        }
    }

    /** The applications at the https port that have {@code plain-http}. Reports those for which it has no effect. */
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
        // A default is not meant for those that cannot have it.
        if (!asks(Optional.of(policy.claims().defaults().settings().filters()))) {

            elsewhere.forEach(name -> report(
                    redirects
                            ? RegistryProblem.PLAIN_HTTP_ON_OTHER_PORT.about(name, tls.httpsPort())
                            : RegistryProblem.PLAIN_HTTP_WITHOUT_REDIRECT.about(name)));
        }
        return wanted;
    }

    private static boolean asks(Optional<List<FilterSpec>> filters) {
        return filters.isPresent() && filters.get().contains(PlainHttp.WANTED);
    }

    /** The hosts on which each of these applications is served in clear text. */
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
                report(RegistryProblem.PLAIN_HTTP_NOT_IN_TOKEN.about(name, port));
            } else if (!policy.claims().allowsPort(port)) {
                hosts.clear();
                report(RegistryProblem.PLAIN_HTTP_NOT_ALLOWED.about(name, port));
            } else if (AuthBinding.usesOperatorsLogin(
                    policy, name, application(name).lastFilters().orElse(List.of()), hosts)) {
                hosts.clear();
                report(RegistryProblem.PLAIN_HTTP_EXPOSES_LOGIN.about(name));
            } else if (!shared.isEmpty()) {
                shared.forEach(hosts::remove);
                report(RegistryProblem.PLAIN_HTTP_ON_SHARED_HOST.about(name, OfferValidator.listed(shared)));
            }
        }
        return exempt;
    }

    /** What the operator sets for a tenant's application needs no permission. */
    private boolean isWishOfTenant(String name) {
        return rights(name).anyMatch(rights -> !rights.unlimited())
                && !asks(
                        policy.claims().defaults().of(name, null, refusal -> {}).map(ApplicationSettings::filters));
    }

    /** Of those whose settings hold for an application, or did until they left. */
    private Stream<Claims> rights(String name) {
        RegisteredApplication application = application(name);
        return application
                .decisiveOffer()
                .map(offer -> Stream.of(offer.rights()))
                .orElseGet(() -> application.limitedRemembered().stream().map(RouteClaim.Request::rights));
    }

    /** The owners of the applications on each host. A wildcard also has those of the hosts whose other paths come to it. */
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

    /** The hosts whose TLS connections the https port does not decrypt. */
    private List<String> passedOn() {
        String listener = Integer.toString(tls.httpsPort());
        return assignment.passthroughs().stream()
                .filter(one -> one.listener().equals(listener))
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

    private void report(Problem problem) {
        findings.add(Finding.ofSettings(problem, application(problem.subject().name())));
    }
}
