package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.exception.AcmeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts certificate orders when they are due, and asks the CA when each certificate should be renewed. Only one load
 * balancer of the cluster, the <em>leader</em>, does this work. Confined to the event thread.
 */
final class CertificateOrders {
    private static final Logger log = LoggerFactory.getLogger(CertificateOrders.class);

    /**
     * Maximum number of concurrent orders. Each may take minutes, and the CA should not be flooded. Orders against a
     * negative check do not count, because they must delay no others; {@link Dispute#MAX_NEGATIVE} limits them.
     */
    static final int AT_ONCE = 4;

    /** Polling interval for renewal information if the CA does not specify one (RFC 9773, 4.3.2). */
    private static final Duration ASK = Duration.ofHours(6);

    private static final Duration SHORTEST_ASK = Duration.ofMinutes(1);
    private static final Duration LONGEST_ASK = Duration.ofDays(1);

    private final OrderContext context;
    private final AcmeState state;
    private final CertificateSharing sharing;
    private final CertificatePublisher publisher;
    private final AcmeWorkers workers;
    private final AcmeMetrics metrics;
    private final SplittableRandom random = new SplittableRandom();

    /** Orders under way, by host. */
    private final Map<String, AcmeWorkers.BlockingTask> running = new HashMap<>();

    /** The objections despite which orders are under way, by host. */
    private final Map<String, Objection> overruled = new HashMap<>();

    /** For each host, when to next ask the CA for its suggested renewal time. */
    private final Map<String, Instant> askAgain = new HashMap<>();

    private AcmeWorkers.@Nullable BlockingTask asking;
    private boolean leads;
    private boolean closed;

    /** Whether the state directory could be written. Tested before the first order. */
    private boolean diskWorks;

    CertificateOrders(
            OrderContext context,
            AcmeState state,
            CertificateSharing sharing,
            CertificatePublisher publisher,
            AcmeWorkers workers,
            AcmeMetrics metrics) {
        this.context = context;
        this.state = state;
        this.sharing = sharing;
        this.publisher = publisher;
        this.workers = workers;
        this.metrics = metrics;
    }

    /** Starts the orders that are due, or stops all orders if another load balancer has become the leader. */
    void tick() {
        if (closed) {
            return;
        }
        Instant now = state.now();
        stopOverdue(now);
        boolean leader = state.members()
                .leader(now)
                .filter(state.members().self()::equals)
                .isPresent();
        if (leader != leads) {
            leads = leader;
            metrics.setLeading(leader);
            log.info(leader ? "this load balancer orders certificates" : "another load balancer orders certificates");
        }
        if (!leader) {
            // Only the leader orders certificates. Stop any orders running here; the new leader will resume them.
            running.values().removeIf(AcmeWorkers.BlockingTask::stop);
            return;
        }
        if (!state.members().awaited(now).isEmpty()) {
            // Do not order anything until the other load balancers have sent their certificates, because they may
            // already have the certificates that are missing here.
            return;
        }
        overruled.keySet().retainAll(running.keySet());
        for (String host :
                RenewalSchedule.due(state.wanted().hosts(), state.renewals(), state.ledger(), running.keySet(), now)) {
            if (running.size() - countAgainstNegative() >= AT_ONCE) {
                break;
            }
            if (isRecordInUse(host)) {
                continue;
            }
            Optional<String> problem = diskWorks ? Optional.empty() : state.checkWritable();
            diskWorks = problem.isEmpty();
            if (problem.isPresent() && !isNearEnd(host, now)) {
                // Every restart would lose the certificate and order it again, and the ledger could not count them.
                failed(host, OrderFailure.local(problem.get()));
                publisher.markStale();
            } else {
                order(host);
            }
        }
        askForRenewalInfo(now);
    }

    private boolean isNearEnd(String host, Instant now) {
        return state.certificates()
                .certificate(host)
                .filter(certificate -> RenewalSchedule.isNearEnd(certificate, now))
                .isPresent();
    }

    private int countAgainstNegative() {
        return (int) overruled.values().stream().filter(Objection::isNegative).count();
    }

    /**
     * Stops certificate orders that have run too long, for example because a connection or the DNS hook hangs. Only a
     * few orders may run at once, so stuck ones would hold up the rest. A stopped order can be resumed later.
     */
    private void stopOverdue(Instant now) {
        for (Map.Entry<String, AcmeWorkers.BlockingTask> entry : List.copyOf(running.entrySet())) {
            if (entry.getValue().exceeds(AcmeOrder.LONGEST, now)) {
                boolean counts = !entry.getValue().stopped();
                entry.getValue().stop();
                running.remove(entry.getKey());
                if (counts) {
                    String reason = "the order did not finish within " + AcmeOrder.LONGEST.toMinutes() + " minutes";
                    failed(entry.getKey(), OrderFailure.local(reason).forAllHosts());
                    publisher.markStale();
                }
            }
        }
        if (asking != null && asking.exceeds(AcmeOrder.LONGEST, now)) {
            asking.stop();
            asking = null;
        }
    }

    /**
     * Returns whether the host's order must wait because a running order uses the same DNS challenge record. For
     * example, {@code *.example.com} and {@code example.com} share a record.
     *
     * <p>Orders wait only when a {@code dns-hook} program creates the records, because some of these programs cannot
     * store two values in one record.
     */
    private boolean isRecordInUse(String host) {
        return context.settings().challenge() == AcmeConfig.Challenge.DNS_01
                && !context.settings().hasDnsProvider(host)
                && running.keySet().stream()
                        .anyMatch(other -> DomainValidation.record(other).equals(DomainValidation.record(host)));
    }

    private void order(String host) {
        AcmeOrder order = new AcmeOrder(
                context,
                host,
                state.ledger().host(host),
                state.pendingKeys(),
                state.certificates().certificate(host));
        running.put(host, workers.start(state.now(), task -> run(host, order, task)));
    }

    private void run(String host, AcmeOrder order, AcmeWorkers.BlockingTask task) {
        try {
            IssuedCertificate certificate = order.run(objection -> {
                Optional<String> delay = workers.call(() -> objected(host, objection, task));
                if (delay.isPresent()) {
                    throw OrderFailure.local(delay.get());
                }
            });
            // Another load balancer may have taken over ordering certificates while this order ran. Keep our
            // certificate anyway, since it is perfectly valid.
            workers.events().execute(() -> {
                running.remove(host, task);
                issued(certificate);
                publisher.markStale();
            });
        } catch (OrderFailure e) {
            workers.events().execute(() -> ended(host, task, () -> failed(host, e)));
        } catch (InterruptedException e) {
            workers.events().execute(() -> ended(host, task, () -> {}));
        } catch (RuntimeException | Error e) {
            log.error("an order for {} failed unexpectedly; please report this", host, e);
            workers.events()
                    .execute(() -> ended(host, task, () -> failed(host, OrderFailure.local("unexpected error: " + e))));
        }
    }

    /** Decides whether an order goes on despite an objection. Returns the text for the status if it has to wait. */
    private Optional<String> objected(String host, Objection objection, AcmeWorkers.BlockingTask task) {
        if (task.stopped()) {
            return Optional.of(objection.explanation());
        }
        if (overruled.containsKey(host)) {
            return Optional.empty();
        }
        Instant now = state.now();
        OrderLedger ledger = state.ledger();
        // The delay counts from the start of the check, which has waited for minutes if a DNS record did not appear.
        ledger.objected(host, isNearEnd(host, now) ? now : task.since().plus(Dispute.FIRST_DELAY), now);
        if (!ledger.tryToOverrule(host, objection, state.hasCertificate(host), countAgainstNegative(), now)) {
            return Optional.of(ledger.dispute(host).explain(objection));
        }
        overruled.put(host, objection);
        context.saveLedgerOf(host);
        log.info("{}; asking the CA for {} anyway", OrderFailure.excerpt(objection.explanation()), host);
        return Optional.empty();
    }

    private void ended(String host, AcmeWorkers.BlockingTask task, Runnable failed) {
        running.remove(host, task);
        if (!task.stopped()) {
            failed.run();
        }
        publisher.markStale();
    }

    private void issued(IssuedCertificate certificate) {
        if (!state.add(certificate)) {
            failed(
                    certificate.host(),
                    OrderFailure.authority(
                            "the CA returned a certificate that is no newer than the current one, so the current one"
                                    + " stays in use"));
            return;
        }
        state.ledger()
                .succeeded(
                        certificate.host(),
                        Duration.between(certificate.notBefore(), certificate.notAfter()),
                        state.now());
        askAgain.remove(certificate.host());
        // Send the certificate to the peers before telling them that the order succeeded. Otherwise a peer could be
        // left without the certificate and see no need to order one.
        sharing.send(certificate);
        context.saveLedgerOf(certificate.host());
        metrics.orderEnded(AcmeMetrics.ISSUED);
        log.info(
                "{} has a certificate from {}, valid until {}",
                certificate.host(),
                certificate.leaf().getIssuerX500Principal().getName(),
                certificate.notAfter());
    }

    private void failed(String host, OrderFailure failure) {
        Objection objection = overruled.remove(host);
        if (objection == null) {
            state.ledger().failed(host, failure, state.now(), random.nextDouble());
        } else {
            state.ledger().failedDespite(host, objection, failure, state.now(), random.nextDouble());
        }
        context.saveLedgerOf(host);
        metrics.orderEnded(failure.kind() == OrderFailure.Kind.AUTHORITY ? AcmeMetrics.FAILED : AcmeMetrics.PUT_OFF);
        log.warn(
                "cannot {} the certificate for {}: {}; next attempt at {}",
                state.certificates().certificate(host).isPresent() ? "renew" : "order",
                host,
                state.ledger().host(host).reason(),
                state.nextAttempt(host, state.now()));
    }

    /**
     * Requests the CA's suggested renewal time for at most one certificate, in the background. Recently checked
     * certificates are skipped.
     */
    private void askForRenewalInfo(Instant now) {
        if (asking != null || state.account().isEmpty()) {
            return;
        }
        AcmeAccount account = state.account().get();
        for (String host : state.wanted().hosts()) {
            Optional<IssuedCertificate> certificate = state.certificates().certificate(host);
            if (certificate.isPresent()
                    && !askAgain.getOrDefault(host, Instant.EPOCH).isAfter(now)) {
                // Set a default time for the next renewal information request. The CA's response may replace it.
                askAgain.put(host, now.plus(ASK));
                asking = workers.start(now, task -> ask(account, certificate.get(), task));
                return;
            }
        }
    }

    private void ask(AcmeAccount account, IssuedCertificate certificate, AcmeWorkers.BlockingTask task) {
        Optional<AcmeClient.Suggestion> answer = Optional.empty();
        try {
            answer = context.authority().suggestion(account, certificate, state.now());
        } catch (AcmeException | IOException | RuntimeException e) {
            log.debug("no renewal information for {}: {}", certificate.host(), e.toString());
        }
        Optional<AcmeClient.Suggestion> suggestion = answer;
        workers.events().execute(() -> {
            if (!task.stopped()) {
                asking = null;
                suggested(certificate, suggestion);
            }
        });
    }

    private void suggested(IssuedCertificate certificate, Optional<AcmeClient.Suggestion> suggestion) {
        String host = certificate.host();
        Instant now = state.now();
        Instant again = suggestion.flatMap(AcmeClient.Suggestion::again).orElse(now.plus(ASK));
        Instant earliest = now.plus(SHORTEST_ASK);
        Instant latest = now.plus(LONGEST_ASK);
        askAgain.put(host, again.isBefore(earliest) ? earliest : again.isAfter(latest) ? latest : again);
        Optional<RenewalSchedule.Window> window = suggestion.map(AcmeClient.Suggestion::window);
        boolean current = state.certificates().certificate(host).equals(Optional.of(certificate));
        if (current
                && window.isPresent()
                && !window.equals(state.ledger().host(host).window())) {
            state.ledger().suggested(host, window.get(), now);
            context.saveLedgerOf(host);
        }
    }

    /**
     * Stops all orders and prevents new ones. If the CA has already issued the certificate for a running order, that
     * certificate is still kept.
     */
    void close() {
        closed = true;
        running.values().forEach(AcmeWorkers.BlockingTask::stop);
        if (asking != null) {
            asking.stop();
        }
    }
}
