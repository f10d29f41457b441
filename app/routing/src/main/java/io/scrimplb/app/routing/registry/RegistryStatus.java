package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ClosedRoute;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.app.routing.planner.LeaseStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.OutdatedDefinition;
import io.scrimplb.app.routing.planner.Source;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A snapshot of the registry for status reporting.
 *
 * @param members the members, sorted by handle. Includes departed members whose endpoints are still needed
 * @param applications the applications, sorted by name
 * @param leases the servers registered without a backend process, sorted by ID
 * @param problems the problems, sorted by subject
 * @param closedRoutes the routes that answer 503 because their protection is gone
 * @param definitions the definition that supplies each application's settings, keyed by application name
 * @param outdated the files and documents that are older than their guards
 * @param inherited the filters that applications inherit, by name
 */
public record RegistryStatus(
        List<MemberStatus> members,
        List<ApplicationStatus> applications,
        List<LeaseStatus> leases,
        List<Problem> problems,
        List<ClosedRoute> closedRoutes,
        Map<String, Definition> definitions,
        List<OutdatedDefinition> outdated,
        Map<String, List<InheritedFilter>> inherited) {
    public static final RegistryStatus EMPTY =
            new RegistryStatus(List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), Map.of());

    public RegistryStatus {
        members = List.copyOf(members);
        applications = List.copyOf(applications);
        leases = List.copyOf(leases);
        problems = List.copyOf(problems);
        definitions = Map.copyOf(definitions);
    }

    public List<InheritedFilter> inheritedBy(String application) {
        return inherited.getOrDefault(application, List.of());
    }

    /** Returns whether any application has an endpoint. */
    public boolean hasEndpoints() {
        return applications.stream()
                .anyMatch(application -> !application.endpoints().isEmpty());
    }

    /** Returns whether any endpoint was announced, as opposed to statically configured. */
    public boolean hasAnnouncedEndpoints() {
        return applications.stream()
                .flatMap(application -> application.endpoints().stream())
                .anyMatch(endpoint -> !endpoint.member().equals(EndpointSpec.STATIC_MEMBER));
    }

    /** Returns the routed hosts that this load balancer or the shared configuration defines. */
    public Set<String> ownHosts() {
        return hostsOf(source -> source.kind() == Source.Kind.STATIC
                || members.stream()
                        .anyMatch(member -> member.self() && member.handle().equals(source.handle())));
    }

    /** Returns the routed hosts that a source defines whose credential allows all domains and ports. */
    public Set<String> trustedHosts() {
        return hostsOf(source -> source.claims().allowsAllRoutes());
    }

    private Set<String> hostsOf(Predicate<Source> selected) {
        Set<String> hosts = new HashSet<>();
        for (ApplicationStatus application : applications) {
            Definition definition = definitions.get(application.name());
            if (definition != null && selected.test(definition.source())) {
                // Another source may have added routes to the application.
                application.routes().stream()
                        .map(Route::host)
                        .filter(definition.application().domains()::contains)
                        .forEach(hosts::add);
            }
        }
        return hosts;
    }

    /** Returns the number of cluster members other than this process. */
    public int otherMembers() {
        return (int) members.stream()
                .filter(member -> !member.self() && member.condition() != MemberStatus.Condition.AWAY)
                .count();
    }

    /** Returns the number of applications that have both a route and an endpoint. */
    public int served() {
        return servedNames().size();
    }

    /** Returns the names of the applications that have both a route and an endpoint. */
    public List<String> servedNames() {
        return applications.stream()
                .filter(application -> !application.routes().isEmpty()
                        && !application.endpoints().isEmpty())
                .map(ApplicationStatus::name)
                .toList();
    }

    /**
     * Returns whether this load balancer seems isolated: a member is unreachable, and no announced endpoints remain.
     */
    public boolean isCutOff() {
        return !hasAnnouncedEndpoints()
                && members.stream().anyMatch(member -> member.condition() == MemberStatus.Condition.AWAY);
    }

    /** Returns a problem that closes all routes of this load balancer, followed by one for each application. */
    public List<Problem> withClosedApplications(Problem reason) {
        return Stream.concat(
                        Stream.of(reason),
                        applications.stream()
                                .map(application -> RoutingProblem.CLOSED_WITH_BALANCER.about(application.name())))
                .toList();
    }

    /**
     * Counts the applications that depend only on members that have left or do not respond, and are out of reach. One
     * that is only remembered does not count, or the virtual IP would move to a peer that lacks even its last copies.
     */
    public int lostApplications() {
        Set<String> suspected = members.stream()
                .filter(member -> member.condition() == MemberStatus.Condition.SUSPECTED)
                .map(MemberStatus::handle)
                .collect(Collectors.toSet());
        return (int) applications.stream()
                .filter(application -> !isRemembered(application))
                .filter(application -> application.endpoints().isEmpty()
                        ? application.forgottenAt() != null
                        : application.endpoints().stream().allMatch(endpoint -> suspected.contains(endpoint.member())))
                .count();
    }

    private boolean isRemembered(ApplicationStatus application) {
        Definition definition = definitions.get(application.name());
        return definition != null && definition.source().presence() == Source.Presence.REMEMBERED;
    }
}
