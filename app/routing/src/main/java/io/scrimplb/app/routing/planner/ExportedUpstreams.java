package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Determines what this load balancer announces to its parents. Only the routes that it serves are announced. */
final class ExportedUpstreams {
    private final RegistryPolicy policy;
    private final RouteAssignment routes;
    private final Guards guards;
    private final Upstreams upstreams;

    ExportedUpstreams(RegistryPolicy policy, RouteAssignment routes, Guards guards, Upstreams upstreams) {
        this.policy = policy;
        this.routes = routes;
        this.guards = guards;
        this.upstreams = upstreams;
    }

    ExportedUpstream of(MergedApplication application, UpstreamSpec upstream) {
        Candidate first = application.first();
        Map<String, Set<String>> paths = new TreeMap<>();
        for (Route route : routes.routesOf(first.name())) {
            if (!route.kind().takesWholePort()) {
                paths.computeIfAbsent(route.host(), host -> new TreeSet<>()).add(pathOf(route));
            }
        }
        // To a parent, the definition and our override are one definition.
        long time = Math.max(first.definition().timeMillis(), policy.shared().overrideMillis(first.name()));
        return new ExportedUpstream(
                upstream,
                first.application().protocol(),
                first.routes().get(0).port(),
                first.application().listenPort(),
                paths,
                application.isLimited(),
                new Origin(Origin.Kind.CONFIGURATION, "tree", time).withEndings(guards.endingsFor(first, time)),
                accessHash(first),
                new Branch.Access(first.restrictions(policy), application.isPublic()),
                ExportedUpstream.hasOnlyOwnLastCopies(upstream)
                        ? List.of(version(List.of(first)))
                        : versions(application));
    }

    private static String pathOf(Route route) {
        return route.kind() == Route.Kind.HTTP ? route.path() : "/";
    }

    private static String accessHash(Candidate first) {
        String joined = String.join("", new TreeSet<>(first.accessHashes()));
        return first.accessHashes().size() < 2 ? joined : Sha256.hex(joined).substring(0, 32);
    }

    private List<ExportedUpstream.Version> versions(MergedApplication application) {
        Map<ApplicationVersion, List<Candidate>> byVersion = new LinkedHashMap<>();
        List<RolloutPlan.Entry> planned = application.rollout().plan().versions();
        planned.forEach(entry -> byVersion.put(entry.version(), new ArrayList<>()));
        application.members().stream()
                .filter(Candidate::answers)
                .forEach(member -> byVersion
                        .computeIfAbsent(member.version(), version -> new ArrayList<>())
                        .add(member));
        planned.stream()
                .filter(entry -> entry.role() == RolloutPlan.Role.ROLLED_BACK)
                .forEach(entry -> byVersion.remove(entry.version()));
        return byVersion.values().stream()
                .filter(members -> !members.isEmpty())
                .map(this::version)
                .toList();
    }

    private ExportedUpstream.Version version(List<Candidate> members) {
        Candidate first = members.get(0);
        List<String> compatibleWith =
                new ArrayList<>(first.application().options().compatibleWith());
        List<ExportedUpstream.Endpoint> endpoints = new ArrayList<>();
        for (Candidate member : members) {
            compatibleWith.retainAll(member.application().options().compatibleWith());
            for (InetSocketAddress address : member.endpoints()) {
                endpoints.add(new ExportedUpstream.Endpoint(
                        member.source().handle(),
                        address,
                        upstreams.weight(member, address),
                        member.application().branch()));
            }
        }
        return new ExportedUpstream.Version(
                first.version().text(),
                compatibleWith,
                policy.claims().defaults().forParents(first.application()),
                endpoints);
    }

    List<Application> closed() {
        List<Application> placeholders = new ArrayList<>();
        routes.closed()
                .forEach((route, name) -> placeholders.add(Application.named(name)
                        .withProtocol(
                                route.kind() == Route.Kind.HTTP ? ApplicationProtocol.HTTP : ApplicationProtocol.TLS)
                        .withListenPort(route.port() == policy.claims().defaultListenPort() ? null : route.port())
                        .withDomains(route.host().equals(Claims.ANY_DOMAIN) ? List.of() : List.of(route.host()))
                        .withPaths(List.of(pathOf(route)))
                        .closed(placeholders.size())));
        return placeholders;
    }
}
