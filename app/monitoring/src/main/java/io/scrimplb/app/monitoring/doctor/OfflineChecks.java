package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationDirectory;
import io.scrimplb.app.core.config.CertificateFiles;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.ScrimpConfig;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.SeedProvider;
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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What {@code scrimp doctor} checks while the process does not run: whether it could start. */
public final class OfflineChecks {
    private static final int HTTP = 80;
    private static final int HTTPS = 443;

    private OfflineChecks() {}

    /**
     * The checks for a configuration.
     *
     * @param role the role that would be started here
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

    private static List<Diagnosis> configuration(LoadedConfig loaded) {
        List<Diagnosis> findings = new ArrayList<>();
        findings.add(Diagnosis.ok(
                "configuration",
                loaded.file().map(file -> file + " can be used").orElse("no file; the defaults can be used")));
        loaded.skipped().forEach(problem -> findings.add(Diagnosis.fault("configuration", problem.toString())));
        loaded.warnings().forEach(warning -> findings.add(Diagnosis.warning("configuration", warning)));
        loaded.config().backend().applicationDirectory().ifPresent(directory -> {
            ApplicationDirectory.Reading reading = directory.read();
            reading.problems().forEach(problem -> findings.add(Diagnosis.fault("configuration", problem.toString())));
            reading.warnings().forEach(warning -> findings.add(Diagnosis.warning("configuration", warning)));
        });
        return findings;
    }

    private static List<Diagnosis> certificates(LoadedConfig loaded) {
        CertificateFiles.Check check = CertificateFiles.check(loaded, Instant.now());
        List<Diagnosis> findings = new ArrayList<>();
        check.problems().forEach(problem -> findings.add(Diagnosis.fault(CertificateCheck.NAME, problem.toString())));
        check.warnings().forEach(warning -> findings.add(Diagnosis.warning(CertificateCheck.NAME, warning)));
        int files = loaded.config().loadBalancer().tls().certificates().size();
        if (findings.isEmpty() && files > 0) {
            findings.add(Diagnosis.ok(CertificateCheck.NAME, "the files can be read, and are valid"));
        }
        return findings;
    }

    private static List<Diagnosis> seeds(ScrimpConfig config) throws Exception {
        SeedProvider provider = SeedProviders.create(
                config.seedSource().provider(), config.seedSource().providerConfig());
        return new SeedCheck(provider, Optional::empty, config.loadBalancer().pushPeriod(), Clock.systemUTC()).run();
    }

    private static List<Diagnosis> ports(ScrimpConfig config, Role role) {
        Map<ListenPort, String> wanted = new TreeMap<>();
        if (role == Role.LOAD_BALANCER) {
            clientPorts(config, wanted);
            wanted.put(ListenPort.tcp(config.cluster().portFor(role)), "the cluster");
        }
        wanted.remove(ListenPort.tcp(0));
        List<Diagnosis> findings = new ArrayList<>();
        List<String> free = new ArrayList<>();
        wanted.forEach((port, user) -> {
            String bindError = bindError(port);
            if (bindError.isEmpty()) {
                free.add(port + " (" + user + ")");
            } else {
                findings.add(Diagnosis.fault("ports", "port " + port + " for " + user + " " + bindError));
            }
        });
        if (!free.isEmpty()) {
            findings.add(0, Diagnosis.ok("ports", "free: " + String.join(", ", free)));
        }
        return findings;
    }

    private static void clientPorts(ScrimpConfig config, Map<ListenPort, String> to) {
        TlsConfig tls = config.loadBalancer().tls();
        to.put(ListenPort.tcp(tls.on() ? HTTPS : HTTP), "clients");
        if (tls.on() && tls.redirect().way() != TlsConfig.Redirect.Way.OFF) {
            int port = tls.redirect().port();
            to.put(ListenPort.tcp(port == 0 ? HTTP : port), "clients");
        }
        for (ApplicationDefinition backend : config.loadBalancer().staticBackends()) {
            Application application = backend.application();
            if (application.listenPort() != null) {
                to.put(ListenPort.of(application.listenPort(), application.protocol()), "clients");
            }
        }
    }

    /** Why a port cannot be bound, and what to do; empty if it can. */
    private static String bindError(ListenPort port) {
        try {
            if (port.udp()) {
                new DatagramSocket(port.number()).close();
            } else {
                try (ServerSocket probe = new ServerSocket()) {
                    probe.setReuseAddress(true);
                    probe.bind(new InetSocketAddress((InetAddress) null, port.number()));
                }
            }
            return "";
        } catch (IOException e) {
            String message = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
            return message.contains("denied") || message.contains("permitted")
                    ? "may not be bound by this user: run as root, or allow it with sysctl"
                            + " net.ipv4.ip_unprivileged_port_start=" + port.number()
                    : "is in use by " + PortOwner.of(port).orElse("another program")
                            + ": stop that program, or choose another port";
        }
    }
}
