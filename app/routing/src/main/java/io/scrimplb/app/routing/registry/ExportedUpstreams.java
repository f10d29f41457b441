package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Determines what this load balancer announces to its parent load balancers. The routes are taken from the proxy's
 * spec, so only routes that are actually served are announced.
 */
record ExportedUpstreams(AssignedRoutes routes, ApplicationDefaults defaults, OperatorDecisions decisions) {

    /**
     * Returns the upstreams to announce to parent load balancers. Upstreams without endpoints or routes are skipped.
     */
    static List<ExportedUpstream> of(
            ProxySpec spec,
            AssignedRoutes routes,
            Map<String, RegisteredApplication> applications,
            ApplicationDefaults defaults,
            OperatorDecisions decisions) {
        ExportedUpstreams finder = new ExportedUpstreams(routes, defaults, decisions);
        return spec.upstreams().stream()
                .flatMap(upstream -> Stream.ofNullable(applications.get(upstream.name()))
                        .flatMap(known -> finder.served(upstream, known).stream()))
                .toList();
    }

    /** Returns an application's paths by port and host. A TCP or UDP port has no hosts. */
    private Map<ListenPort, Map<String, Set<String>>> pathsOf(String application) {
        Map<ListenPort, Map<String, Set<String>>> byPort = new HashMap<>();
        for (Route route : routes.of(application)) {
            Map<String, Set<String>> byHost = byPort.computeIfAbsent(ListenPort.of(route), port -> new TreeMap<>());
            if (!route.kind().takesWholePort()) {
                String path = route.kind() == Route.Kind.HTTP ? route.path() : "/";
                byHost.computeIfAbsent(route.host(), host -> new TreeSet<>()).add(path);
            }
        }
        return byPort;
    }

    private Optional<ExportedUpstream> served(UpstreamSpec upstream, RegisteredApplication application) {
        Map<ListenPort, Map<String, Set<String>>> byListener = pathsOf(upstream.name());
        List<Offer> serving = application.servingOffers();
        serving.removeIf(offer -> !offer.answers());
        List<Offer> trusted = application.mostTrusted();
        Predicate<Offer> routed = offer -> !offer.routes().isEmpty()
                && byListener.containsKey(offer.routes().listenPort());
        if (serving.isEmpty() || trusted.isEmpty()) {
            return Optional.empty();
        }
        return Stream.concat(application.decisiveOffer().stream(), serving.stream())
                .filter(routed)
                .findFirst()
                .map(first -> {
                    int port = first.routes().port();
                    return new ExportedUpstream(
                            upstream,
                            first.protocol(),
                            port,
                            first.terms().listenPort(),
                            byListener.getOrDefault(first.routes().listenPort(), Map.of()),
                            serving.stream()
                                    .filter(routed)
                                    .anyMatch(offer -> offer.routes().port() != port),
                            serving.stream().anyMatch(offer -> !offer.rights().unlimited()),
                            versions(application, serving, trusted));
                });
    }

    private List<ExportedUpstream.Version> versions(
            RegisteredApplication application, List<Offer> serving, List<Offer> trusted) {
        Map<ApplicationVersion, List<Offer>> byVersion = new LinkedHashMap<>();
        application.plan().versions().forEach(entry -> byVersion.put(entry.version(), new ArrayList<>()));
        serving.forEach(offer -> byVersion
                .computeIfAbsent(offer.terms().version(), version -> new ArrayList<>())
                .add(offer));
        application.plan().versions().stream()
                .filter(entry -> entry.role() == RolloutPlan.Role.ROLLED_BACK)
                .forEach(entry -> byVersion.remove(entry.version()));
        return byVersion.values().stream()
                .filter(offers -> !offers.isEmpty())
                .map(offers -> version(application.name(), offers, trusted))
                .toList();
    }

    /**
     * Describes one application version to the parent load balancers.
     *
     * @param offers the endpoints that run this version
     * @param trusted the endpoints that may supply the settings. We prefer an endpoint with this version, and fall back
     *     to the highest version
     */
    private ExportedUpstream.Version version(String name, List<Offer> offers, List<Offer> trusted) {
        ApplicationVersion version = offers.get(0).terms().version();
        Offer deciding = trusted.stream()
                .filter(offer -> offer.terms().version().equals(version))
                .findFirst()
                .orElseGet(() -> Collections.max(
                        trusted, Comparator.comparing(offer -> offer.terms().version())));
        List<VersionRange> ranges = new ArrayList<>(offers.get(0).terms().compatibleWith());
        List<ExportedUpstream.Endpoint> endpoints = new ArrayList<>();
        for (Offer offer : offers) {
            ranges.retainAll(offer.terms().compatibleWith());
            offer.endpoints()
                    .forEach(at -> endpoints.add(new ExportedUpstream.Endpoint(
                            offer.source(),
                            at,
                            decisions.weight(name, offer, at),
                            offer.terms().branch())));
        }
        return new ExportedUpstream.Version(
                version.text(),
                ranges.stream().map(VersionRange::toString).toList(),
                defaults.forParents(name, deciding.terms().written()).orElse(null),
                endpoints);
    }
}
