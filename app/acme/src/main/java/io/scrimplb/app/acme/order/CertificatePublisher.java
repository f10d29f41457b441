package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.certificates.CertificateEntry;
import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.certificates.CertificateRegistry;
import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.membership.Claims;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Hands ordered certificates and challenges to the proxy, through the {@link CertificateRegistry}, and updates the
 * {@link WantedCertificates}. That goes through all hosts, so it is done once for many changes. Only for the event
 * thread.
 */
final class CertificatePublisher {
    private final CertificateRegistry registry;
    private final AcmeState state;
    private final AcmeSettings settings;
    private Map<String, Claims> held = Map.of();
    private boolean stale;

    CertificatePublisher(CertificateRegistry registry, AcmeState state, AcmeSettings settings) {
        this.registry = registry;
        this.state = state;
        this.settings = settings;
    }

    /** @param hosts that applications hold at TLS listeners, in lower case, each with the rights of its owner */
    void held(Map<String, Claims> hosts) {
        stale |= !hosts.equals(held);
        held = hosts;
    }

    Optional<Claims> rights(String host) {
        return Optional.ofNullable(held.get(host));
    }

    /** Has to be called after a change of certificates or orders. The next {@link #refreshIfStale} publishes it. */
    void markStale() {
        stale = true;
    }

    void refreshIfStale() {
        if (stale) {
            refresh();
        }
    }

    /** Publishes the challenges at once, because an authority or another load balancer is waiting for them. */
    void publishChallenges() {
        registry.challenges(state.challenges().specs());
    }

    /** Decides again which certificates are wanted, and publishes all. */
    void refresh() {
        stale = false;
        Set<String> files = registry.hostsOfValid(CertificateSource.FILE);
        Set<String> valid = state.certificates().validHosts(state.now());
        state.wanted(WantedCertificates.of(
                held.keySet(), files, valid, settings.dns().isPresent(), settings.hasPrivateAuthority()));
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
                        host, problem(host).orElse(CoreProblem.CERTIFICATE_BEING_ORDERED.about(host))));
            }
        }
        state.wanted().refused().forEach((host, why) -> {
            if (!shown.contains(host)) {
                entries.add(CertificateEntry.missing(host, why));
            }
        });
        registry.replace(CertificateSource.ACME, entries);
        publishChallenges();
    }

    /**
     * Whether clients get to see the ordered certificate of a host. If another certificate covers the host too, the
     * ordered one must be wanted and valid: an old order must not hide a newer file, and an expired certificate must
     * not hide a valid one.
     *
     * @param files names in the operator's certificate files that are valid now
     * @param valid hosts with an ordered certificate that is valid now
     */
    static boolean isShown(String host, boolean wanted, Set<String> files, Set<String> valid) {
        boolean covered = CertificateNames.covers(files, host) || valid.contains(CertificateNames.wildcard(host));
        return !covered || (wanted && valid.contains(host));
    }

    private Optional<Problem> problem(String host) {
        HostRecord record = state.ledger().host(host);
        return record.reason().isEmpty()
                ? Optional.empty()
                : Optional.of(AcmeProblem.ACME_ORDER_FAILED.about(
                        host,
                        record.reason(),
                        state.ledger().nextAttempt(host, state.now()).truncatedTo(ChronoUnit.SECONDS)));
    }
}
