package io.scrimplb.app.core.certificates;

import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the operator's certificate files every few seconds and puts them on the {@link CertificateRegistry}. Also logs a
 * warning when any certificate there is about to expire. Thread-safe.
 */
public final class CertificateFileWatcher implements AutoCloseable {
    /** A replaced file is in use after this time. Reading a few kilobytes this often costs next to nothing. */
    static final Duration INTERVAL = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(CertificateFileWatcher.class);

    private final CertificateRegistry registry;
    private final Duration interval;
    private final Object lock = new Object();
    private Map<CertificateFile, WatchedCertificate> watched = Map.of();
    private Set<String> loggedDates = Set.of();
    private final Worker worker = Worker.named("certificates");
    private boolean polling;

    public CertificateFileWatcher(CertificateRegistry registry) {
        this(registry, INTERVAL);
    }

    CertificateFileWatcher(CertificateRegistry registry, Duration interval) {
        this.registry = registry;
        this.interval = interval;
    }

    /**
     * Reads these files now and watches them from now on, instead of those given before. If a new content cannot be
     * used, the previous certificate stays in use.
     */
    public void follow(List<CertificateFile> files) {
        synchronized (lock) {
            Map<CertificateFile, WatchedCertificate> next = new LinkedHashMap<>();
            files.forEach(file -> next.put(file, watched.getOrDefault(file, new WatchedCertificate(file))));
            watched = next;
            poll(true);
            // Needed without files too: ordered certificates may expire.
            if (!polling) {
                polling = true;
                worker.every(interval, this::tick);
            }
        }
    }

    private void tick() {
        synchronized (lock) {
            poll(false);
        }
    }

    private void poll(boolean atOnce) {
        watched.values().forEach(certificate -> certificate.poll(atOnce));
        registry.replace(
                CertificateSource.FILE,
                watched.values().stream().map(WatchedCertificate::entry).toList());
        logDates();
    }

    /** Logs each problem once. */
    private void logDates() {
        Set<String> now = new HashSet<>();
        for (CertificateStatus status : registry.status()) {
            status.dateProblem().ifPresent(problem -> {
                String line = problem.sentence();
                if (now.add(line) && !loggedDates.contains(line)) {
                    LOG.warn("certificate {}: {}", status.name(), problem.message());
                }
            });
        }
        loggedDates = now;
    }

    @Override
    public void close() {
        worker.close();
    }

    /**
     * The state of one certificate in files. Changes are found by content, because file dates and links do not show all
     * of them. Not thread-safe.
     *
     * <p>When a certificate is replaced, the chain and the key are written one after the other. So files that do not
     * fit together count as broken only if the next look finds the same content.
     */
    private static final class WatchedCertificate {
        private final CertificateFile file;
        /** Fingerprint of the content that was last accepted or found broken; null before the first look. */
        private @Nullable String judged;
        /** Fingerprint of a content that could not be used at the last look, but may only be half written. */
        private @Nullable String doubtful;

        private @Nullable CertificateSpec inUse;
        private @Nullable String problem;

        WatchedCertificate(CertificateFile file) {
            this.file = file;
        }

        /**
         * Reads the files.
         *
         * @param atOnce whether files that cannot be used count as broken at the first look, as at the start
         */
        void poll(boolean atOnce) {
            String seen;
            CertificateFileContent.Usable usable;
            try {
                CertificateFileContent content = CertificateFileContent.read(file);
                seen = content.fingerprint();
                if (seen.equals(judged)) {
                    doubtful = null;
                    return;
                }
                usable = content.parse();
            } catch (CertificateFileException e) {
                broken(e, atOnce);
                return;
            }
            judged = seen;
            doubtful = null;
            problem = null;
            boolean renewed = inUse != null && !inUse.equals(usable.certificate());
            inUse = usable.certificate();
            LOG.info(
                    "certificate {}: {} {} until {}",
                    file.name(),
                    renewed ? "changed, now for" : "for",
                    CertificateNames.hosts(inUse.chain().get(0)),
                    inUse.chain().get(0).getNotAfter().toInstant());
            usable.notes().forEach(note -> LOG.warn("certificate {}: {}", file.name(), note));
        }

        private void broken(CertificateFileException cause, boolean atOnce) {
            String seen = String.valueOf(cause.getMessage());
            try {
                // Two broken contents with the same cause may be two steps of one change.
                seen += CertificateFileContent.read(file).fingerprint();
            } catch (CertificateFileException unreadable) {
                // Only the cause can be compared then.
            }
            if (seen.equals(judged)) {
                return;
            }
            if (!atOnce && !seen.equals(doubtful)) {
                doubtful = seen;
                return;
            }
            judged = seen;
            doubtful = null;
            problem = cause.file().equals(file.chain()) ? cause.reason() : cause.getMessage();
            LOG.warn(
                    "certificate {}: {}; {}; it is read again when the file changes",
                    file.name(),
                    problem,
                    inUse == null
                            ? "it is ignored, and clients get a self-signed certificate if no other is available"
                            : "the previous certificate stays in use");
        }

        CertificateEntry entry() {
            return new CertificateEntry(
                    file.name(),
                    Optional.ofNullable(inUse),
                    problem == null
                            ? Optional.empty()
                            : Optional.of(CoreProblem.CERTIFICATE_FILE_INVALID.about(file.name(), problem)));
        }
    }
}
