package io.scrimplb.app.monitoring.api;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Launcher;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.HostReport;
import io.scrimplb.app.platform.api.MachineEntry;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.store.credentials.AccessControl;
import io.scrimplb.app.platform.store.credentials.MemberListing;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The API resource that lists the cluster's machines with their credentials, connection paths and state. Thread-safe.
 */
public final class MachineResource implements Feature, AnnouncementEvents {
    /** Maximum number of application names listed per machine. */
    private static final int MAX_APPLICATIONS = 10;

    private static final Duration WAIT = Duration.ofSeconds(2);

    /** A summary of the applications that one member serves. */
    private static final class Offered {
        private final SortedSet<String> names = new TreeSet<>();
        private boolean tunnelled;
        private boolean remote;

        void add(String application, EndpointStatus endpoint) {
            names.add(application);
            tunnelled |= endpoint.isInTunnel();
            remote |= !endpoint.address().equals(EndpointStatus.RESPONDS);
        }
    }

    private final AccessControl access;
    private final FleetView fleet;
    private final MemberConditions conditions;
    private final Supplier<SharedConfig> shared;
    private final RegistryAccess control;

    /** The Scrimp LB version of each backend, keyed by member ID. */
    private final Map<String, String> versions = new ConcurrentHashMap<>();

    /** How each member runs, keyed by member ID. */
    private final Map<String, Launcher> launchers = new ConcurrentHashMap<>();

    public MachineResource(
            AccessControl access,
            FleetView fleet,
            MemberConditions conditions,
            Supplier<SharedConfig> shared,
            RegistryAccess control) {
        this.access = access;
        this.fleet = fleet;
        this.conditions = conditions;
        this.shared = shared;
        this.control = control;
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addResources(List.of(Readings.resource("machines", request -> machines())));
    }

    @Override
    public void announced(Member member, Announcement announcement, MemberFacts facts) {
        if (!announcement.programVersion().isEmpty()) {
            versions.put(member.id(), announcement.programVersion());
        }
        announcement.launcher().ifPresent(launcher -> launchers.put(member.id(), launcher));
    }

    @Override
    public void viewChanged(ClusterView view) {
        versions.keySet().removeIf(id -> view.member(id).isEmpty());
        launchers.keySet().removeIf(id -> view.member(id).isEmpty());
    }

    private MachineEntry.Listing machines() {
        List<HostReport.Entry> loadBalancers = fleet.hosts();
        Status status = fleet.recentStatus();
        Map<String, MemberStatus> members = new HashMap<>();
        status.members().forEach(member -> members.put(member.id(), member));
        Map<String, Offered> offered = new HashMap<>();
        for (ApplicationStatus application : status.applications()) {
            application
                    .endpoints()
                    .forEach(endpoint -> offered.computeIfAbsent(endpoint.member(), first -> new Offered())
                            .add(application.name(), endpoint));
        }
        Map<String, Instant> departures = fleet.departures();
        Map<String, String> balancersByBackend = balancersByBackend(status.members());
        List<MachineEntry> machines = new ArrayList<>();
        List<MemberListing> listings = access.directory().members();
        Map<String, SortedSet<String>> ofAbsent =
                listings.stream().allMatch(listing -> listing.present().isPresent())
                        ? Map.of()
                        : TimeLimit.awaitOrElse(control.ask(Registry::applicationsOfAbsent), WAIT, Map.of());
        for (MemberListing listing : listings) {
            Optional<MemberStatus> member = listing.present().map(present -> members.get(present.id()));
            String host = member.map(MemberStatus::host).orElse(listing.name());
            String handle = member.map(MemberStatus::handle).orElse(host);
            Optional<InetSocketAddress> address =
                    member.map(MemberStatus::address).or(() -> listing.present().map(Member::address));
            boolean away = listing.present().isEmpty();
            Offered own = offered.getOrDefault(handle, new Offered());
            SortedSet<String> applications = away ? ofAbsent.getOrDefault(host, new TreeSet<>()) : own.names;
            // The console normally shows one row per machine. A process gets a separate row if it needs its own Revoke
            // button (if limited) or a warning about an outdated secret.
            boolean needsOwnRow = !listing.claims().allowsAllRoutes() || !listing.hasPresentSecret();
            machines.add(new MachineEntry(
                    listing.name(),
                    listing.role(),
                    listing.credential(),
                    listing.joinedBy(),
                    away ? MachineEntry.AWAY : listing.hasPresentSecret() ? MachineEntry.UP : MachineEntry.OLD_SECRET,
                    address.map(AddressText::of),
                    address.map(AddressText::host),
                    listing.claims(),
                    host,
                    member.filter(MemberStatus::self).isPresent(),
                    shared.get().member(host, handle).name().toLowerCase(Locale.ROOT),
                    applications.size(),
                    applications.stream().limit(MAX_APPLICATIONS).toList(),
                    member.map(present -> activity(present, own, loadBalancers)),
                    Optional.ofNullable(needsOwnRow ? null : balancersByBackend.get(handle)),
                    Optional.ofNullable(away ? departures.get(host) : null)));
        }
        return new MachineEntry.Listing(machines);
    }

    /**
     * Maps the name of each backend that runs {@linkplain MemberStatus#backendBeside on the same machine as a load
     * balancer} to that load balancer's name.
     */
    private static Map<String, String> balancersByBackend(List<MemberStatus> members) {
        Map<String, String> balancers = new HashMap<>();
        for (MemberStatus member : members) {
            member.backendBeside(members).ifPresent(backend -> balancers.put(backend.handle(), member.handle()));
        }
        return balancers;
    }

    private MachineEntry.Activity activity(MemberStatus member, Offered offered, List<HostReport.Entry> loadBalancers) {
        // If the member is a load balancer, find the report that it sent about its host.
        Optional<HostReport.Entry> own = loadBalancers.stream()
                .filter(report -> report.id().equals(member.id()))
                .findFirst();
        var load = conditions.hostLoad(member.id());
        return new MachineEntry.Activity(
                member.handle(),
                path(member, offered),
                own.map(HostReport.Entry::version).or(() -> Optional.ofNullable(versions.get(member.id()))),
                Optional.ofNullable(launchers.get(member.id())).map(MachineEntry.Commands::of),
                own.flatMap(HostReport.Entry::cpu).or(() -> load.map(host -> TrafficStats.rounded(host.cpu()))),
                own.flatMap(HostReport.Entry::memory).or(() -> load.map(host -> TrafficStats.rounded(host.memory()))),
                loadBalancers.stream()
                        .mapToInt(report -> report.inFlight().getOrDefault(member.handle(), 0))
                        .sum());
    }

    private static Optional<String> path(MemberStatus member, Offered offered) {
        InetAddress address = member.address().getAddress();
        boolean here = address != null && (address.isLoopbackAddress() || HostAddresses.isLocal(address));
        if (offered.tunnelled) {
            return Optional.of("tunnel");
        } else if (member.self() || here) {
            return Optional.of("local");
        }
        return offered.remote || member.role() == Role.LOAD_BALANCER ? Optional.of("direct") : Optional.empty();
    }
}
