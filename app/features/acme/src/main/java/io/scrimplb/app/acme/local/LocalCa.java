package io.scrimplb.app.acme.local;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues and renews this load balancer's certificates for local names, and creates the root if no load balancer has one.
 * Thread-safe; the private methods run on the worker.
 */
public final class LocalCa implements AutoCloseable {
    /** The state file that contains the root and its key. */
    public static final String FILE = "local-ca.jsonl";

    /** The topic of the first message from another load balancer's local CA. */
    public static final String HELLO_TOPIC = "local-ca-hello";

    /** The API resource that returns a {@link Published} root. */
    public static final String RESOURCE = "/api/v1/local-ca";

    /** Maximum number of certificates. */
    static final int MAX_HOSTS = 2_000;

    private static final Duration RENEWAL_AGE = Root.LIFETIME.multipliedBy(2).dividedBy(3);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);
    private static final Logger log = LoggerFactory.getLogger(LocalCa.class);

    /**
     * The public part of the root.
     *
     * @param certificate the certificate as Base64-encoded DER
     * @param fingerprint the certificate's SHA-256 hash in hexadecimal
     */
    public record Published(String certificate, String fingerprint) {}

    private final RootTable roots;
    private final Path rootPath;
    private final SavedState hostsFile;
    private final CertificateRegistry registry;
    private final Worker worker;
    private final Clock clock;
    private final AtomicBoolean refreshQueued = new AtomicBoolean();
    private volatile Set<String> wanted = Set.of();
    private volatile List<Problem> problems = List.of();
    private volatile Map<String, CertificateSpec> issued = Map.of();

    /** The hosts of the previous run. They keep a certificate until their applications have had time to return. */
    private Set<String> restored = Set.of();

    private String activeCertificate = "";
    private boolean hadRoot;
    private boolean waitedForCluster;

    /** @param isTrusted tests whether another load balancer's credential is still valid */
    public LocalCa(
            Peers peers,
            Roster roster,
            SavedStates files,
            Predicate<Member> isTrusted,
            CertificateRegistry registry,
            Worker worker,
            Clock clock) {
        SavedState file = files.file(FILE, "after a restart, clients may have to trust a new root for local names");
        this.roots = new RootTable(peers, roster, file, worker, isTrusted);
        this.rootPath = files.path(FILE);
        this.hostsFile = files.file("local-names.txt", "after a restart, local names will briefly lack a certificate");
        this.registry = registry;
        this.worker = worker;
        this.clock = clock;
    }

    /**
     * Reads the root and issues certificates for the hosts of the previous run, so that the first client gets a valid
     * certificate. Call it before {@link #open} if {@link #FILE} exists. Blocks.
     *
     * @param select returns those of the given hosts that still need the local CA
     */
    public void restore(UnaryOperator<Set<String>> select) {
        hadRoot = true;
        roots.load();
        restored = select.apply(
                hostsFile.read(text -> text.lines().collect(Collectors.toSet())).orElse(Set.of()));
        refresh();
    }

    /** Starts replication and renewal. Does not block. */
    public void open() {
        roots.shared().open(this::refresh);
        worker.repeat(CHECK_INTERVAL, () -> {
            waitedForCluster = true;
            restored = Set.of();
            refresh();
        });
    }

    /** Sets the local names that need a certificate. Does not block. */
    public void setHosts(Set<String> hosts) {
        boolean changed = !hosts.equals(wanted);
        wanted = hosts;
        if (changed && !refreshQueued.getAndSet(true)) {
            worker.execute(this::refresh);
        }
    }

    /** Returns whether certificates are missing that will be issued shortly. */
    public boolean isIssuing() {
        boolean stuck = problems.stream().anyMatch(problem -> problem.severity() == Problem.Severity.ERROR);
        return !stuck && !issued.keySet().containsAll(wanted);
    }

    public List<Problem> problems() {
        return problems;
    }

    /** Issues any missing certificates. The future completes when they have been passed to the registry. */
    public CompletableFuture<?> issuePending() {
        return CompletableFuture.runAsync(this::refresh, worker);
    }

    private void refresh() {
        refreshQueued.set(false);
        if (roots.usable().isEmpty()
                && !hadRoot
                && !wanted.isEmpty()
                && (roots.shared().isCaughtUp() || waitedForCluster)) {
            var unused = roots.shared().put(List.of(Root.create(clock.instant())));
        }
        List<Root> usable = roots.usable();
        if (usable.isEmpty()) {
            problems = hadRoot ? List.of(LocalCaProblem.LOCAL_CA_UNREADABLE.of(arg("file", rootPath))) : List.of();
            return;
        }
        Set<String> hosts = new TreeSet<>(wanted);
        hosts.addAll(restored);
        issue(usable.get(0), hosts);
        if (usable.get(0).state() == Root.State.PUBLISHED) {
            registry.markLocalRootPublished();
        }

        List<Problem> found = new ArrayList<>();
        if (usable.size() > 1 && usable.get(1).state() == Root.State.PUBLISHED) {
            found.add(LocalCaProblem.LOCAL_CA_CONFLICT.of(
                    arg("fingerprint", usable.get(1).fingerprint())));
        }
        if (hosts.size() > MAX_HOSTS) {
            found.add(LocalCaProblem.LOCAL_CA_TOO_MANY_HOSTS.of(arg("limit", MAX_HOSTS), arg("count", hosts.size())));
        }
        problems = List.copyOf(found);
    }

    private void issue(Root root, Set<String> hosts) {
        boolean newRoot = !root.certificate().equals(activeCertificate);
        if (newRoot) {
            log.info("local names use the root certificate {}, which 'scrimp certs ca' prints", root.fingerprint());
        }
        // If there are too many hosts, those that have a certificate keep it.
        List<String> admitted = hosts.stream()
                .sorted(Comparator.comparing(host -> !issued.containsKey(host)))
                .limit(MAX_HOSTS)
                .toList();
        Instant now = clock.instant();
        Map<String, CertificateSpec> next = new TreeMap<>();
        KeyPair pair = null;
        for (String host : admitted) {
            CertificateSpec certificate = issued.get(host);
            if (newRoot || certificate == null || needsRenewal(certificate, now)) {
                // Certificates that are issued together share a key, which halves the time to issue them.
                pair = pair == null ? P256.generate() : pair;
                certificate = root.issue(host, pair, now);
            }
            next.put(host, certificate);
        }
        if (newRoot || !next.equals(issued)) {
            List<CertificateEntry> entries = new ArrayList<>();
            next.forEach((host, certificate) ->
                    entries.add(new CertificateEntry(host, Optional.of(certificate), Optional.empty())));
            registry.replace(CertificateSource.LOCAL_CA, entries);
            var unused = hostsFile.save(() -> String.join("\n", next.keySet()));
            activeCertificate = root.certificate();
            issued = next;
        }
    }

    private static boolean needsRenewal(CertificateSpec certificate, Instant now) {
        Instant start = certificate.chain().get(0).getNotBefore().toInstant();
        return now.isBefore(start) || now.isAfter(start.plus(RENEWAL_AGE));
    }

    /**
     * Answers an operator's request for the root, which is created if necessary. From then on, the root is assumed to be
     * trusted by clients. The reply is sent once the root is on disk.
     *
     * @param replace whether to retire the existing root and create another
     */
    public CompletableFuture<Reply> publish(boolean replace) {
        return roots.shared().awaitCatchUp().thenComposeAsync(caughtUp -> publishNow(replace), worker);
    }

    private CompletableFuture<Reply> publishNow(boolean replace) {
        List<Root> usable = roots.usable();
        if (usable.isEmpty() && hadRoot && !replace) {
            return CompletableFuture.completedFuture(Reply.text(
                    409,
                    LocalCaProblem.LOCAL_CA_UNREADABLE.of(arg("file", rootPath)).details()));
        }
        Root active = replace || usable.isEmpty() ? Root.create(clock.instant()) : usable.get(0);
        List<Root> changes = new ArrayList<>(List.of(active.withState(Root.State.PUBLISHED)));
        for (Root other : usable) {
            // A root that looks unpublished is kept, because an unreachable load balancer may just have published it.
            if (!other.equals(active) && (replace || other.state() == Root.State.PUBLISHED)) {
                changes.add(other.withState(Root.State.RETIRED));
            }
        }
        Change change = Change.of(Change.Kind.CERTIFICATE, "Local root certificate", replace ? "replaced" : "exported");
        return roots.shared()
                .put(changes)
                .thenCompose(sent -> roots.shared().saved())
                .thenApply(failure -> failure.isPresent()
                        ? Reply.text(503, "the root would be lost in a restart, because " + failure.get())
                        : Reply.json(
                                200,
                                new Published(Base64.getEncoder().encodeToString(active.der()), active.fingerprint())))
                .thenApply(reply -> reply.withChangeIf(active.state() != Root.State.PUBLISHED, change));
    }

    @Override
    public void close() {
        worker.close();
    }
}
