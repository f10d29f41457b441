package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.NEVER;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** A load balancer that orders from a {@link SimulatedAuthority}, in virtual time and on the test's thread. */
final class SimulatedOrders implements HostProbe, AutoCloseable {
    static final String OWN = "203.0.113.7";
    static final String FOREIGN = "198.51.100.9";

    /** What the check finds for a host. */
    record Finding(PreflightCheck.Outcome outcome, String detail, List<String> addresses) {
        static final Finding RIGHT = new Finding(PreflightCheck.Outcome.OURS, "", List.of(OWN));
        static final Finding WRONG = new Finding(PreflightCheck.Outcome.OTHER, "status 404", List.of(FOREIGN));
        static final Finding REDIRECT = new Finding(PreflightCheck.Outcome.UNKNOWN, "status 301", List.of(FOREIGN));
        static final Finding UNRESOLVABLE = new Finding(PreflightCheck.Outcome.NOBODY, "no address", List.of());
    }

    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

    /** How far the clock of the load balancer is ahead of the CA's. */
    private volatile Duration clockAhead = Duration.ZERO;

    final SimulatedAuthority authority = new SimulatedAuthority(() -> now.minus(this.clockAhead));

    /** These settings apply from the next start. */
    AcmeConfig.Challenge challenge = AcmeConfig.Challenge.AUTO;

    String email = "me@example.test";
    Optional<DnsSolver> dns = Optional.empty();
    Set<InetAddress> ownAddresses = Set.of(ip(OWN), ip("2001:db8::1"));
    Path directory;

    /** The rights of the source of all hosts. */
    Claims rights = Claims.UNLIMITED;

    /** The hosts to which the check has sent a request. */
    final List<String> fetched = new ArrayList<>();

    private final Map<String, Finding> findings = new HashMap<>();
    private final Queue<ManualWorker> started = new ArrayDeque<>();
    private final ManualWorker events = new ManualWorker();
    private AcmeClient client;
    private CertificateRegistry registry;
    private AcmeState state;
    private CertificatePublisher publisher;
    private CertificateOrders orders;
    private EarlyRenewals renewals;

    SimulatedOrders(Path directory) throws IOException {
        this.directory = directory;
    }

    /** Starts the load balancer from its disk. One that was running has crashed. */
    void start() {
        AcmeSettings settings = new AcmeSettings(
                Optional.of(email),
                authority.directory(),
                Optional.empty(),
                false,
                anyHost -> dns,
                challenge,
                true,
                80,
                Optional.empty(),
                Optional.empty(),
                directory);
        InstantSource source = () -> now;
        started.clear();
        AcmeWorkers workers = new AcmeWorkers(this::worker, NEVER);
        state = new AcmeState(new StateDirectory(directory), source.withZone(ZoneOffset.UTC));
        state.load();
        Peers peers = new Peers();
        CertificateSharing sharing = new CertificateSharing(
                state, "authority", peers, Rosters.of(peers), events, () -> ownAddresses, () -> {});
        new SimulatedNetwork().join("a", peers).watch(Runnable::run, sharing::updateView);
        registry = new CertificateRegistry(source.withZone(ZoneOffset.UTC));
        registry.listen(material -> state.challenges().setServed(material.challenges()));
        publisher = new CertificatePublisher(registry, state, settings);
        // Each client has threads of its own.
        client = client == null ? new AcmeClient(settings, NEVER) : client;
        client.setContact(settings.email());
        var context = new OrderContext(settings, client, this, state, sharing, publisher, workers);
        renewals = new EarlyRenewals(state, context);
        renewals.setSettings(email + challenge);
        orders = new CertificateOrders(context, state, sharing, publisher, workers, new AcmeMetrics(new Metrics()));
    }

    /** Serves a host, or changes what the check finds for it. */
    void serve(String host, Finding finding) {
        findings.put(host, finding);
    }

    /** Lets time pass, in steps that grow with it. */
    void pass(Duration time) {
        Instant end = now.plus(time);
        Duration step = time.dividedBy(120);
        runDueOrders();
        while (now.isBefore(end)) {
            now = now.plus(step);
            runDueOrders();
        }
    }

    /** Lets time pass in which the load balancer does nothing. */
    void skip(Duration time) {
        now = now.plus(time);
    }

    /** Sets the load balancer's clock so that it is ahead of the CA's by this time. */
    void setClockAhead(Duration time) {
        now = now.minus(clockAhead).plus(time);
        clockAhead = time;
    }

    void runDueOrders() {
        Map<String, Claims> hosts = new HashMap<>();
        findings.keySet().forEach(host -> hosts.put(host, rights));
        publisher.setHosts(hosts);
        publisher.refreshIfStale();
        orders.tick();
        while (!started.isEmpty()) {
            while (!started.isEmpty()) {
                started.remove().runDue();
                events.runDue();
            }
            orders.tick();
        }
        publisher.refreshIfStale();
    }

    Instant now() {
        return now;
    }

    AcmeState state() {
        return state;
    }

    RenewalReply tryAgain(String host) {
        return renewals.request(host);
    }

    Optional<IssuedCertificate> certificate(String host) {
        return state.certificates().certificate(host);
    }

    /** Returns what the status says about a host's certificate. */
    String status(String host) {
        return registry.status().stream()
                .filter(status -> status.name().equals(host))
                .map(status -> String.valueOf(status.problem()))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public Collection<InetAddress> resolve(String host) {
        return findings.get(host).addresses().stream().map(SimulatedOrders::ip).toList();
    }

    @Override
    public PreflightCheck.Result fetch(SharedChallenge.Http challenge, int port) {
        fetched.add(challenge.host());
        Finding finding = findings.get(challenge.host());
        return new PreflightCheck.Result(finding.outcome(), finding.detail());
    }

    static InetAddress ip(String literal) {
        return IpLiteral.parse(literal).orElseThrow();
    }

    private Worker worker(String name) {
        if (name.equals("acme")) {
            return new EventThread();
        }
        ManualWorker worker = new ManualWorker();
        started.add(worker);
        return worker;
    }

    /** Runs at once what an order would wait for. */
    private final class EventThread implements Worker {
        @Override
        public <T> CompletableFuture<T> submit(Callable<T> task) {
            CompletableFuture<T> result = events.submit(task);
            events.runDue();
            return result;
        }

        @Override
        public long nanoTime() {
            return events.nanoTime();
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            return events.after(delay, task);
        }

        @Override
        public Scheduled repeat(Duration first, Duration pause, Runnable task) {
            return events.repeat(first, pause, task);
        }

        @Override
        public boolean close(Duration limit) {
            return events.close(limit);
        }
    }

    @Override
    public void close() {
        authority.close();
    }
}
