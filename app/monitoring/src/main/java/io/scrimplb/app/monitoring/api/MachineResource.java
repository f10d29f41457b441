package io.scrimplb.app.monitoring.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.store.credentials.AccessControl;
import io.scrimplb.app.core.store.credentials.MemberListing;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.HostReport;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointLabels;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.ClaimsJson;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The machines of the cluster: who may get in, how each is reached, and how it is doing. Thread-safe. */
public final class MachineResource implements Feature, MembershipEvents {
    /** Names of applications that are listed of a machine. */
    private static final int MAX_APPLICATIONS = 10;

    /** What one member serves. */
    private static final class Offered {
        private final List<String> first = new ArrayList<>();
        private String last = "";
        private int count;
        private boolean tunnelled;
        private boolean remote;

        void add(String application, String address) {
            if (!application.equals(last)) {
                last = application;
                if (count++ < MAX_APPLICATIONS) {
                    first.add(application);
                }
            }
            tunnelled |= EndpointLabels.isInternal(address);
            remote |= !address.equals(EndpointStatus.RESPONDS);
        }
    }

    private final AccessControl access;
    private final FleetView fleet;
    private final MemberConditions conditions;
    private final Supplier<SharedConfig> shared;

    /** The versions of the backends' programs, by the id of the member. */
    private final Map<String, String> versions = new ConcurrentHashMap<>();

    public MachineResource(
            AccessControl access, FleetView fleet, MemberConditions conditions, Supplier<SharedConfig> shared) {
        this.access = access;
        this.fleet = fleet;
        this.conditions = conditions;
        this.shared = shared;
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
    }

    @Override
    public void viewChanged(ClusterView view) {
        versions.keySet().removeIf(id -> view.member(id).isEmpty());
    }

    private JsonNode machines() {
        List<HostReport.Entry> loadBalancers = fleet.hosts();
        AdminStatus status = fleet.recentStatus();
        Map<String, MemberStatus> members = new HashMap<>();
        status.members().forEach(member -> members.put(member.id(), member));
        Map<String, Offered> offered = new HashMap<>();
        for (ApplicationStatus application : status.applications()) {
            application
                    .endpoints()
                    .forEach(endpoint -> offered.computeIfAbsent(endpoint.member(), first -> new Offered())
                            .add(application.name(), endpoint.address()));
        }
        Map<String, Instant> departures = fleet.departures();
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode list = answer.putArray("machines");
        for (MemberListing listing : access.directory().members()) {
            ObjectNode row = list.addObject().put("name", listing.name()).put("role", listing.role());
            row.put("id", listing.credential()).put("joined-by", listing.joinedBy());
            row.put("state", listing.present().isEmpty() ? "away" : listing.hasPresentSecret() ? "up" : "old-secret");
            listing.present().ifPresent(member -> row.put("address", AddressText.of(member.address())));
            ClaimsJson.write(listing.claims(), row.putObject("limits"));
            row.put("tenant", !listing.claims().isOperator());
            MemberStatus member =
                    listing.present().map(present -> members.get(present.id())).orElse(null);
            String host = member == null ? listing.name() : member.host();
            row.put("host", host).put("self", member != null && member.self());
            row.put(
                    "service",
                    shared.get()
                            .member(host, member == null ? host : member.handle())
                            .name()
                            .toLowerCase(Locale.ROOT));
            if (member != null) {
                describe(member, offered.getOrDefault(member.handle(), new Offered()), loadBalancers, row);
            } else if (listing.present().isEmpty() && departures.containsKey(host)) {
                row.put("last-seen", departures.get(host).toString());
            }
        }
        return answer;
    }

    private void describe(MemberStatus member, Offered offered, List<HostReport.Entry> loadBalancers, ObjectNode row) {
        row.put("member", member.handle()).put("application-count", offered.count);
        offered.first.forEach(row.putArray("applications")::add);
        InetAddress address = host(member.address());
        boolean here = address != null && (address.isLoopbackAddress() || HostAddresses.isLocal(address));
        if (offered.tunnelled) {
            row.put("path", "tunnel");
        } else if (member.self() || here) {
            row.put("path", "local");
        } else if (offered.remote || member.role() == Role.LOAD_BALANCER) {
            row.put("path", "direct");
        }
        Optional.ofNullable(versions.get(member.id())).ifPresent(version -> row.put("version", version));
        conditions
                .hostLoad(member.id())
                .ifPresent(load -> row.put("cpu", TrafficStats.rounded(load.cpu()))
                        .put("memory", TrafficStats.rounded(load.memory())));
        int inFlight = 0;
        for (HostReport.Entry report : loadBalancers) {
            inFlight += report.inFlight().getOrDefault(member.handle(), 0);
            if (report.id().equals(member.id())) {
                row.put("version", report.version());
                report.cpu().ifPresent(cpu -> row.put("cpu", cpu));
                report.memory().ifPresent(memory -> row.put("memory", memory));
            }
        }
        row.put("in-flight", inFlight);
    }

    /** @param address with a port */
    private static @Nullable InetAddress host(String address) {
        return IpLiteral.parse(address.substring(0, Math.max(0, address.lastIndexOf(':'))))
                .orElse(null);
    }
}
