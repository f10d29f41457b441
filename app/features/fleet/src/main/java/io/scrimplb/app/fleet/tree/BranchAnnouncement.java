package io.scrimplb.app.fleet.tree;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.planner.ExportedUpstream;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.filter.ChildRewrites;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The applications that this load balancer announces to its parent load balancers. A parent sees one endpoint per
 * application version, no matter how many backends run that version.
 *
 * @param problems explains why some applications could not be fully announced or served
 */
public record BranchAnnouncement(List<Application> applications, List<Problem> problems) {

    /**
     * Maximum value of {@link Application#weight} in an announcement. The full weight is announced separately as {@code
     * Branch.weight}, which is the value that parent load balancers use for balancing.
     */
    private static final int MAX_PLAIN_WEIGHT = 1_000;

    /**
     * The weight announced for an application that the load balancer serves itself, without endpoints. The value equals
     * the default weight of one endpoint.
     */
    private static final int RESPONDER_WEIGHT = 100;

    /** The state of an endpoint as reported to the parents, ordered from best to worst. */
    public enum Fitness {
        FIT(Branch.State.FIT),
        DOUBTED(Branch.State.DOUBTED),
        STOPPED(Branch.State.STOPPED),
        /** The endpoint receives no requests and is not announced. */
        OUT_OF_SERVICE(Branch.State.STOPPED);

        private final Branch.State state;

        Fitness(Branch.State state) {
            this.state = state;
        }

        /**
         * Returns an endpoint's health as reported to the parent load balancers. An endpoint that is only asleep,
         * paused or waiting for a rollout counts as healthy.
         */
        static Fitness of(UpstreamCondition.OfEndpoint endpoint) {
            Set<EndpointFact> facts = endpoint.facts().keySet();
            if (facts.contains(EndpointFact.DRAINING) || facts.contains(EndpointFact.DISABLED)) {
                return OUT_OF_SERVICE;
            }
            return Set.of(EndpointFact.WAITING, EndpointFact.HELD, EndpointFact.SLEEPING)
                            .containsAll(facts)
                    ? FIT
                    : endpoint.stopped() ? STOPPED : DOUBTED;
        }
    }

    /**
     * Identifies an endpoint in the proxy's status reports.
     *
     * @param address the address in the format of {@link io.scrimplb.proxy.endpoint.Endpoint#label}
     */
    public record EndpointName(String application, String member, String address) {}

    /**
     * Returns the state of each endpoint that is unhealthy or out of service. Endpoints that are not in the map are
     * {@code FIT}.
     */
    public static Map<EndpointName, Fitness> unfit(Collection<UpstreamCondition> conditions) {
        Map<EndpointName, Fitness> unfit = new HashMap<>();
        for (UpstreamCondition condition : conditions) {
            for (UpstreamCondition.OfEndpoint endpoint : condition.endpoints()) {
                Fitness fitness = Fitness.of(endpoint);
                if (fitness != Fitness.FIT) {
                    unfit.put(
                            new EndpointName(condition.application(), endpoint.member(), endpoint.backend()), fitness);
                }
            }
        }
        return unfit;
    }

    /**
     * Builds the announcement that tells the parent load balancers about the applications in {@code served}.
     *
     * @param self this load balancer as a member of its own cluster
     * @param ports the port at which parents reach each application version, from {@link ParentPorts#ports}
     * @param unfit the endpoints that are unhealthy or out of service, from {@link #unfit}
     */
    public static BranchAnnouncement of(
            Member self,
            List<ExportedUpstream> served,
            Map<ParentPorts.Key, Integer> ports,
            Map<EndpointName, Fitness> unfit) {
        List<Application> applications = new ArrayList<>();
        List<Problem> problems = new ArrayList<>();
        Map<String, String> programs = sharedPrograms(served);
        for (ExportedUpstream application : served) {
            List<String> path = path(application, self);
            Optional<Routes> routes = routes(application, problems);
            ApplicationOptions.Content content = content(application, programs.get(application.name()));
            if (application.versions().size() > Branch.MAX_VERSIONS) {
                problems.add(FleetProblem.BRANCH_TOO_MANY_VERSIONS.of(
                        arg("application", application.name()), arg("limit", Branch.MAX_VERSIONS)));
            }
            if (needsClientCertificate(application)) {
                problems.add(FleetProblem.BRANCH_CLIENT_CA.of(arg("application", application.name())));
            }
            int before = applications.size();
            for (ExportedUpstream.Version version :
                    application.versions().stream().limit(Branch.MAX_VERSIONS).toList()) {
                Integer port = ports.get(new ParentPorts.Key(application.name(), version.text()));
                if (port == null) {
                    problems.add(FleetProblem.PARENT_PORTS_EXHAUSTED.of(
                            arg("application", application.name()), arg("limit", ParentPorts.MAX_PORTS)));
                } else if (routes.isPresent() && application.hasOnlyLastCopies()) {
                    applications.add(withLastCopies(application, version, routes.get(), port, path, content));
                } else if (routes.isPresent()) {
                    branch(application, version, path, unfit)
                            .ifPresent(branch -> applications.add(
                                    announced(application, version, routes.get(), port, branch, content)));
                }
            }
            if (applications.size() == before && routes.isPresent()) {
                applications.add(withoutEndpoint(application, routes.get(), path));
            }
        }
        return new BranchAnnouncement(applications, problems);
    }

    /** Marks the placeholders of closed routes as coming from this load balancer. */
    static List<Application> closed(Member self, List<Application> placeholders) {
        Branch branch = new Branch(List.of(Branch.nameOf(self)), 1, 0, Branch.State.STOPPED, false, "");
        return placeholders.stream()
                .map(placeholder -> placeholder.withBranch(branch))
                .toList();
    }

    /** Announces an application that is down or drained. It keeps its routes at the parents, as it does here. */
    private static Application withoutEndpoint(ExportedUpstream application, Routes routes, List<String> path) {
        var none = new ExportedUpstream.Version("", List.of(), SettingsLayer.NONE, List.of());
        var branch = application.toBranch(path, 1, 0, Branch.State.STOPPED);
        return announced(application, none, routes, Application.NO_PORT, branch, null)
                .at(Application.NO_PORT, NamedEndpoint.of(Branch.DOWN, null));
    }

    /** Announces an application that is down, but cached. A parent sends its requests here if it has no better endpoint. */
    private static Application withLastCopies(
            ExportedUpstream application,
            ExportedUpstream.Version version,
            Routes routes,
            int port,
            List<String> path,
            ApplicationOptions.@Nullable Content content) {
        var branch = application.toBranch(path, 1, RESPONDER_WEIGHT, Branch.State.DOUBTED);
        return announced(application, version, routes, port, branch, content)
                .at(port, NamedEndpoint.of(Branch.DOWN, null));
    }

    /**
     * Groups applications that share a backend address or directory, and returns each application's group name. Parent
     * load balancers need the groups to enforce access rules, and cannot compute them because they do not see our
     * backends.
     */
    private static Map<String, String> sharedPrograms(List<ExportedUpstream> served) {
        Map<String, String> firstUsers = new HashMap<>();
        Map<String, String> groups = new HashMap<>();
        for (ExportedUpstream application : served) {
            String name = application.name();
            for (EndpointSpec endpoint : application.upstream().endpoints()) {
                InetAddress host = endpoint.address().getAddress();
                String place = endpoint.content()
                        .map(LocalContent::id)
                        .orElse(":" + endpoint.address().getPort());
                String other = firstUsers.putIfAbsent(
                        (host.isLoopbackAddress() ? "" : host.getHostAddress()) + " " + place, name);
                if (other != null && !other.equals(name)) {
                    String group = groups.computeIfAbsent(other, alone -> other);
                    String former = groups.put(name, group);
                    if (former != null && !former.equals(group)) {
                        groups.replaceAll((member, its) -> its.equals(former) ? group : its);
                    }
                }
            }
        }
        return groups;
    }

    /**
     * Describes the indirect ways to reach an application's pages, so that parent load balancers can protect those URLs
     * too. For example, a rewrite from {@code /old} to {@code /admin} must not bypass the login on {@code /admin}.
     *
     * @param group identifies the server if other applications share it; otherwise null
     * @return null if the application has no rewrites and does not share its server
     */
    private static ApplicationOptions.@Nullable Content content(ExportedUpstream application, @Nullable String group) {
        ApplicationOptions.Rewrites rewrites = ChildRewrites.describe(
                        application.upstream(), ApplicationOptions.Content.MAX_PATH_CHARS)
                .map(BranchAnnouncement::announced)
                .orElse(null);
        if (group == null && rewrites == null) {
            return null;
        }
        byte[] program = (group == null ? application.name() : group).getBytes(StandardCharsets.UTF_8);
        return new ApplicationOptions.Content(UUID.nameUUIDFromBytes(program).toString(), List.of(), rewrites, false);
    }

    private static ApplicationOptions.Rewrites announced(LocalContent.Rewrites rewrites) {
        return new ApplicationOptions.Rewrites(
                rewrites.replacements().stream()
                        .map(replacement -> new ApplicationOptions.Replacement(
                                replacement.from(), replacement.to(), replacement.ofAllPaths()))
                        .toList(),
                rewrites.complete());
    }

    private static boolean needsClientCertificate(ExportedUpstream application) {
        return AuthSpec.protects(
                application.upstream().filters().stream()
                        .filter(filter -> filter.unconditional() instanceof ClientCertificateSpec)
                        .toList(),
                application.routes().keySet());
    }

    /**
     * Lists the load balancers that a response passes through on its way up to us, such as [grandchild, child, self].
     * If this differs between endpoints, returns the longest list.
     */
    private static List<String> path(ExportedUpstream application, Member self) {
        List<String> path = new ArrayList<>(application.versions().stream()
                .flatMap(version -> version.endpoints().stream())
                .flatMap(endpoint -> Stream.ofNullable(endpoint.branch()))
                .map(Branch::path)
                .max(Comparator.<List<String>>comparingInt(List::size).thenComparing(Object::toString))
                .orElse(List.of()));
        path.add(Branch.nameOf(self));
        return path;
    }

    /**
     * Summarizes a version's endpoints for the parent load balancers. Only the endpoints in the best state contribute
     * to the count and weight. For example, failed endpoints are ignored if any endpoint is healthy. Returns empty if
     * all endpoints are draining or disabled.
     */
    private static Optional<Branch> branch(
            ExportedUpstream application,
            ExportedUpstream.Version version,
            List<String> path,
            Map<EndpointName, Fitness> unfit) {
        if (version.endpoints().isEmpty()) {
            return Optional.of(application.toBranch(path, 1, RESPONDER_WEIGHT, Branch.State.FIT));
        }
        Map<Fitness, List<ExportedUpstream.Endpoint>> byFitness = version.endpoints().stream()
                .collect(Collectors.groupingBy(endpoint -> unfit.getOrDefault(
                        new EndpointName(application.name(), endpoint.member(), Endpoint.label(endpoint.address())),
                        Fitness.FIT)));
        Fitness best = Collections.min(byFitness.keySet());
        if (best == Fitness.OUT_OF_SERVICE) {
            return Optional.empty();
        }
        long endpoints = 0;
        long weight = 0;
        for (ExportedUpstream.Endpoint endpoint : byFitness.getOrDefault(best, List.of())) {
            Branch below = endpoint.branch();
            endpoints += below == null ? 1 : below.endpoints();
            weight += endpoint.weight();
        }
        return Optional.of(application.toBranch(
                path,
                (int) Math.min(endpoints, Branch.MAX_ENDPOINTS),
                (int) Math.min(weight, Branch.MAX_WEIGHT),
                best.state));
    }

    /** The routes formed by all combinations of the given domains and paths. */
    private record Routes(List<String> domains, List<String> paths) {}

    /**
     * Selects the routes of an application to announce to the parent load balancers.
     *
     * <p>All domains in an announcement must have the same paths. For example, {@code a.com/x} and {@code b.com/y}
     * cannot be announced together. In such cases, only the largest group of compatible routes is kept.
     */
    private static Optional<Routes> routes(ExportedUpstream application, List<Problem> problems) {
        if (application.protocol().takesWholePort()) {
            return Optional.of(new Routes(List.of(), List.of("/")));
        }
        Map<Set<String>, List<String>> byPaths = new LinkedHashMap<>();
        application.routes().forEach((host, paths) -> {
            // Skip hosts that are IPv6 addresses. Clients that use such an address connect to this machine directly,
            // never through a parent load balancer.
            if (!host.startsWith("[")) {
                byPaths.computeIfAbsent(paths, same -> new ArrayList<>()).add(host);
            }
        });
        Optional<Routes> largest = byPaths.entrySet().stream()
                .max(Comparator.comparingInt(
                        group -> group.getKey().size() * group.getValue().size()))
                .map(group -> new Routes(
                        group.getValue().contains(Claims.ANY_DOMAIN) ? List.of() : group.getValue(),
                        List.copyOf(group.getKey())));
        if (byPaths.size() > 1) {
            problems.add(FleetProblem.BRANCH_PATHS_DIFFER.of(arg("application", application.name())));
        }
        return largest;
    }

    private static Application announced(
            ExportedUpstream application,
            ExportedUpstream.Version version,
            Routes routes,
            int port,
            Branch branch,
            ApplicationOptions.@Nullable Content content) {
        return Application.named(application.name())
                .withProtocol(application.protocol())
                .withDomains(routes.domains())
                .withPaths(routes.paths())
                .withListenPort(
                        application.protocol().takesWholePort()
                                ? Integer.valueOf(application.port())
                                : application.askedPort())
                .withPort(port)
                .withVersion(version.text().isEmpty() ? null : version.text())
                .withWeight(Math.min(branch.weight(), MAX_PLAIN_WEIGHT))
                .withOptions(options(application, version, content))
                .withOrigin(application.origin())
                .withBranch(branch);
    }

    private static ApplicationOptions options(
            ExportedUpstream application,
            ExportedUpstream.Version version,
            ApplicationOptions.@Nullable Content content) {
        UpstreamSpec upstream = application.upstream();
        return new ApplicationOptions(
                // The parent load balancer connects to us, not to the application. It never sees the application's
                // certificate, so tell it not to verify one.
                application.protocol() == ApplicationProtocol.HTTPS
                        ? new ApplicationOptions.BackendTls(null, null, true)
                        : null,
                switch (upstream.connection().proxyProtocol()) {
                    case NONE -> null;
                    case V1 -> ApplicationOptions.ProxyProtocol.V1;
                    case V2 -> ApplicationOptions.ProxyProtocol.V2;
                },
                upstream.filters().stream()
                        .filter(HstsSpec.class::isInstance)
                        .map(HstsSpec.class::cast)
                        .map(hsts -> new ApplicationOptions.Hsts(hsts.maxAge().toSeconds(), hsts.includeSubDomains()))
                        .findFirst()
                        .orElse(null),
                version.settings(),
                version.compatibleWith(),
                content,
                "");
    }
}
