package io.scrimplb.app.platform.certificates;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds this load balancer's certificates, grouped by source, and its ACME challenges. A source always replaces all of
 * its certificates at once. The proxy is notified of every change. Thread-safe.
 */
public final class CertificateRegistry {
    /**
     * The remaining lifetime at which the expiry warning begins. Automatic certificates are normally renewed before
     * then.
     */
    static final Duration NEAR_END = Duration.ofDays(14);
    /**
     * Expiry warnings are limited to the last fifth of a certificate's lifetime. Otherwise, a six-day certificate
     * triggers a warning from its first day.
     */
    private static final int NEAR_PART = 5;

    /** An upload is due for replacement in its last 30 days, or in the last third of its lifetime if that is shorter. */
    private static final Duration DUE = Duration.ofDays(30);

    private static final int DUE_PART = 3;

    private static final String SELF_SIGNED = "self-signed";
    /**
     * Validity period of the self-signed fallback certificate. It is never renewed, so it has to outlast the process.
     */
    private static final Duration SELF_SIGNED_LIFETIME = Duration.ofDays(3650);
    /** How far to backdate the self-signed certificate, in case a client's clock is slow. */
    private static final Duration SELF_SIGNED_BEFORE = Duration.ofDays(1);

    /**
     * Maximum number of hosts that the status lists per certificate. A CA issues certificates for at most 100 names.
     */
    private static final int MAX_HOSTS = 100;

    /** Cloudflare has one CA for origin certificates with RSA keys, and one for those with EC keys. */
    private static final Pattern CLOUDFLARE_ORIGIN_CA =
            Pattern.compile("CloudFlare Origin SSL (ECC )?Certificate Authority", Pattern.CASE_INSENSITIVE);

    private final Clock clock;
    private final Map<CertificateSource, List<CertificateEntry>> entries = new EnumMap<>(CertificateSource.class);
    private List<ChallengeSpec> challenges = List.of();
    /** The certificates most recently passed to the listener. */
    private List<CertificateSpec> shown = List.of();

    private List<CertificateSpec> shownLocal = List.of();
    private boolean localRootPublished;
    private boolean automatic;
    private Set<String> routedHosts = Set.of();

    private @Nullable CertificateSpec selfSigned;
    /** Whether sites have needed it. Otherwise, it is only shown to clients that name no site. */
    private boolean selfSignedServesSites;

    private @Nullable Consumer<TlsMaterial> listener;

    public CertificateRegistry(Clock clock) {
        this.clock = clock;
    }

    /**
     * Sets the listener and calls it immediately. Later changes are reported in order, each on the thread that made the
     * change. The listener must not block.
     */
    public synchronized void listen(Consumer<TlsMaterial> newListener) {
        listener = newListener;
        notifyListeners();
    }

    /**
     * Replaces one source's certificates, and notifies the listener if the combined list has changed. An expiry can
     * also count as a change, because expired certificates are listed last.
     */
    public synchronized void replace(CertificateSource origin, List<CertificateEntry> now) {
        entries.put(origin, List.copyOf(now));
        notifyIfChanged();
    }

    /** Sets whether certificates are ordered from a CA. */
    public synchronized void setAutomatic(boolean on) {
        automatic = on;
        notifyIfChanged();
    }

    /**
     * Returns whether a certificate serves only the hosts that have nothing better. That is true of a Cloudflare origin
     * certificate, which browsers refuse, while automatic certificates are on.
     */
    public synchronized boolean isLastResort(CertificateSpec certificate) {
        return automatic
                && CLOUDFLARE_ORIGIN_CA
                        .matcher(certificate
                                .chain()
                                .get(0)
                                .getIssuerX500Principal()
                                .getName())
                        .find();
    }

    /** Sets the hosts of all routes, including wildcards and {@code *}. */
    public synchronized void setRoutedHosts(Set<String> hosts) {
        if (!hosts.equals(routedHosts)) {
            routedHosts = Set.copyOf(hosts);
            notifyIfChanged();
        }
    }

    public synchronized Set<String> routedHosts() {
        return routedHosts;
    }

    private void notifyIfChanged() {
        TlsMaterial next = material();
        if (!next.certificates().equals(shown) || !next.local().equals(shownLocal)) {
            notifyListeners();
        }
    }

    public synchronized void setChallenges(Collection<ChallengeSpec> now) {
        List<ChallengeSpec> next = List.copyOf(now);
        if (!next.equals(challenges)) {
            challenges = next;
            notifyListeners();
        }
    }

    public synchronized TlsMaterial material() {
        List<CertificateSpec> certificates = new ArrayList<>();
        certificates.addAll(working(entries.getOrDefault(CertificateSource.FILE, List.of())));
        certificates.addAll(uploads(false));
        certificates.addAll(working(entries.getOrDefault(CertificateSource.ACME, List.of())));
        for (CertificateSpec upload : uploads(true)) {
            if (!isSuperseded(upload)) {
                certificates.add(upload);
            }
        }
        certificates.replaceAll(certificate -> isLastResort(certificate) ? certificate.asLastResort() : certificate);
        List<CertificateSpec> ordered = expiredLast(certificates, clock.instant());
        return new TlsMaterial(
                ordered,
                !ordered.isEmpty() && isFromFile(ordered.get(0)),
                working(entries.getOrDefault(CertificateSource.LOCAL_CA, List.of())),
                localRootPublished,
                challenges,
                ordered.isEmpty() ? this::selfSignedForSites : this::selfSigned);
    }

    private boolean isFromFile(CertificateSpec certificate) {
        return working(entries.getOrDefault(CertificateSource.FILE, List.of())).stream()
                .anyMatch(file -> file.chain().equals(certificate.chain()));
    }

    /**
     * Returns the status of all certificates, including those that are wanted but have not been loaded or issued.
     * Certificates from files come first. Superseded uploads are left out.
     */
    public synchronized List<CertificateStatus> status() {
        Instant now = clock.instant();
        List<CertificateSpec> served = material().certificates();
        Set<String> lastResort = hostsAt(now, served.stream().filter(CertificateSpec::lastResort));
        Set<String> better = lastResort.isEmpty()
                ? Set.of()
                : hostsAt(now, served.stream().filter(certificate -> !certificate.lastResort()));
        List<CertificateStatus> shown = new ArrayList<>();
        entries.forEach((origin, list) -> {
            for (CertificateEntry entry : list) {
                if (origin == CertificateSource.ACME
                        && CertificateNames.covers(lastResort, entry.name())
                        && !CertificateNames.covers(better, entry.name())) {
                    // An automatic certificate that has expired is not in use, so its dates do not matter.
                    shown.add(new CertificateStatus(
                            entry.name(),
                            origin,
                            List.of(),
                            null,
                            null,
                            entry.problem().orElse(null),
                            null,
                            true));
                } else if (origin != CertificateSource.UPLOADED
                        || !isSuperseded(entry.certificate().orElseThrow())) {
                    shown.add(status(origin, entry, now));
                }
            }
        });
        if (selfSignedServesSites && served.isEmpty() && shownLocal.isEmpty()) {
            shown.add(status(CertificateSource.SELF_SIGNED, CertificateEntry.of(selfSigned()), now));
        }
        return shown;
    }

    /** Returns the hosts covered by the unexpired certificates from the given source. */
    public Set<String> hostsOfValid(CertificateSource origin) {
        Instant now = clock.instant();
        List<CertificateSpec> there;
        synchronized (this) {
            there = working(entries.getOrDefault(origin, List.of()));
        }
        Set<String> hosts = new HashSet<>();
        for (CertificateSpec certificate : there) {
            X509Certificate leaf = certificate.chain().get(0);
            if (now.isBefore(leaf.getNotAfter().toInstant())) {
                hosts.addAll(CertificateNames.hosts(leaf));
            }
        }
        return hosts;
    }

    /**
     * Returns the hosts that need no automatic certificate: those of valid files and of uploads that are not due, unless
     * they are a last resort.
     */
    public synchronized Set<String> hostsCoveredByOperator() {
        return hostsAt(clock.instant(), operatorsCertificates().filter(certificate -> !isLastResort(certificate)));
    }

    private Stream<CertificateSpec> operatorsCertificates() {
        return Stream.concat(
                working(entries.getOrDefault(CertificateSource.FILE, List.of())).stream(), uploads(false).stream());
    }

    /** Returns the hosts of those certificates that are valid at the given time. */
    public static Set<String> hostsAt(Instant now, Stream<CertificateSpec> certificates) {
        return certificates
                .filter(certificate -> isValid(certificate, now))
                .flatMap(certificate ->
                        CertificateNames.hosts(certificate.chain().get(0)).stream())
                .collect(Collectors.toCollection(HashSet::new));
    }

    private static boolean isValid(CertificateSpec certificate, Instant now) {
        X509Certificate leaf = certificate.chain().get(0);
        return !now.isBefore(leaf.getNotBefore().toInstant())
                && now.isBefore(leaf.getNotAfter().toInstant());
    }

    /** Returns whether an upload is so close to its expiry that other certificates should take over. */
    public static boolean isDue(CertificateSpec upload, Instant now) {
        return isNearEnd(upload.chain().get(0), DUE, DUE_PART, now);
    }

    /**
     * Returns whether an upload is due, and other certificates cover every host for which a route needs it. It is then
     * withdrawn, because the proxy would prefer its exact name to a wildcard.
     */
    public synchronized boolean isSuperseded(CertificateSpec upload) {
        if (!isDue(upload, clock.instant())) {
            return false;
        }
        Set<String> needed = routedHostsOf(upload);
        Instant now = clock.instant();
        // A last resort is no successor for a certificate that browsers still accept.
        boolean isAccepted = isValid(upload, now) && !isLastResort(upload);
        Set<String> successors = isAccepted ? hostsCoveredByOperator() : hostsAt(now, operatorsCertificates());
        successors.addAll(hostsOfValid(CertificateSource.ACME));
        return !needed.isEmpty() && needed.stream().allMatch(host -> CertificateNames.covers(successors, host));
    }

    /** Returns the hosts that have a route, and that a certificate covers. They can be wildcards. */
    public synchronized Set<String> routedHostsOf(CertificateSpec certificate) {
        Set<String> names =
                Set.copyOf(CertificateNames.hosts(certificate.chain().get(0)));
        Set<String> needed = new HashSet<>();
        for (String host : routedHosts) {
            if (host.startsWith("*")) {
                names.stream().filter(name -> Claims.covers(host, name)).forEach(needed::add);
            } else if (CertificateNames.covers(names, host)) {
                needed.add(host);
            }
        }
        return needed;
    }

    private List<CertificateSpec> uploads(boolean due) {
        Instant now = clock.instant();
        return working(entries.getOrDefault(CertificateSource.UPLOADED, List.of())).stream()
                .filter(upload -> isDue(upload, now) == due)
                .toList();
    }

    /** Records that an operator has fetched the root of the local CA. */
    public synchronized void markLocalRootPublished() {
        if (!localRootPublished) {
            localRootPublished = true;
            notifyListeners();
        }
    }

    private void notifyListeners() {
        TlsMaterial now = material();
        shown = now.certificates();
        shownLocal = now.local();
        if (listener != null) {
            listener.accept(now);
        }
    }

    /**
     * Moves expired certificates to the end, so that valid certificates are preferred. An expired certificate is
     * dropped if valid certificates cover all of its hosts. Otherwise it is kept, and clients can decide whether to
     * accept it.
     */
    private static List<CertificateSpec> expiredLast(List<CertificateSpec> certificates, Instant now) {
        List<CertificateSpec> expired = certificates.stream()
                .filter(certificate ->
                        !now.isBefore(certificate.chain().get(0).getNotAfter().toInstant()))
                .toList();
        if (expired.isEmpty()) {
            return certificates;
        }
        List<CertificateSpec> kept = new ArrayList<>(certificates);
        kept.removeAll(expired);
        Set<String> valid = hostsAt(now, kept.stream());
        for (CertificateSpec certificate : expired) {
            List<String> hosts = CertificateNames.hosts(certificate.chain().get(0));
            if (hosts.isEmpty() || !hosts.stream().allMatch(host -> CertificateNames.covers(valid, host))) {
                kept.add(certificate);
            }
        }
        return kept;
    }

    private static List<CertificateSpec> working(List<CertificateEntry> list) {
        return list.stream()
                .map(CertificateEntry::certificate)
                .flatMap(Optional::stream)
                .toList();
    }

    private synchronized CertificateSpec selfSignedForSites() {
        selfSignedServesSites = true;
        return selfSigned();
    }

    private synchronized CertificateSpec selfSigned() {
        CertificateSpec created = selfSigned;
        if (created == null) {
            Instant now = clock.instant();
            created = SelfSignedCertificate.make(
                    SELF_SIGNED,
                    "Scrimp LB, self-signed",
                    "self-signed.invalid",
                    now.minus(SELF_SIGNED_BEFORE),
                    now.plus(SELF_SIGNED_LIFETIME),
                    none -> {});
            selfSigned = created;
        }
        return created;
    }

    private CertificateStatus status(CertificateSource origin, CertificateEntry entry, Instant now) {
        Problem problem = entry.problem().orElse(null);
        if (entry.certificate().isEmpty()) {
            return new CertificateStatus(entry.name(), origin, List.of(), null, null, problem, null);
        }
        X509Certificate leaf = entry.certificate().get().chain().get(0);
        return new CertificateStatus(
                entry.name(),
                origin,
                CertificateNames.hosts(leaf).stream().limit(MAX_HOSTS).toList(),
                leaf.getNotBefore().toInstant(),
                leaf.getNotAfter().toInstant(),
                problem,
                dateProblem(entry.name(), leaf, now).orElse(null),
                isLastResort(entry.certificate().get()));
    }

    /** Returns a warning if the certificate has expired, expires soon or is not yet valid. */
    public static Optional<Problem> dateProblem(String name, X509Certificate leaf, Instant now) {
        Instant start = leaf.getNotBefore().toInstant();
        Instant end = leaf.getNotAfter().toInstant();
        if (now.isBefore(start)) {
            return Optional.of(PlatformProblem.CERTIFICATE_NOT_YET_VALID.about(name, arg("time", start)));
        }
        if (!now.isBefore(end)) {
            return Optional.of(PlatformProblem.CERTIFICATE_EXPIRED.about(name, arg("time", end)));
        }
        return isNearEnd(leaf, NEAR_END, NEAR_PART, now)
                ? Optional.of(PlatformProblem.CERTIFICATE_EXPIRING.about(name, arg("time", end)))
                : Optional.empty();
    }

    /** Returns whether the time left is at most {@code limit}, and at most the lifetime divided by {@code parts}. */
    private static boolean isNearEnd(X509Certificate leaf, Duration limit, int parts, Instant now) {
        Instant end = leaf.getNotAfter().toInstant();
        Duration part = Duration.between(leaf.getNotBefore().toInstant(), end).dividedBy(parts);
        return !now.isBefore(end.minus(part.compareTo(limit) < 0 ? part : limit));
    }
}
