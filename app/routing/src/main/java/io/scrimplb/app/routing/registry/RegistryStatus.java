package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A snapshot of the registry for status reporting.
 *
 * @param members sorted by handle; absent members are included while their endpoints are needed
 * @param applications sorted by name
 * @param leases the applications announced without a backend process, sorted by ID
 * @param problems the problems, ordered by the object that they concern
 * @param ownSettings each application's own settings by name; applications without settings are omitted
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
     * An application's own settings, excluding defaults and operator overrides.
     *
     * @param member the handle of the member that announced them, or {@code static}
     * @param text the settings as a JSON object
     */
    public record OwnSettings(String member, String text) {}

    /** Returns whether any application has an endpoint. */
    public boolean hasEndpoints() {
        return applications.stream()
                .anyMatch(application -> !application.endpoints().isEmpty());
    }

    /** Returns whether any application has an endpoint that does not come from a static backend. */
    public boolean hasAnnouncedEndpoints() {
        return applications.stream()
                .flatMap(application -> application.endpoints().stream())
                .anyMatch(endpoint -> !endpoint.member().equals(EndpointSpec.STATIC_MEMBER));
    }

    /** Returns whether there are announced endpoints and all of them belong to the given members. */
    public boolean isOnlyAnnouncedBy(Set<String> memberIds) {
        Set<String> handles = new HashSet<>(Set.of(EndpointSpec.STATIC_MEMBER));
        members.stream().filter(one -> memberIds.contains(one.id())).forEach(one -> handles.add(one.handle()));
        return hasAnnouncedEndpoints()
                && applications.stream()
                        .flatMap(application -> application.endpoints().stream())
                        .allMatch(endpoint -> handles.contains(endpoint.member()));
    }

    /** Returns the number of cluster members other than this process. */
    public int otherMembers() {
        return (int) members.stream()
                .filter(member -> !member.self() && member.condition() != MemberStatus.Condition.AWAY)
                .count();
    }

    /** Returns the number of applications that have both a route and an endpoint. */
    public int served() {
        return (int) applications.stream()
                .filter(application -> !application.routes().isEmpty()
                        && !application.endpoints().isEmpty())
                .count();
    }

    /**
     * Returns whether this load balancer appears to be cut off from its backends: at least one member is absent, and no
     * announced endpoint is left.
     */
    public boolean isCutOff() {
        return !hasAnnouncedEndpoints()
                && members.stream().anyMatch(member -> member.condition() == MemberStatus.Condition.AWAY);
    }
}
