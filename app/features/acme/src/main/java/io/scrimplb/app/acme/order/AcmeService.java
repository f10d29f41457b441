package io.scrimplb.app.acme.order;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ChallengeSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages automatic certificates on one load balancer, and is the entry point of this package. All methods are
 * thread-safe, and only {@link #renew} blocks. Events are handled on the event thread.
 */
public final class AcmeService implements Feature {

    private static final Logger log = LoggerFactory.getLogger(AcmeService.class);

    private static final Duration TICK = Duration.ofMillis(250);

    /** Interval for retrying failed writes and pruning old state. */
    private static final Duration PRUNE_INTERVAL = Duration.ofMinutes(1);

    private final AcmeSettings settings;
    private final Peers peers;
    private final AcmeState state;
    private final AcmeClient client;
    private final CertificatePublisher publisher;
    private final CertificateSharing sharing;
    private final CertificateOrders orders;
    private final EarlyRenewals renewals;
    private final PreflightCheck check = new PreflightCheck();

    private final AcmeWorkers workers;
    private final Problems problems = new Problems();

    private final CertificateWait wait;

    private Instant prunedAt = Instant.EPOCH;

    /**
     * @param registry receives the certificates and challenges. {@link #open} fills it with the saved certificates.
     *     Later updates come from the event thread
     */
    public AcmeService(
            AcmeSettings settings,
            CertificateRegistry registry,
            Metrics meters,
            Peers peers,
            Roster roster,
            Clock clock) {
        this(settings, registry, meters, peers, roster, clock, new AcmeWorkers(Worker::named));
    }

    AcmeService(
            AcmeSettings settings,
            CertificateRegistry registry,
            Metrics meters,
            Peers peers,
            Roster roster,
            Clock clock,
            AcmeWorkers workers) {
        this.workers = workers;
        this.wait = new CertificateWait(workers.events()::nanoTime);
        this.settings = settings;
        this.peers = peers;

        this.state = new AcmeState(
                new StateDirectory(settings.state())
                        .below("acme")
                        .below(settings.authorityName())
                        .forThisProcessAlone(),
                clock);
        this.publisher = new CertificatePublisher(registry, state, settings);
        this.sharing = new CertificateSharing(
                state,
                settings.authorityName(),
                peers,
                roster,
                workers.events(),
                this::ownAddresses,
                this::publishShared);
        this.client = new AcmeClient(settings);
        OrderContext context = new OrderContext(settings, client, check, state, sharing, publisher, workers);
        this.renewals = new EarlyRenewals(state, context);
        this.orders = new CertificateOrders(context, state, sharing, publisher, workers, new AcmeMetrics(meters));
    }

    /** Reads the certificates from disk, and publishes them. */
    @Override
    public void open(FeatureContext context) {
        log.info(
                "using the ACME server {} for automatic certificates, which are stored in {}",
                settings.directory(),
                settings.state());
        state.load();
        wait.restart();
        if (!state.certificates().validHosts(state.now()).isEmpty()) {
            wait.shorten();
        }
        publisher.refresh();
        // Publish the problems that affect the whole ACME service, such as a failure to save its state.
        context.addProblems(problems);
        // Handle membership changes synchronously. Otherwise, startup could miss a new peer and finish without waiting
        // for its certificates.
        peers.watch(Runnable::run, this::viewChanged);
        sharing.open(this::checkForOther);
    }

    @Override
    public void start() {
        workers.events().repeat(Duration.ZERO, TICK, this::tick);
    }

    /**
     * Applies the present settings. If they have changed, failed orders are retried soon.
     *
     * @param email the contact for an account that has yet to be registered; an existing account keeps its contact
     * @param fingerprint changes with every setting that may decide whether an order succeeds
     */
    public void setSettings(Optional<String> email, String fingerprint) {
        client.setContact(email);
        workers.events().execute(() -> {
            renewals.setSettings(fingerprint);
            publisher.markStale();
        });
    }

    /**
     * Called when this process replaces another on the same host. The old process has saved its certificates to disk,
     * so startup need not wait long for certificates from peers.
     */
    public void markReplacing() {
        wait.shorten();
    }

    private void viewChanged(PeerView view) {
        wait.viewChanged(!view.others().isEmpty());
        workers.events().execute(() -> {
            publisher.setAdvertisedAddress(view.self().address().getAddress());
            sharing.updateView(view);
            updateAwaited();
        });
        workers.events().execute(wait::viewHandled);
    }

    private void publishShared() {
        publisher.markStale();
        publisher.publishChallenges();
        updateAwaited();
    }

    /**
     * Sets the hosts for which certificates may be ordered.
     *
     * @param hosts maps each HTTPS host, in lower case, to the permissions of the application that serves it
     */
    public void setHosts(Map<String, Claims> hosts) {
        Map<String, Claims> now = Map.copyOf(hosts);
        workers.events().execute(() -> publisher.setHosts(now));
    }

    /** Reconsiders which certificates to order and serve, after the operator's own certificates have changed. */
    public void refresh() {
        workers.events().execute(publisher::refresh);
    }

    /**
     * Called after the proxy has been reconfigured. Resumes the certificate orders whose challenges are now being
     * served.
     *
     * @param challenges the ACME challenges that the proxy now answers
     */
    public void applied(Collection<ChallengeSpec> challenges) {
        List<ChallengeSpec> now = List.copyOf(challenges);
        workers.events().execute(() -> {
            state.challenges().setServed(now);

            updateAwaited();
        });
    }

    /**
     * Returns the ACME challenges in {@code spec}, except those that the proxy rejected.
     *
     * @param problems the errors that the proxy reported when it applied {@code spec}
     */
    public static List<ChallengeSpec> answered(ProxySpec spec, List<SpecProblem> problems) {
        return spec.tls().challenges().stream()
                .filter(challenge -> problems.stream().noneMatch(problem -> concerns(problem, challenge)))
                .toList();
    }

    private static boolean concerns(SpecProblem problem, ChallengeSpec challenge) {
        if (challenge instanceof ChallengeSpec.TlsAlpn alpn) {
            return problem.concerns(SpecProblem.Kind.TLS_CHALLENGE, alpn.host())
                    || problem.concerns(
                            SpecProblem.Kind.CERTIFICATE, alpn.certificate().name());
        }
        return problem.concerns(SpecProblem.Kind.HTTP_CHALLENGE, ((ChallengeSpec.Http) challenge).token());
    }

    /**
     * Returns the reasons why this load balancer is not ready. The list becomes empty once all peers have sent their
     * certificates, or after a timeout (see {@link CertificateWait}). From then on, the list stays empty.
     */
    public List<String> notReady() {
        return wait.tryToEnd()
                ? List.of()
                : List.of("certificates are still being fetched from the other load balancers");
    }

    /**
     * Handles an operator's request to order a certificate for {@code host} now, instead of at the next scheduled
     * renewal or retry. Blocks briefly.
     */
    public RenewalReply renew(String host) throws InterruptedException {
        return workers.call(() -> renewals.request(host));
    }

    private void tick() {
        Instant now = state.now();

        if (Duration.between(prunedAt, now).abs().compareTo(PRUNE_INTERVAL) >= 0) {
            prunedAt = now;
            state.saveAgain();
            state.prune();
            // Periodically recompute which certificates the proxy serves, because one may have expired or the
            // operator's certificate files may have changed.
            publisher.markStale();
        }
        state.saveLedger();
        sharing.tick();
        publisher.refreshIfStale();
        orders.tick();
        updateProblems();
        updateAwaited();
    }

    /**
     * Decides whether startup must keep waiting for the peers' certificates. Received certificates are installed first,
     * so that they are in use by the time we report ready.
     */
    private void updateAwaited() {
        boolean viewed = !state.members().self().isEmpty();
        boolean anyone = !viewed
                || !state.members().awaited(state.now()).isEmpty()
                || (state.members().missesOne() && !wait.isShortened());
        if (!anyone && wait.isAwaiting()) {
            publisher.refreshIfStale();
        }
        wait.setAwaiting(anyone);
    }

    private void updateProblems() {
        List<Problem> found = new ArrayList<>(state.readProblems());
        state.certificates().diskProblem().ifPresent(found::add);
        state.writeProblem().ifPresent(error -> found.add(AcmeProblem.ACME_STATE_NOT_SAVED.of(arg("error", error))));
        List<String> silent = state.members().nonParticipants(state.now());
        if (!silent.isEmpty()) {
            Map<String, String> names = peers.view().map(PeerView::displayNames).orElse(Map.of());
            List<String> machines =
                    silent.stream().map(id -> names.getOrDefault(id, id)).toList();
            found.add(AcmeProblem.ACME_NOT_CONFIGURED_EVERYWHERE.of(arg("members", String.join(", ", machines))));
        }
        problems.set(found);
    }

    private Set<InetAddress> ownAddresses() {
        Set<InetAddress> own = new HashSet<>();
        peers.view().ifPresent(view -> own.add(view.self().address().getAddress()));
        try {
            NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .forEach(own::add);
        } catch (SocketException e) {
            log.debug("the addresses of this machine cannot be read: {}", e.toString());
        }
        return own;
    }

    private CompletableFuture<PreflightCheck.Result> checkForOther(CertificateSharing.CheckRequest request) {
        return Worker.callOnce("acme-check", () -> check.fetch(request.challenge(), request.port()));
    }

    /**
     * Stops the service and interrupts its certificate orders. The orders can be resumed after a restart or by another
     * load balancer. Idempotent.
     */
    @Override
    public void close() {
        workers.close(orders::close, () -> {
            state.saveLedger();
            state.close();
        });
    }
}
