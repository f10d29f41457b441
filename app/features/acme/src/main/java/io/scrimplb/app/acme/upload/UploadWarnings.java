package io.scrimplb.app.acme.upload;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Says what visitors would notice if a certificate were uploaded or removed now. Used for one request. */
final class UploadWarnings {
    /** Maximum number of hosts that a warning names. */
    private static final int MAX_LISTED = 10;

    private final CertificateRegistry certificates;
    private final TlsConfig tls;
    private final ListenDefaults listen;
    private final List<ApplicationStatus> applications;
    private final Instant now;

    UploadWarnings(
            CertificateRegistry certificates,
            TlsConfig tls,
            ListenDefaults listen,
            List<ApplicationStatus> applications,
            Instant now) {
        this.certificates = certificates;
        this.tls = tls;
        this.listen = listen;
        this.applications = applications;
        this.now = now;
    }

    List<String> forUpload(CertificateSpec added, List<CertificateSpec> replaced) {
        List<String> warnings = new ArrayList<>();
        X509Certificate leaf = added.chain().get(0);
        if (!tls.on()) {
            Stream<String> publicHosts = certificates.routedHosts().stream()
                    .filter(host -> !host.equals(Claims.ANY_DOMAIN) && !CertificateNames.isLocal(host));
            warnings.add("This turns on HTTPS for all applications."
                    + uncovered(publicHosts, added)
                            .map(hosts -> " Browsers then refuse " + hosts
                                    + " until you upload more certificates or turn on automatic ones.")
                            .orElse(""));
            ownPortsWarning().ifPresent(warnings::add);
        }
        for (CertificateSpec old : replaced) {
            uncovered(hosts(old).stream(), added)
                    .ifPresent(hosts -> warnings.add(
                            "It replaces the certificate " + old.name() + ", but does not cover " + hosts + "."));
        }
        if (certificates.isLastResort(added)) {
            warnings.add("A Cloudflare origin certificate works only for domains behind Cloudflare's proxy,"
                    + " so it will be served only for domains that have no other valid certificate.");
            return warnings;
        }
        if (hosts(added).stream().anyMatch(certificates.hostsOfValid(CertificateSource.FILE)::contains)) {
            warnings.add(
                    "A certificate file in the configuration has one of these names too, and may be served instead.");
        }
        if (CertificateRegistry.isDue(added, now)) {
            warnings.add("It expires soon, so other certificates for its names are preferred.");
        } else {
            listed(displacedBy(added))
                    .ifPresent(hosts ->
                            warnings.add("It will be served instead of the automatic certificate for " + hosts + "."));
        }
        if (!CertificateChains.isTrusted(added.chain())) {
            warnings.add("Browsers will not trust it, because its chain leads to no public CA."
                    + " A Cloudflare origin certificate works only for domains behind Cloudflare's proxy.");
        }
        if (added.chain().size() == 1 && !leaf.getIssuerX500Principal().equals(leaf.getSubjectX500Principal())) {
            warnings.add(
                    "It has no intermediate certificates. If your CA supplied any, include them, or some clients will refuse it.");
        }
        return warnings;
    }

    List<String> forRemoval(CertificateSpec removed, boolean isLast) {
        if (isLast && !tls.withUploads(false).on()) {
            return List.of("It is the last certificate, so this turns off HTTPS for all applications.");
        }
        if (certificates.isSuperseded(removed)) {
            return List.of();
        }
        boolean isLastResort = certificates.isLastResort(removed);
        Set<String> remaining = CertificateRegistry.hostsAt(
                now,
                certificates.material().certificates().stream()
                        .filter(other -> !other.chain().equals(removed.chain()))
                        .filter(other -> isLastResort || !other.lastResort()));
        List<String> affected = certificates.routedHostsOf(removed).stream()
                .filter(host -> !CertificateNames.covers(remaining, host))
                .toList();
        List<String> warnings = new ArrayList<>();
        listed(affected.stream().filter(host -> !CertificateNames.isLocal(host)))
                .map(hosts -> tls.ordersCertificates()
                        ? "Automatic certificates take over for " + hosts
                                + ". If a domain has none yet, browsers refuse it until its order succeeds."
                        : "Browsers then refuse " + hosts
                                + " until you upload another certificate or turn on automatic ones.")
                .ifPresent(warnings::add);
        listed(affected.stream().filter(CertificateNames::isLocal))
                .ifPresent(
                        hosts -> warnings.add("Browsers then accept " + hosts + " only if they trust your local CA."));
        return warnings;
    }

    private Stream<String> displacedBy(CertificateSpec added) {
        Set<String> automatic = certificates.hostsOfValid(CertificateSource.ACME);
        automatic.addAll(certificates.hostsOfValid(CertificateSource.LOCAL_CA));
        Set<String> manual = certificates.hostsCoveredByOperator();
        return certificates.routedHostsOf(added).stream()
                .filter(host -> CertificateNames.covers(automatic, host) && !CertificateNames.covers(manual, host));
    }

    private Optional<String> ownPortsWarning() {
        Set<String> names = new HashSet<>();
        Set<Integer> ports = new TreeSet<>(tls.plainPorts());
        for (ApplicationStatus application : applications) {
            for (Route route : application.routes()) {
                if (route.kind() == Route.Kind.HTTP && changesToHttps(route.port())) {
                    names.add(application.name());
                    ports.add(route.port());
                }
            }
        }
        return listed(names.stream())
                .map(sites ->
                        "The http:// addresses of " + sites + " stop working, because their own ports change to HTTPS."
                                + " To keep them, first set load-balancer-config.plain-ports to " + ports
                                + " in the configuration file, and run 'scrimp reload'.");
    }

    /** Returns whether a port stops answering plain HTTP, even with a redirect, when HTTPS is turned on. */
    private boolean changesToHttps(int port) {
        List<Integer> standard =
                List.of(listen.port(), tls.redirect().port(), listen.httpsPort(), ListenerTlsPolicy.HTTPS_PORT);
        return !standard.contains(port) && !tls.plainPorts().contains(port);
    }

    /** Lists the hosts that a certificate does not cover, or returns empty if it covers all. */
    private static Optional<String> uncovered(Stream<String> hosts, CertificateSpec certificate) {
        Set<String> covered = Set.copyOf(hosts(certificate));
        return listed(hosts.filter(host -> !CertificateNames.covers(covered, host)));
    }

    private static Optional<String> listed(Stream<String> names) {
        List<String> sorted = names.sorted().toList();
        return sorted.isEmpty() ? Optional.empty() : Optional.of(Problem.listed(sorted, MAX_LISTED));
    }

    private static List<String> hosts(CertificateSpec certificate) {
        return CertificateNames.hosts(certificate.chain().get(0));
    }
}
