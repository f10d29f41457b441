package io.scrimplb.app.platform.certificates;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PolledFile;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the configured certificate files every few seconds and updates the {@link CertificateRegistry}. It also logs a
 * warning when any certificate in the registry is about to expire. Thread-safe.
 */
public final class CertificateFileWatcher implements AutoCloseable {
    /**
     * The poll interval, and thus the maximum delay until a replaced file takes effect. The cost of reading a few
     * kilobytes this often is negligible.
     */
    static final Duration INTERVAL = Duration.ofSeconds(3);

    /**
     * With no certificate files to watch, we poll 20 times less often. That is enough for warning about expiring
     * certificates.
     */
    private static final int WITHOUT_FILES = 20;

    private static final Logger log = LoggerFactory.getLogger(CertificateFileWatcher.class);

    private final CertificateRegistry registry;
    private final Duration interval;
    private Map<CertificateFile, WatchedCertificate> watched = Map.of();
    private List<CertificateEntry> own = List.of();
    private List<CertificateEntry> adopted = List.of();
    private Runnable listener = () -> {};
    private Set<String> loggedDates = Set.of();
    private final Worker worker = Worker.named("certificates");
    private Worker.Scheduled polls = Worker.Scheduled.NONE;

    public CertificateFileWatcher(CertificateRegistry registry) {
        this(registry, INTERVAL);
    }

    CertificateFileWatcher(CertificateRegistry registry, Duration interval) {
        this.registry = registry;
        this.interval = interval;
    }

    /**
     * Replaces the set of watched files and reads them immediately. If a file's new content is unusable, the previous
     * certificate stays in use.
     */
    public synchronized void follow(List<CertificateFile> files) {
        Map<CertificateFile, WatchedCertificate> next = new LinkedHashMap<>();
        files.forEach(file -> next.put(file, watched.getOrDefault(file, new WatchedCertificate(file))));
        watched = next;
        poll(true);
        // Start the timer even if there are no files to watch. The same timer logs the expiry warnings for all
        // certificates, including those obtained through ACME.
        polls.cancel();
        polls = worker.repeat(files.isEmpty() ? interval.multipliedBy(WITHOUT_FILES) : interval, this::tick);
    }

    /** Returns what this machine's files held when they were last read. */
    public synchronized List<CertificateEntry> own() {
        return own;
    }

    /** @param changed runs when the result of {@link #own} changes; must not block */
    public synchronized void onChange(Runnable changed) {
        listener = changed;
    }

    /** Sets the certificates from the files of other load balancers. This machine's files take precedence. */
    public synchronized void setAdopted(List<CertificateSpec> certificates) {
        adopted = certificates.stream().map(CertificateEntry::of).toList();
        updateRegistry();
    }

    private void updateRegistry() {
        Stream<CertificateEntry> others = adopted.stream()
                .filter(entry -> own.stream().noneMatch(ours -> chainOf(ours).equals(chainOf(entry))));
        registry.replace(
                CertificateSource.FILE, Stream.concat(own.stream(), others).toList());
    }

    private static Optional<List<X509Certificate>> chainOf(CertificateEntry entry) {
        return entry.certificate().map(CertificateSpec::chain);
    }

    private synchronized void tick() {
        poll(false);
    }

    private void poll(boolean atOnce) {
        watched.values().forEach(certificate -> certificate.poll(atOnce));
        List<CertificateEntry> before = own;
        own = watched.values().stream().map(WatchedCertificate::entry).toList();
        updateRegistry();
        if (!own.equals(before)) {
            listener.run();
        }
        logDates();
    }

    /** Warns about problems with certificate dates, such as an upcoming expiry. Each warning is logged only once. */
    private void logDates() {
        Set<String> now = new HashSet<>();
        for (CertificateStatus status : registry.status()) {
            status.dateProblem().ifPresent(problem -> {
                String line = problem.sentence();
                if (now.add(line) && !loggedDates.contains(line)) {
                    log.warn("certificate {}: {}", status.name(), problem.message());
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
     * Tracks the files of one certificate. Changes are detected by comparing content, because timestamps and links do
     * not reveal every change. Not thread-safe.
     *
     * <p>When a certificate is replaced, the chain and the key are written one after the other. Mismatched files are
     * therefore reported as broken only if they are unchanged at the next poll.
     */
    private static final class WatchedCertificate {
        private final CertificateFile file;
        /** A version is the fingerprint of the files, or the error message if they cannot be read. */
        private final PolledFile<String> polled = new PolledFile<>();

        private @Nullable CertificateSpec inUse;
        private @Nullable Problem problem;

        WatchedCertificate(CertificateFile file) {
            this.file = file;
        }

        /**
         * Reads the certificate's files. Error reports wait for a second poll, in case a file is still being written.
         *
         * @param atOnce true to report errors immediately, as at startup
         */
        void poll(boolean atOnce) {
            CertificateFileContent content;
            try {
                content = CertificateFileContent.read(file);
            } catch (CertificateFileException e) {
                polled.observe(String.valueOf(e.getMessage()));
                reportBroken(e, atOnce);
                return;
            }
            polled.observe(content.fingerprint());
            if (polled.hasChanged()) {
                try {
                    use(content.parse());
                } catch (CertificateFileException e) {
                    reportBroken(e, atOnce);
                }
            }
        }

        private void use(CertificateFileContent.Usable usable) {
            polled.markHandled();
            problem = null;
            boolean renewed = inUse != null && !inUse.equals(usable.certificate());
            inUse = usable.certificate();
            log.info(
                    "certificate {}: {} {} until {}",
                    file.name(),
                    renewed ? "changed, now for" : "for",
                    CertificateNames.hosts(inUse.chain().get(0)),
                    inUse.chain().get(0).getNotAfter().toInstant());
            usable.notes().forEach(note -> log.warn("certificate {}: {}", file.name(), note));
        }

        private void reportBroken(CertificateFileException cause, boolean atOnce) {
            if (!polled.hasChanged() || !(atOnce || polled.isSettled())) {
                return;
            }
            polled.markHandled();
            problem = cause.toProblem(file);
            log.warn(
                    "certificate {}: {}; {}; the file is read again when it changes",
                    file.name(),
                    cause.messageFor(file),
                    inUse == null
                            ? "this certificate is ignored, so clients get another certificate or a self-signed one"
                            : "the previous certificate stays in use");
        }

        CertificateEntry entry() {
            return new CertificateEntry(file.name(), Optional.ofNullable(inUse), Optional.ofNullable(problem));
        }
    }
}
