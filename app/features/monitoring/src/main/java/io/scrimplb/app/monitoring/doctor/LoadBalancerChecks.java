package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.HostReport;
import io.scrimplb.app.monitoring.report.TrafficHistory;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.roles.balancer.ListenAddresses;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The {@code scrimp doctor} checks for a load balancer. Each check runs on its own thread and gets fresh values from
 * the suppliers.
 */
public final class LoadBalancerChecks {
    private final Supplier<Status> status;
    private final Supplier<ClusterView> members;
    private final Supplier<LoadBalancerConfig> config;
    private final ProxyEngine proxy;
    private final FleetView fleet;
    private final TrafficHistory history;
    private final Supplier<ProxySpec> spec;

    public LoadBalancerChecks(
            Supplier<Status> status,
            Supplier<ClusterView> members,
            Supplier<LoadBalancerConfig> config,
            ProxyEngine proxy,
            FleetView fleet,
            TrafficHistory history,
            Supplier<ProxySpec> spec) {
        this.status = status;
        this.members = members;
        this.config = config;
        this.proxy = proxy;
        this.fleet = fleet;
        this.history = history;
        this.spec = spec;
    }

    public Doctor doctor(SeedCheck seeds, FeatureContext features) {
        return new Doctor(
                () -> fleet.problems().stream().map(ProblemEntry::toProblem).toList(),
                () -> List.of(
                        new Check(
                                Doctor.CLUSTER,
                                () -> List.of(machines(members.get().members()))),
                        new Check("ports", this::ports),
                        new Check("versions", this::versions),
                        new Check(SeedCheck.NAME, seeds::run),
                        new Check(EndpointCheck.NAME, this::applications),
                        new Check(AuthCheck.NAME, this::auth),
                        new Check(Doctor.REQUESTS, this::requests),
                        new Check(
                                CertificateCheck.NAME,
                                () -> CertificateCheck.run(status.get().certificates(), Instant.now())),
                        new Check(
                                DomainCheck.NAME,
                                () -> domains(seeds, status.get().applications())),
                        new Check("limits", this::limits),
                        new Check(EndpointCheck.NAME, features::examine),
                        new Check("memory", ProcessCheck::memory),
                        new Check(DiskCheck.NAME, () -> disk(config.get())),
                        new Check(Doctor.ALERTS, this::alerts)),
                Doctor.LIMIT);
    }

    /**
     * Returns the checks of what clients need in order to use one application.
     *
     * @param acme whether certificates are ordered automatically
     */
    public Doctor doctorOf(String name, SeedCheck seeds, boolean acme) {
        Status now = status.get();
        List<ApplicationStatus> named = now.applications().stream()
                .filter(application -> application.name().equals(name))
                .toList();
        Set<Integer> httpsPorts = now.listeners().stream()
                .filter(listener -> listener.protocol().equals("https"))
                .map(listener -> listener.port().number())
                .collect(Collectors.toSet());
        List<String> hosts = named.stream()
                .flatMap(application -> application.routes().stream())
                .filter(route -> route.kind() == Route.Kind.HTTP && httpsPorts.contains(route.port()))
                .map(Route::host)
                .filter(host -> !host.equals("*"))
                .distinct()
                .toList();
        return new Doctor(List.of(
                new Check(EndpointCheck.NAME, () -> EndpointCheck.runAfterChange(named, now.problemsOf(name))),
                new Check(DomainCheck.NAME, () -> domains(seeds, named)),
                new Check(
                        CertificateCheck.NAME,
                        () -> hosts.stream()
                                .flatMap(host -> CertificateCheck.ofHost(host, now.certificates(), acme).stream())
                                .toList())));
    }

    /** Reports applications that are slower than usual on this load balancer. */
    private List<Problem> requests() {
        List<Problem> findings = new ArrayList<>();
        for (String slow : history.slow()) {
            findings.add(DoctorFinding.REQUESTS_SLOW.of(arg("measurement", slow)));
        }
        return findings.isEmpty() ? List.of(DoctorFinding.REQUESTS_NORMAL.of()) : findings;
    }

    private List<Problem> auth() {
        return AuthCheck.run(spec.get(), address -> AuthCheck.listensEverywhere(address.getPort()));
    }

    private List<Problem> limits() {
        long connections = proxy.traffic().listeners().stream()
                .mapToLong(ListenerCounters::connections)
                .sum();
        return ProcessCheck.limits(connections, config.get().limits().connections());
    }

    private static List<Problem> disk(LoadBalancerConfig settings) {
        Map<String, Path> paths = new LinkedHashMap<>();
        paths.put("certificates and the shared configuration", settings.tls().statePath());
        AccessLogConfig accessLog = settings.section(AccessLogConfig.class).orElseThrow();
        if (accessLog.format() != AccessLogConfig.Format.OFF) {
            accessLog.file().ifPresent(file -> paths.put("the access log", file));
        }
        return DiskCheck.run(paths);
    }

    /**
     * Reports the number of load balancers and backends. A cluster with one load balancer and only local backends is
     * reported as a single machine.
     */
    static Problem machines(List<Member> members) {
        long balancers = members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .count();
        long backends = members.size() - balancers;
        return balancers == 1 && isOneMachine(members)
                ? DoctorFinding.SINGLE_MACHINE.of()
                : DoctorFinding.CLUSTER_MEMBERS.of(
                        arg("balancers", balancers + (balancers == 1 ? " load balancer" : " load balancers")),
                        arg("backends", backends + (backends == 1 ? " backend" : " backends")));
    }

    /** Returns whether all members run on the same machine, judging by their names and addresses. */
    static boolean isOneMachine(List<Member> members) {
        long addresses = members.stream()
                .map(member -> member.address().getAddress())
                .filter(address -> address == null || !address.isLoopbackAddress())
                .distinct()
                .count();
        return addresses <= 1
                && members.stream()
                        .anyMatch(host -> members.stream()
                                .allMatch(member -> member.name().equals(host.name())));
    }

    private List<Problem> alerts() {
        return List.of(
                config.get().section(AlertConfig.class).orElseThrow().webhooks().isEmpty()
                        ? DoctorFinding.NO_WEBHOOKS.of()
                        : DoctorFinding.WEBHOOKS_WORKING.of());
    }

    private List<Problem> ports() {
        return PortCheck.run(
                status.get().listeners(), members.get().self().address().getPort());
    }

    private List<Problem> versions() {
        PeerView view = PeerView.of(members.get(), List.of());
        String own = Version.current();
        List<Problem> findings = new ArrayList<>();
        for (HostReport.Entry host : fleet.hosts()) {
            String name = view.displayNames().get(host.id());
            if (name != null && !host.id().equals(view.self().id())) {
                findings.add(
                        host.version().equals(own)
                                ? DoctorFinding.VERSIONS_AGREE.of(arg("peer", name), arg("version", own))
                                : DoctorFinding.VERSIONS_DIFFER.of(
                                        arg("peer", name), arg("other", host.version()), arg("version", own)));
            }
        }
        return findings;
    }

    private List<Problem> applications() {
        Status now = status.get();
        return EndpointCheck.run(
                now.applications(), EndpointCheck.troubled(now.problems()), EndpointCheck.CONNECT_TIMEOUT);
    }

    private List<Problem> domains(SeedCheck seeds, List<ApplicationStatus> applications)
            throws InterruptedException, SocketException {
        Set<InetAddress> own = new HashSet<>();
        NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .forEach(own::add);
        members.get().loadBalancers().forEach(member -> own.add(member.address().getAddress()));
        try {
            // A domain is also set up correctly if it points to a seed address. The seed list may contain the load
            // balancers' public addresses, which need not appear on any network interface.
            for (Seed seed : seeds.provider().seeds()) {
                InetSocketAddress address = new InetSocketAddress(seed.address(), seed.port());
                if (!address.isUnresolved()) {
                    own.add(address.getAddress());
                }
            }
        } catch (SeedException e) {
            // Continue without the seed addresses. SeedCheck reports this failure.
        }
        own.removeIf(new ListenAddresses(config.get())::leavesOut);
        return DomainCheck.run(DomainCheck.domains(applications), own, InetAddress::getAllByName, DomainCheck.TIMEOUT);
    }
}
