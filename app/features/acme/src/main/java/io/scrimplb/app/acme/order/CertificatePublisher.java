package io.scrimplb.app.acme.order;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import java.net.InetAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Publishes ACME certificates and challenges to the proxy through the {@link CertificateRegistry}, and updates the
 * {@link WantedCertificates}. Changes are batched, because each update iterates over all hosts. Confined to the event
 * thread.
 */
final class CertificatePublisher {
    private final CertificateRegistry registry;
    private final AcmeState state;
    private final AcmeSettings settings;
    private Map<String, Claims> held = Map.of();
    private Optional<InetAddress> advertised = Optional.empty();
    private boolean stale;

    CertificatePublisher(CertificateRegistry registry, AcmeState state, AcmeSettings settings) {
        this.registry = registry;
        this.state = state;
        this.settings = settings;
    }

    /**
     * Sets the hosts that may need certificates.
     *
     * @param hosts maps each HTTPS host, in lower case, to the permissions of the application that serves it
     */
    void setHosts(Map<String, Claims> hosts) {
        stale |= !hosts.equals(held);
        held = hosts;
    }

    /** Sets the address at which the other members reach this load balancer. */
    void setAdvertisedAddress(InetAddress address) {
        advertised = Optional.of(address);
        stale = true;
    }

    Optional<Claims> rights(String host) {
        return Optional.ofNullable(held.get(host));
    }

    /** Must be called after certificates or orders change. The next {@link #refreshIfStale} publishes the change. */
    void markStale() {
        stale = true;
    }

    void refreshIfStale() {
        if (stale) {
            refresh();
        }
    }

    /** Publishes the challenges immediately, because the CA or another load balancer is waiting for them. */
    void publishChallenges() {
        registry.setChallenges(state.challenges().specs());
    }

    /**
     * Recomputes which hosts need an automatic certificate, and passes all certificates and challenges to the proxy.
     */
    void refresh() {
        stale = false;
        Set<String> files = registry.hostsCoveredByOperator();
        Set<String> valid = state.certificates().validHosts(state.now());
        state.setWanted(WantedCertificates.of(
                        held.keySet(),
                        files,
                        valid,
                        host -> settings.dns().apply(host).isPresent(),
                        settings.privateAuthority())
                .withOnlyGranted(held));
        List<CertificateEntry> entries = new ArrayList<>();
        Set<String> shown = new HashSet<>();
        for (IssuedCertificate certificate : state.certificates().all()) {
            String host = certificate.host();
            boolean wanted = state.wanted().hosts().contains(host);
            if (isShown(host, wanted, files, valid)) {
                shown.add(host);
                entries.add(new CertificateEntry(
                        host, Optional.of(certificate.spec()), wanted ? problem(host) : Optional.empty()));
            }
        }
        for (String host : state.wanted().hosts()) {
            if (!shown.contains(host)) {
                entries.add(CertificateEntry.missing(
                        host, problem(host).orElse(PlatformProblem.CERTIFICATE_BEING_ORDERED.about(host))));
            }
        }
        state.wanted().refused().forEach((host, why) -> {
            if (!shown.contains(host)) {
                entries.add(CertificateEntry.missing(host, why));
            }
        });
        entries.sort(Comparator.comparingInt(entry -> rank(entry.name())));
        registry.replace(CertificateSource.ACME, entries);
        publishChallenges();
    }

    /**
     * Returns whether to serve the host's ACME certificate. A certificate that is expired or no longer renewed is a
     * last resort: any valid wildcard or certificate file is preferred.
     *
     * @param wanted whether the certificate is still renewed automatically
     * @param files the host names of {@link CertificateRegistry#hostsCoveredByOperator}
     * @param valid the hosts that have a valid ACME certificate
     */
    static boolean isShown(String host, boolean wanted, Set<String> files, Set<String> valid) {
        boolean covered = CertificateNames.covers(files, host) || valid.contains(CertificateNames.wildcard(host));
        return !covered || (wanted && valid.contains(host));
    }

    /**
     * Ranks host names before IP addresses, because the first certificate is the default. Behind NAT, the proxy presents
     * the first certificate for an address, so our own address precedes other addresses, and unused addresses are last.
     */
    private int rank(String host) {
        Optional<InetAddress> address = IpLiteral.parseHost(host);
        if (address.isEmpty()) {
            return 0;
        }
        if (!state.wanted().hosts().contains(host)) {
            return 3;
        }
        return address.equals(advertised) ? 1 : 2;
    }

    private Optional<Problem> problem(String host) {
        if (state.isUpToDate(host)) {
            // An earlier failure no longer matters, for example after a wrong clock has been corrected.
            return Optional.empty();
        }
        Instant now = state.now();
        Instant next = state.nextAttempt(host, now);
        Instant time = next.truncatedTo(ChronoUnit.SECONDS);
        String reason = reason(host);
        if (!reason.isEmpty()) {
            return Optional.of(AcmeProblem.ACME_ORDER_FAILED.about(host, arg("error", reason), arg("time", time)));
        }
        if (state.hasCertificate(host) || !next.isAfter(now)) {
            return Optional.empty();
        }
        return Optional.of(
                state.ledger().isOutOfOrders(now)
                        ? AcmeProblem.ACME_TOO_MANY_ORDERS.about(host, arg("time", time))
                        : AcmeProblem.ACME_ORDERS_PAUSED.about(host, arg("time", time)));
    }

    /** Returns why a host's order has failed or has to wait, or an empty string. */
    private String reason(String host) {
        HostRecord record = state.ledger().host(host);
        Instant now = state.now();
        if (record.reason().isEmpty()
                && !state.hasCertificate(host)
                && record.isLostTooOften(now)
                && state.nextAttempt(host, now).isAfter(now)) {
            return "it has been lost several times this week, and the CA limits duplicates; check that "
                    + settings.state() + " keeps its files across restarts";
        }
        return record.reason();
    }
}
