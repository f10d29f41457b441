package io.scrimplb.app.platform.certificates;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import java.time.Clock;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects HTTPS hosts that none of the operator's own certificates covers. Browsers refuse to connect to such hosts.
 * Thread-safe.
 *
 * <p>The check is meant for setups that rely on files or uploads. It reports nothing if certificates are ordered
 * automatically, or if there is no valid file or upload at all.
 */
public final class MissingCertificates {
    /** Maximum number of hosts listed in one message. */
    private static final int MAX_LISTED = 5;

    private static final Logger log = LoggerFactory.getLogger(MissingCertificates.class);

    private final CertificateRegistry certificates;
    private final BooleanSupplier automatic;
    private final Clock clock;
    private Set<String> hosts = Set.of();
    /** The hosts that lack a certificate, and when each was first noticed. */
    private Map<String, Instant> gaps = Map.of();

    /**
     * Creates the detector.
     *
     * @param automatic whether certificates are ordered automatically
     */
    public MissingCertificates(CertificateRegistry certificates, BooleanSupplier automatic, Clock clock) {
        this.certificates = certificates;
        this.automatic = automatic;
        this.clock = clock;
    }

    /** Sets the hosts that are served over TLS, and logs the hosts that newly lack a certificate. */
    public synchronized void setHosts(Set<String> now) {
        hosts = Set.copyOf(now);
        Set<String> before = new HashSet<>(gaps.keySet());
        update();
        List<String> fresh =
                gaps.keySet().stream().filter(host -> !before.contains(host)).toList();
        if (!fresh.isEmpty()) {
            log.warn("{}", problem(fresh).sentence());
        }
    }

    /** Checks the hosts against the current certificates and returns the resulting problem, if any. */
    public synchronized List<Problem> problems() {
        update();
        return gaps.isEmpty()
                ? List.of()
                : List.of(problem(List.copyOf(gaps.keySet()))
                        .withSince(
                                gaps.values().stream().min(Instant::compareTo).orElseThrow()));
    }

    private void update() {
        Set<String> covered = new HashSet<>();
        if (!automatic.getAsBoolean()) {
            covered.addAll(certificates.hostsOfValid(CertificateSource.FILE));
            covered.addAll(certificates.hostsOfValid(CertificateSource.UPLOADED));
        }
        Map<String, Instant> next = new TreeMap<>();
        if (!covered.isEmpty()) {
            for (String host : hosts) {
                if (!CertificateNames.covers(covered, host) && !CertificateNames.isLocal(host)) {
                    next.put(host, gaps.getOrDefault(host, clock.instant()));
                }
            }
        }
        gaps = next;
    }

    private static Problem problem(List<String> missing) {
        return PlatformProblem.DOMAIN_WITHOUT_CERTIFICATE.of(arg("domains", Problem.listed(missing, MAX_LISTED)));
    }
}
