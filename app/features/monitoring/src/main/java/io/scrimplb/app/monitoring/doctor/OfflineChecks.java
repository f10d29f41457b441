package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.load.CertificateFiles;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.PortOwner;
import io.scrimplb.app.roles.balancer.ListenAddresses;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.provider.SeedProviders;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The {@code scrimp doctor} checks that determine whether a process could start. They are used when no process is
 * running.
 */
public final class OfflineChecks {
    private static final int HTTP = 80;
    private static final int HTTPS = 443;
    private static final String CLIENTS = "clients";

    private OfflineChecks() {}

    /**
     * Returns the checks for a configuration.
     *
     * @param role the role that would be started on this machine
     */
    public static Doctor of(LoadedConfig loaded, Role role) {
        List<Check> steps = new ArrayList<>();
        steps.add(new Check("configuration", () -> configuration(loaded)));
        steps.add(new Check("ports", () -> ports(loaded.config(), role)));
        steps.add(new Check(SeedCheck.NAME, () -> seeds(loaded.config())));
        if (role == Role.LOAD_BALANCER) {
            steps.add(new Check(CertificateCheck.NAME, () -> certificates(loaded)));
        }
        return new Doctor(steps);
    }

    private static List<Problem> configuration(LoadedConfig loaded) {
        List<Problem> findings = new ArrayList<>();
        findings.add(loaded.file()
                .map(file -> DoctorFinding.CONFIGURATION_VALID.of(arg("file", file)))
                .orElse(DoctorFinding.CONFIGURATION_DEFAULT.of()));
        loaded.skipped().forEach(problem -> findings.add(DoctorFinding.CONFIGURATION_ERROR.of(arg("error", problem))));
        loaded.warnings()
                .forEach(warning -> findings.add(DoctorFinding.CONFIGURATION_WARNING.of(arg("warning", warning))));
        loaded.readApplicationFiles(ProcessSearch.stateFiles(loaded)).forEach(reading -> {
            reading.problems()
                    .forEach(problem -> findings.add(DoctorFinding.CONFIGURATION_ERROR.of(arg("error", problem))));
            reading.warnings()
                    .forEach(warning -> findings.add(DoctorFinding.CONFIGURATION_WARNING.of(arg("warning", warning))));
        });
        return findings;
    }

    private static List<Problem> certificates(LoadedConfig loaded) {
        CertificateFiles.Check check = CertificateFiles.check(loaded, Instant.now());
        List<Problem> findings = new ArrayList<>();
        check.problems()
                .forEach(problem -> findings.add(DoctorFinding.CERTIFICATE_FILE_ERROR.of(arg("error", problem))));
        check.warnings()
                .forEach(warning -> findings.add(DoctorFinding.CERTIFICATE_FILE_WARNING.of(arg("warning", warning))));
        int files = loaded.config().loadBalancer().tls().certificates().size();
        if (findings.isEmpty() && files > 0) {
            findings.add(DoctorFinding.CERTIFICATE_FILES_VALID.of());
        }
        return findings;
    }

    private static List<Problem> seeds(ScrimpConfig config) throws Exception {
        SeedProvider provider = SeedProviders.create(
                config.seedSource().provider(), config.seedSource().providerConfig());
        return new SeedCheck(provider, Optional::empty, config.loadBalancer().pushPeriod(), Clock.systemUTC()).run();
    }

    private static List<Problem> ports(ScrimpConfig config, Role role) {
        Map<ListenPort, String> wanted = new TreeMap<>();
        List<Problem> findings = new ArrayList<>();
        var listen = new ListenAddresses(config.loadBalancer());
        if (role == Role.LOAD_BALANCER) {
            addClientPorts(config, wanted);
            wanted.put(ListenPort.tcp(config.cluster().portFor(role)), "members");
            listen.missing().forEach(missing -> findings.add(missing.withMachine("this machine")));
        }
        wanted.remove(ListenPort.tcp(0));
        List<InetAddress> everywhere = List.of(ListenDefaults.wildcard());
        List<InetAddress> forClients = listen.orElse(everywhere.get(0)).stream()
                .filter(HostAddresses::canBind)
                .toList();
        List<String> free = new ArrayList<>();
        wanted.forEach((port, purpose) -> (purpose.equals(CLIENTS) ? forClients : everywhere)
                .stream()
                        .flatMap(address -> tryToBind(address, port, purpose).stream())
                        .findFirst()
                        .ifPresentOrElse(findings::add, () -> free.add(port + " (" + purpose + ")")));
        if (!free.isEmpty()) {
            findings.add(0, DoctorFinding.PORTS_FREE.of(arg("ports", String.join(", ", free))));
        }
        return findings;
    }

    private static void addClientPorts(ScrimpConfig config, Map<ListenPort, String> to) {
        TlsConfig tls = config.loadBalancer().tls();
        to.put(ListenPort.tcp(tls.on() ? HTTPS : HTTP), CLIENTS);
        if (tls.on() && tls.redirect().way() != TlsConfig.Redirect.Way.OFF) {
            int port = tls.redirect().port();
            to.put(ListenPort.tcp(port == 0 ? HTTP : port), CLIENTS);
        }
        for (Application application : config.loadBalancer().staticBackends()) {
            if (application.listenPort() != null) {
                to.put(ListenPort.of(application.listenPort(), application.protocol()), CLIENTS);
            }
        }
    }

    /** Tries to bind a port. Returns a problem with a suggested fix, or empty on success. */
    private static Optional<Problem> tryToBind(InetAddress address, ListenPort port, String purpose) {
        try {
            if (port.udp()) {
                new DatagramSocket(port.number(), address).close();
            } else {
                try (ServerSocket probe = new ServerSocket()) {
                    probe.setReuseAddress(true);
                    probe.bind(new InetSocketAddress(address, port.number()));
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            if (ConnectFailures.isDenied(e)) {
                return Optional.of(DoctorFinding.PORT_PRIVILEGED.of(
                        arg("port", port), arg("purpose", purpose), arg("number", port.number())));
            }
            if (ConnectFailures.isPortInUse(e)) {
                String owner = PortOwner.of(port.number(), port.udp()).orElse("another program");
                return Optional.of(DoctorFinding.PORT_OCCUPIED.of(
                        arg("port", port), arg("purpose", purpose), arg("program", owner)));
            }
            return Optional.of(DoctorFinding.PORT_UNUSABLE.of(
                    arg("port", port), arg("purpose", purpose), arg("error", String.valueOf(e.getMessage()))));
        }
    }
}
