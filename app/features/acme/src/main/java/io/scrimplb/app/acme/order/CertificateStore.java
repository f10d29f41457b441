package io.scrimplb.app.acme.order;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.UnreadableFiles;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores this load balancer's ACME certificates in memory and on disk, with one PEM file for each certificate and its
 * key. A certificate that cannot be saved is still used, and the write is retried later. Not thread-safe.
 */
final class CertificateStore {
    private static final Logger log = LoggerFactory.getLogger(CertificateStore.class);

    private static final String ENDING = ".pem";
    private static final String WILDCARD = "*";

    /**
     * Stands for the {@code *} of a wildcard host in file names. A plus sign is valid on every file system and never
     * appears in a host name.
     */
    private static final String WILDCARD_ON_DISK = "+";

    /** A certificate that is no longer needed is deleted this long after it expires. */
    private static final Duration KEPT = Duration.ofDays(7);

    /**
     * Maximum number of stored certificates. It is twice the host limit, to leave room for certificates that are no
     * longer in use.
     */
    static final int MAX_CERTIFICATES = 2 * WantedCertificates.MAX_HOSTS;

    private final StateDirectory directory;
    private final UnreadableFiles unreadable;
    private final int most;
    private final SortedMap<String, IssuedCertificate> certificates = new TreeMap<>();

    /** Hosts whose certificate is not on disk, with the reason. */
    private final Map<String, String> unsaved = new HashMap<>();

    CertificateStore(StateDirectory directory) {
        this(directory, MAX_CERTIFICATES);
    }

    /** @param most the maximum number of certificates to keep; must exceed the number of hosts that need one */
    CertificateStore(StateDirectory directory, int most) {
        this.directory = directory;
        this.unreadable = new UnreadableFiles(directory);
        this.most = most;
    }

    /** Loads all certificate files. */
    void load() {
        unreadable.findKept();
        try {
            for (String name : directory.names(ENDING)) {
                String host = name.substring(0, name.length() - ENDING.length()).replace(WILDCARD_ON_DISK, WILDCARD);
                try {
                    Optional<String> text = directory.read(name);
                    if (text.isPresent()) {
                        certificates.put(host, IssuedCertificate.read(host, text.get()));
                    }
                } catch (IOException | GeneralSecurityException e) {
                    unreadable.report(name, IoErrorText.text(e));
                }
            }
        } catch (IOException e) {
            log.warn("{} cannot be read: {}", directory.path(), IoErrorText.text(e));
        }
    }

    /** Returns the problems of the files that cannot be read. */
    List<Problem> readProblems() {
        return unreadable.problems();
    }

    Optional<IssuedCertificate> certificate(String host) {
        return Optional.ofNullable(certificates.get(host));
    }

    Collection<IssuedCertificate> all() {
        return certificates.values();
    }

    /** Returns the hosts that have a currently valid certificate. */
    Set<String> validHosts(Instant now) {
        Set<String> valid = new LinkedHashSet<>();
        for (IssuedCertificate certificate : certificates.values()) {
            if (!now.isBefore(certificate.notBefore()) && now.isBefore(certificate.notAfter())) {
                valid.add(certificate.host());
            }
        }
        return valid;
    }

    /**
     * Stores a certificate unless its host already has a newer one.
     *
     * @param wanted hosts whose certificates are never removed to make room
     * @return whether the certificate was stored
     */
    boolean add(IssuedCertificate candidate, Set<String> wanted) {
        IssuedCertificate present = certificates.get(candidate.host());
        if (candidate.equals(present)) {
            return false;
        }
        boolean better = present == null
                ? certificates.size() < most || makeRoom(candidate, wanted)
                : IssuedCertificate.BETTER.compare(candidate, present) > 0;
        if (!better) {
            return false;
        }

        certificates.put(candidate.host(), candidate);

        save(candidate);
        return true;
    }

    /**
     * Tries to make room for {@code candidate} by deleting the unneeded certificate that expires first. Deletes nothing
     * if {@code candidate} is also unneeded and expires even sooner.
     *
     * @param wanted the hosts whose certificates are needed
     * @return whether a certificate was deleted
     */
    private boolean makeRoom(IssuedCertificate candidate, Set<String> wanted) {
        Optional<IssuedCertificate> first = Stream.concat(certificates.values().stream(), Stream.of(candidate))
                .filter(certificate -> !wanted.contains(certificate.host()))
                .min(Comparator.comparing(IssuedCertificate::notAfter));
        if (first.isEmpty() || first.get().equals(candidate)) {
            return false;
        }
        delete(first.get());

        return true;
    }

    /** Deletes certificates that expired some time ago, unless their host is in {@code wanted}. */
    void prune(Set<String> wanted, Instant now) {
        for (IssuedCertificate certificate : List.copyOf(certificates.values())) {
            if (!wanted.contains(certificate.host())
                    && certificate.notAfter().plus(KEPT).isBefore(now)) {
                delete(certificate);
            }
        }
    }

    private void delete(IssuedCertificate certificate) {
        certificates.remove(certificate.host());
        unsaved.remove(certificate.host());
        try {
            directory.delete(file(certificate.host()));
        } catch (IOException e) {
            log.debug("cannot delete the old certificate for {}: {}", certificate.host(), IoErrorText.text(e));
        }
    }

    private void save(IssuedCertificate certificate) {
        try {
            unreadable.keep(file(certificate.host()));
            directory.write(file(certificate.host()), certificate.pem());
            unsaved.remove(certificate.host());
        } catch (IOException e) {
            String why = IoErrorText.text(e);
            if (!why.equals(unsaved.put(certificate.host(), why))) {
                log.error("the certificate of {} cannot be saved: {}", certificate.host(), why);
            }
        }
    }

    private static String file(String host) {
        return host.toLowerCase(Locale.ROOT).replace(WILDCARD, WILDCARD_ON_DISK) + ENDING;
    }

    /** Tries again to write the certificates that could not be written, and those whose file has been deleted. */
    void saveAgain() {
        try {
            Set<String> files = Set.copyOf(directory.names(ENDING));
            certificates.values().stream()
                    .filter(certificate -> !files.contains(file(certificate.host())))
                    .forEach(certificate -> unsaved.putIfAbsent(certificate.host(), "its file was deleted"));
        } catch (IOException e) {
            log.debug("cannot list {}: {}", directory.path(), IoErrorText.text(e));
        }
        for (String host : List.copyOf(unsaved.keySet())) {
            IssuedCertificate certificate = certificates.get(host);
            if (certificate == null) {
                unsaved.remove(host);
            } else {
                save(certificate);
            }
        }
    }

    /** Reports which certificates are not on disk; empty if all are. */
    Optional<Problem> diskProblem() {
        return unsaved.entrySet().stream()
                .findFirst()
                .map(first -> AcmeProblem.ACME_CERTIFICATES_NOT_SAVED.of(
                        arg("count", unsaved.size()), arg("host", first.getKey()), arg("error", first.getValue())));
    }
}
