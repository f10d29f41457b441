package io.scrimplb.app.fleet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One load balancer of a tree without threads and sockets: its real registry, ports and announcement. */
final class SimulatedLevel {

    private static final WireCodec CODEC = new WireCodec();

    final TestCluster cluster = new TestCluster();
    final Map<BranchAnnouncement.EndpointName, BranchAnnouncement.Fitness> unfit = new HashMap<>();

    private final String name;
    private final Member self;
    private final ParentPorts ports =
            new ParentPorts(new PortRange(20_000, 29_999), InetAddress.getLoopbackAddress(), Map.of());
    private final Map<SimulatedLevel, List<Application>> told = new HashMap<>();
    private long revision;

    /** Announcements that it got from children, and their bytes. */
    int received;

    long receivedBytes;

    SimulatedLevel(String name) {
        this.name = name;
        // Every TestCluster calls itself the same, so it gets a second load balancer with a name of its own.
        cluster.joinLoadBalancer(name);
        self = cluster.member(name);
    }

    /** The spec with the ports for parents. */
    ProxySpec spec() {
        return ports.extend(
                cluster.registry.spec(),
                cluster.registry.plan().served(),
                TestCluster.NO_CERTIFICATES.fallback(),
                cluster.clock.instant());
    }

    BranchAnnouncement announcement() {
        spec();
        return BranchAnnouncement.of(self, cluster.registry.plan().served(), ports.ports(), unfit);
    }

    /** Sends the announcement over the wire if it has changed, and returns whether it has. */
    boolean announceTo(SimulatedLevel parent, Claims rights) {
        List<Application> next = announcement().applications();
        List<Application> before = told.put(parent, next);
        if (next.equals(before)) {
            return false;
        }
        if (before == null) {
            parent.cluster.joinBackends(name);
        }
        MemberDocument document = AnnouncementCodec.encode(new Announcement(++revision, null, next));
        byte[] bytes = CODEC.encode(new WireMessage.Announce(document));
        Announcement read = AnnouncementCodec.decode(document, rights);
        assertThat(read.refusals()).isEmpty();
        parent.cluster.announce(name, rights, read);
        parent.received++;
        parent.receivedBytes += bytes.length;
        return true;
    }

    boolean announceTo(SimulatedLevel parent) {
        return announceTo(parent, Claims.UNLIMITED);
    }

    UpstreamSpec upstream(String application) {
        return cluster.registry.spec().upstreams().stream()
                .filter(upstream -> upstream.name().equals(application))
                .findFirst()
                .orElseThrow();
    }

    static Application application(String name, @Nullable String version, @Nullable String settings) {
        return Application.named(name)
                .withDomains(List.of(name + ".example.com"))
                .withPort(3000)
                .withVersion(version)
                .withOptions(ApplicationOptions.NONE.withSettings(TestSettings.of(settings)));
    }
}
