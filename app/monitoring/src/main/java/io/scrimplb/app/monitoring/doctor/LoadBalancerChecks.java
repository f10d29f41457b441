package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.process.Version;
import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.TrafficHistory;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.membership.ClusterView;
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

/** What {@code scrimp doctor} checks at a load balancer. Each check asks the suppliers anew, on a thread of its own. */
public record LoadBalancerChecks(
        Supplier<AdminStatus> status,
        Supplier<ClusterView> members,
        Supplier<LoadBalancerConfig> config,
        ProxyEngine proxy,
        FleetView fleet,
        TrafficHistory history,
        Supplier<ProxySpec> spec) {
    private static final String REQUESTS = KnownProblems.REQUESTS;

    public Doctor doctor(PeerProbe others, SeedCheck seeds) {
        return new Doctor(
                () -> KnownProblems.of(fleet.problems()),
                () -> List.of(
                        new Check(KnownProblems.CLUSTER, this::cluster),
                        new Check("ports", () -> ports(new PortCheck(others, Version.current()))),
                        new Check(SeedCheck.NAME, seeds::run),
                        new Check(EndpointCheck.NAME, this::applications),
                        new Check(AuthCheck.NAME, this::auth),
                        new Check(REQUESTS, this::requests),
                        new Check(
                                CertificateCheck.NAME,
                                () -> CertificateCheck.run(status.get().certificates(), Instant.now())),
                        new Check(DomainCheck.NAME, () -> domains(seeds)),
                        new Check("limits", this::limits),
                        new Check("memory", ProcessCheck::memory),
                        new Check(DiskCheck.NAME, () -> disk(config.get())),
                        new Check(KnownProblems.ALERTS, this::alerts)),
                Doctor.LIMIT);
    }

    /** What is slow here. */
    private List<Diagnosis> requests() {
        List<Diagnosis> findings = new ArrayList<>();
        for (String slow : history.slow()) {
            findings.add(
                    Diagnosis.warning(REQUESTS, slow + "; look at its log, and at what it uses, such as a database"));
        }
        return findings.isEmpty()
                ? List.of(Diagnosis.ok(REQUESTS, "no application fails many of them or is slower than usual"))
                : findings;
    }

    private List<Diagnosis> auth() {
        return AuthCheck.run(spec.get(), address -> AuthCheck.listensEverywhere(address.getPort()));
    }

    private List<Diagnosis> limits() {
        long connections = proxy.traffic().listeners().stream()
                .mapToLong(ListenerCounters::connections)
                .sum();
        return ProcessCheck.limits(connections, config.get().limits().connections());
    }

    private static List<Diagnosis> disk(LoadBalancerConfig settings) {
        Map<String, Path> paths = new LinkedHashMap<>();
        paths.put("certificates and the shared configuration", settings.tls().statePath());
        AccessLogConfig accessLog = settings.section(AccessLogConfig.class).orElseThrow();
        if (accessLog.format() != AccessLogConfig.Format.OFF) {
            accessLog.file().ifPresent(file -> paths.put("the access log", file));
        }
        return DiskCheck.run(paths);
    }

    private List<Diagnosis> cluster() {
        int balancers = members.get().count(Role.LOAD_BALANCER);
        int backends = members.get().count(Role.BACKEND);
        return List.of(Diagnosis.ok(
                KnownProblems.CLUSTER,
                balancers
                        + (balancers == 1 ? " load balancer and " : " load balancers and ")
                        + backends
                        + (backends == 1 ? " backend" : " backends")));
    }

    private List<Diagnosis> alerts() {
        return List.of(Diagnosis.ok(
                KnownProblems.ALERTS,
                config.get().section(AlertConfig.class).orElseThrow().webhooks().isEmpty()
                        ? "nobody is told of incidents, because there is no webhook"
                        : "no webhook refuses them"));
    }

    private List<Diagnosis> ports(PortCheck check) {
        return check.run(
                status.get().listeners(), members.get().self().address().getPort(), Http3Check.of(proxy));
    }

    private List<Diagnosis> applications() {
        AdminStatus now = status.get();
        return EndpointCheck.run(now.applications(), KnownProblems.applications(now.problems()));
    }

    private List<Diagnosis> domains(SeedCheck seeds) throws InterruptedException, SocketException {
        Set<InetAddress> own = new HashSet<>();
        NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .forEach(own::add);
        members.get().members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .forEach(member -> own.add(member.address().getAddress()));
        try {
            // The seeds have the public addresses if the load balancers find them out.
            for (Seed seed : seeds.provider().seeds()) {
                InetSocketAddress address = new InetSocketAddress(seed.address(), seed.port());
                if (!address.isUnresolved()) {
                    own.add(address.getAddress());
                }
            }
        } catch (SeedException e) {
            // The check of the seeds reports it.
        }
        return DomainCheck.run(DomainCheck.domains(status.get().applications()), own, InetAddress::getAllByName);
    }
}
