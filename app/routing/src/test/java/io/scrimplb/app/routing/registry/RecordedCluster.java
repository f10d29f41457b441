package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfigReader;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Translates the events of {@link RoutingRecordingTest} into calls of the registry, and its decisions into text. When
 * the types of the registry change, this class changes with them, and the test and its recordings do not.
 */
final class RecordedCluster {
    private final TestCluster cluster = new TestCluster();
    private final Map<String, StaticBackend> statics = new TreeMap<>();
    private final Map<String, String> settings = new TreeMap<>();
    private final Map<String, String> leases = new HashMap<>();
    private final Set<InetAddress> deadHosts = new HashSet<>();
    private long revision;

    /** An application as a user would write it. The settings are JSON. */
    record Definition(
            String name,
            String protocol,
            List<String> domains,
            String path,
            @Nullable Integer listenPort,
            @Nullable String version,
            int weight,
            @Nullable String settings) {}

    void join(String member) {
        cluster.joinBackends(member);
    }

    /** The tenant is the domain of the member's join token, or empty if the member has the cluster's secret. */
    void announce(String member, String tenant, List<Definition> definitions, boolean leaving) {
        List<Application> applications =
                definitions.stream().map(RecordedCluster::application).toList();
        cluster.announce(
                member,
                claims(tenant),
                new Announcement(++revision, null, applications, leaving, TunnelMode.OFF, true));
    }

    void suspect(String member) {
        cluster.see(member);
    }

    /** The member is out of sight, but its applications still accept connections. */
    void disconnect(String member) {
        cluster.leave(member);
    }

    void crash(String member) {
        deadHosts.add(cluster.endpoint(member).getAddress());
        cluster.leave(member);
    }

    void pass(Duration time) {
        cluster.pass(time);
    }

    void putStatic(String address, Definition definition) {
        Application parsed = application(definition);
        statics.put(
                definition.name(),
                new StaticBackend(
                        Application.named(definition.name())
                                .withProtocol(parsed.protocol())
                                .withDomains(definition.domains())
                                .withPaths(List.of(definition.path()))
                                .withListenPort(definition.listenPort())
                                .withVersion(definition.version())
                                .withWeight(definition.weight())
                                .withOptions(parsed.options()),
                        List.of(new InetSocketAddress(address, 80))));
        cluster.registry.staticApplications(List.copyOf(statics.values()));
    }

    void removeStatic(String name) {
        statics.remove(name);
        cluster.registry.staticApplications(List.copyOf(statics.values()));
    }

    void lease(String address, String tenant, Definition definition) {
        InetAddress host = TestCluster.address(address);
        Application application = application(definition);
        String id = LeasedEndpoint.id(definition.name(), host, application.applicationPort(), claims(tenant));
        leases.put(address, id);
        cluster.registry.leased(
                new LeasedEndpoint(id, host, application, new MemberFacts(claims(tenant), Optional.of(host))));
    }

    void endLease(String address, boolean deleted) {
        Optional.ofNullable(leases.remove(address)).ifPresent(id -> cluster.registry.leaseEnded(id, deleted));
    }

    /** Replaces an operator's document about an application. */
    void configure(String name, String json) {
        settings.put(name, json);
        cluster.registry.policy(TestCluster.policy(
                SharedConfigReader.read(Map.of("applications", settings)).config(), Map.of()));
    }

    /** Answers the connection checks that are due, and then describes the routes and the problems. */
    SortedSet<String> observe() {
        for (InetSocketAddress endpoint : cluster.registry.endpointsToCheck()) {
            cluster.registry.checked(endpoint, !deadHosts.contains(endpoint.getAddress()));
        }
        ProxySpec spec = cluster.registry.spec();
        Map<String, String> upstreams =
                spec.upstreams().stream().collect(Collectors.toMap(UpstreamSpec::name, RecordedCluster::describe));
        SortedSet<String> lines = new TreeSet<>();
        for (var route : spec.routes()) {
            for (String path : route.pathPrefixes()) {
                lines.add("http :" + route.listener() + " " + route.host() + path + " -> "
                        + upstreams.get(route.upstream()));
            }
        }
        for (var listener : spec.listeners()) {
            if (listener instanceof TcpListenerSpec tcp) {
                lines.add("tcp :" + tcp.address().getPort() + " -> " + upstreams.get(tcp.upstream()));
            } else if (listener instanceof UdpListenerSpec udp) {
                lines.add("udp :" + udp.address().getPort() + " -> " + upstreams.get(udp.upstream()));
            }
        }
        cluster.problems().forEach(problem -> lines.add("problem " + problem));
        return lines;
    }

    private static String describe(UpstreamSpec upstream) {
        List<String> endpoints = upstream.endpoints().stream()
                .map(RecordedCluster::describe)
                .sorted()
                .toList();
        List<String> shares = upstream.split().groups().stream()
                .map(group -> new TreeSet<>(group.versions()) + " " + group.percent() + "%")
                .toList();
        return UpstreamSpec.localName(upstream.name()) + " " + endpoints
                + (shares.isEmpty() ? "" : " shares " + shares)
                + (upstream.filters().isEmpty()
                        ? ""
                        : " filters "
                                + upstream.filters()
                                        .toString()
                                        .replace("Spec[", "[")
                                        .replace("\n", ""));
    }

    private static String describe(EndpointSpec endpoint) {
        return endpoint.address().getHostString() + ":" + endpoint.address().getPort() + " weight " + endpoint.weight()
                + " " + endpoint.state().name().toLowerCase(Locale.ROOT)
                + (endpoint.version().isEmpty() ? "" : " version " + endpoint.version())
                + (endpoint.suspected() ? " suspected" : "")
                + (endpoint.leaving() ? " leaving" : "");
    }

    private static Claims claims(String tenant) {
        return tenant.isEmpty() ? Claims.UNLIMITED : TestCluster.token(tenant, "*." + tenant);
    }

    private static Application application(Definition definition) {
        return Application.named(definition.name())
                .withProtocol(ApplicationProtocol.valueOf(definition.protocol().toUpperCase(Locale.ROOT)))
                .withDomains(definition.domains())
                .withPaths(List.of(definition.path()))
                .withListenPort(definition.listenPort())
                .withPort(3000)
                .withVersion(definition.version())
                .withWeight(definition.weight())
                .withOptions(ApplicationOptions.NONE.withSettings(definition.settings()));
    }
}
