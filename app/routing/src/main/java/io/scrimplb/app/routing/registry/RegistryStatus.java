package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the registry knows, as the status shows it.
 *
 * @param members by handle, away ones included while their endpoints are needed
 * @param applications by name
 * @param leases applications that were announced without a backend process, by id
 * @param problems by object
 * @param ownSettings what applications set themselves, by name of the application; without those that set nothing
 */
public record RegistryStatus(
        List<MemberStatus> members,
        List<ApplicationStatus> applications,
        List<LeaseStatus> leases,
        List<Problem> problems,
        Map<String, OwnSettings> ownSettings) {
    public static final RegistryStatus EMPTY = new RegistryStatus(List.of(), List.of(), List.of(), List.of(), Map.of());

    public RegistryStatus {
        members = List.copyOf(members);
        applications = List.copyOf(applications);
        leases = List.copyOf(leases);
        problems = List.copyOf(problems);
        ownSettings = Map.copyOf(ownSettings);
    }

    /**
     * The settings that hold for an application, without defaults and decisions of the operator.
     *
     * @param member handle of the member that announced them, or {@code static}
     * @param text a JSON object
     */
    public record OwnSettings(String member, String text) {}

    /** Whether any application can be served. */
    public boolean hasEndpoints() {
        return applications.stream()
                .anyMatch(application -> !application.endpoints().isEmpty());
    }

    /** Whether any application can be served that is no static backend. */
    public boolean hasAnnouncedEndpoints() {
        return applications.stream()
                .flatMap(application -> application.endpoints().stream())
                .anyMatch(endpoint -> !endpoint.member().equals(EndpointSpec.STATIC_MEMBER));
    }

    /** Whether there are announced endpoints, and all of them belong to the members with these ids. */
    public boolean isOnlyAnnouncedBy(Set<String> memberIds) {
        Set<String> handles = new HashSet<>(Set.of(EndpointSpec.STATIC_MEMBER));
        members.stream().filter(one -> memberIds.contains(one.id())).forEach(one -> handles.add(one.handle()));
        return hasAnnouncedEndpoints()
                && applications.stream()
                        .flatMap(application -> application.endpoints().stream())
                        .allMatch(endpoint -> handles.contains(endpoint.member()));
    }

    /** Number of members in the cluster, without this one. */
    public int otherMembers() {
        return (int) members.stream()
                .filter(member -> !member.self() && member.condition() != MemberStatus.Condition.AWAY)
                .count();
    }

    /** Number of applications that clients can reach: with a route and an endpoint. */
    public int served() {
        return (int) applications.stream()
                .filter(application -> !application.routes().isEmpty()
                        && !application.endpoints().isEmpty())
                .count();
    }

    /** Whether nothing announced can be served, because all backends are away and their applications are unreachable. */
    public boolean isCutOff() {
        return !hasAnnouncedEndpoints()
                && members.stream().anyMatch(member -> member.condition() == MemberStatus.Condition.AWAY);
    }
}
