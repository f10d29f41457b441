package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

    /** @param rememberFor how long applications without endpoints keep their routes */
    static RegistryStatus of(
            MemberTable members,
            ApplicationTable applications,
            OperatorDecisions decisions,
            Rollouts rollouts,
            List<LeaseStatus> leases,
            List<Problem> problems,
            Duration rememberFor) {
        Set<String> suspected = new HashSet<>();
        List<MemberStatus> shownMembers = new ArrayList<>();
        for (RegisteredMember known : members.present()) {
            if (known.suspected || known.saidGoodbye()) {
                suspected.add(known.handle);
            }
            shownMembers.add(known.status());
        }
        Set<String> needed = new HashSet<>();
        applications.neededRetained().forEach(offer -> needed.add(offer.source()));
        members.away().stream()
                .filter(known -> needed.contains(known.handle))
                .forEach(known -> shownMembers.add(known.status()));
        shownMembers.sort(Comparator.comparing(MemberStatus::handle));
        Map<String, EndpointStatus.Origin> origins = new HashMap<>();
        shownMembers.forEach(member -> origins.put(member.handle(), new EndpointStatus.Origin(member.host(), "", "")));
        List<ApplicationStatus> shownApplications = new ArrayList<>();
        Map<String, OwnSettings> ownSettings = new HashMap<>();
        applications.applications().forEach((name, application) -> {
            Derived derived = application.derived();
            RolloutStatus rollout = rollouts.status(name);
            ApplicationStatus status = derived.status;
            if (status == null || !Objects.equals(rollout, status.rollout())) {
                status = of(application, decisions, rollout, application.routes(), suspected, origins, rememberFor);
                derived.status = status;
                derived.ownSettings = application
                        .decisiveOffer()
                        .flatMap(offer -> Optional.ofNullable(offer.terms().written())
                                .map(text -> new OwnSettings(offer.source(), text)))
                        .orElse(null);
            }
            shownApplications.add(status);
            if (derived.ownSettings != null) {
                ownSettings.put(name, derived.ownSettings);
            }
        });
        return new RegistryStatus(shownMembers, shownApplications, leases, problems, ownSettings);
    }

    private static ApplicationStatus of(
            RegisteredApplication application,
            OperatorDecisions decisions,
            RolloutStatus rollout,
            RouteList routes,
            Set<String> suspected,
            Map<String, EndpointStatus.Origin> origins,
            Duration rememberFor) {
        List<EndpointStatus> endpoints = new ArrayList<>();
        for (Offer offer : application.servingOffers()) {
            String version = offer.terms().version().text();
            String name = offer.terms().endpointName();
            String definedIn = offer.terms().definedIn();
            if (offer.onlyResponds()) {
                endpoints.add(new EndpointStatus(
                        offer.source(),
                        EndpointStatus.RESPONDS,
                        offer.terms().weight(),
                        null,
                        false,
                        0,
                        Map.of(),
                        "",
                        EndpointStatus.Origin.NONE.withDefinedIn(definedIn)));
            }
            for (InetSocketAddress endpoint : offer.endpoints()) {
                endpoints.add(new EndpointStatus(
                        offer.source(),
                        AddressText.of(endpoint),
                        decisions.weight(application.name(), offer, endpoint),
                        version.isEmpty() ? null : version,
                        suspected.contains(offer.source()),
                        0,
                        Map.of(),
                        name.equals(Integer.toString(endpoint.getPort())) ? "" : name,
                        origins.getOrDefault(offer.source(), EndpointStatus.Origin.NONE)
                                .withDefinedIn(definedIn)));
            }
        }
        endpoints.sort(Comparator.comparing(EndpointStatus::member).thenComparing(EndpointStatus::address));
        ApplicationProtocol protocol = application.protocol();
        Instant since = endpoints.isEmpty() ? application.rememberedSince() : null;
        return new ApplicationStatus(
                application.name(),
                protocol == null ? null : protocol.label(),
                routes,
                endpoints,
                since == null ? null : since.plus(rememberFor),
                0,
                rollout,
                application.tenant());
    }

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
