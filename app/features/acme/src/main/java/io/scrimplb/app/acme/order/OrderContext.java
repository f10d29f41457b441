package io.scrimplb.app.acme.order;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.trust.P256;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.shredzone.acme4j.exception.AcmeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a certificate order access to the local ACME state and to the other load balancers. Thread-safe.
 *
 * <p>Each order runs on its own thread, but only the event thread may access the state. Most methods therefore hand
 * their work to the event thread and wait, always with a timeout.
 */
final class OrderContext {
    private static final Logger log = LoggerFactory.getLogger(OrderContext.class);

    private final AcmeSettings settings;
    private final AcmeClient authority;
    private final HostProbe probe;
    private final AcmeState state;
    private final CertificateSharing sharing;
    private final CertificatePublisher publisher;
    private final AcmeWorkers workers;
    private final Object accountLock = new Object();

    OrderContext(
            AcmeSettings settings,
            AcmeClient authority,
            HostProbe probe,
            AcmeState state,
            CertificateSharing sharing,
            CertificatePublisher publisher,
            AcmeWorkers workers) {
        this.settings = settings;
        this.authority = authority;
        this.probe = probe;
        this.state = state;
        this.sharing = sharing;
        this.publisher = publisher;
        this.workers = workers;
    }

    AcmeSettings settings() {
        return settings;
    }

    AcmeClient authority() {
        return authority;
    }

    Instant now() {
        return state.now();
    }

    /** Returns the cluster's account, creating and sharing it if necessary. */
    AcmeAccount account() throws AcmeException, IOException, OrderFailure, InterruptedException {
        synchronized (accountLock) {
            Optional<AcmeAccount> known = workers.call(state::account);
            if (known.isPresent()) {
                return known.get();
            }
            AcmeAccount created = authority.createAccount(P256.generate(), now());
            return workers.call(() -> {
                if (state.add(created)) {
                    sharing.send(created);
                }
                return state.account().orElse(created);
            });
        }
    }

    /** Discards an account that the CA no longer knows, and notifies the peers. */
    void accountLost(AcmeAccount account) {
        workers.events().execute(() -> {
            state.loseAccount(account);
            sharing.sendLostAccounts();
        });
    }

    /** Saves the URL of a new order and sends it to the peers, so that any load balancer can resume the order. */
    void ordered(String host, String orderUrl) throws InterruptedException {
        workers.call(() -> {
            state.ledger().ordered(host, orderUrl, now());
            saveLedgerOf(host);
            return host;
        });
    }

    /**
     * Saves the order history to disk, and sends the part about {@code host} to the other load balancers. Must be
     * called on the event thread.
     */
    void saveLedgerOf(String host) {
        state.ledgerChanged();
        state.saveLedger();
        sharing.sendLedgerOf(host);
    }

    /**
     * Publishes a challenge and waits until all load balancers are serving it.
     *
     * @return whether they have all confirmed that within {@code timeout}
     */
    boolean show(SharedChallenge challenge, Duration timeout) throws InterruptedException {
        // Completes once all load balancers serve the challenge. If we stop waiting, we must cancel this future, or
        // ActiveChallenges keeps it in memory.
        CompletableFuture<Void> everywhere = new CompletableFuture<>();
        try {
            long revision = workers.call(() -> {
                long added = state.challenges().add(challenge);
                sharing.sendChallenges();
                publisher.publishChallenges();
                state.challenges().await(challenge, added, everywhere);
                return added;
            });
            try {
                TimeLimit.await(everywhere, timeout);
                return true;
            } catch (TimeoutException | ExecutionException e) {
                log.warn(
                        "{} did not become ready to answer the challenge for {} within {} s; going on anyway",
                        workers.call(() -> state.challenges().missing(challenge, revision)),
                        challenge.host(),
                        timeout.toSeconds());
                return false;
            }
        } finally {
            everywhere.cancel(false);
        }
    }

    /** Withdraws a challenge from all load balancers. */
    void hide(SharedChallenge challenge) {
        workers.events().execute(() -> {
            state.challenges().remove(challenge);
            sharing.sendChallenges();
            publisher.publishChallenges();
        });
    }

    /** Returns the permissions of a host's application, or empty if the host is no longer served. */
    Optional<Claims> rights(String host) throws InterruptedException {
        return workers.call(() -> publisher.rights(host));
    }

    /** Returns all addresses of a host, or an empty collection if it cannot be resolved. */
    Collection<InetAddress> resolve(String host) {
        return probe.resolve(host);
    }

    /** Returns the addresses of all load balancers in the cluster. */
    Set<InetAddress> addresses() throws InterruptedException {
        return workers.call(sharing::addresses);
    }

    /**
     * Tests that the host name leads to this cluster, by fetching an HTTP-01 challenge as the CA would. A randomly
     * chosen peer is asked to do the fetching. This load balancer does it itself only if it has no peers.
     */
    PreflightCheck.Result fetch(SharedChallenge.Http challenge) throws InterruptedException {
        int port = settings.httpPort();
        List<String> others =
                workers.call(() -> List.copyOf(state.members().participants().keySet()));
        // Other load balancers refuse to fetch from an IP address on our behalf.
        if (others.isEmpty() || IpLiteral.parseHost(challenge.host()).isPresent()) {
            return probe.fetch(challenge, port);
        }
        String other = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        var unchecked = new PreflightCheck.Result(PreflightCheck.Outcome.UNKNOWN, "no load balancer checked it");
        try {
            return TimeLimit.await(
                            sharing.requestCheck(other, new CertificateSharing.CheckRequest(port, challenge)),
                            CertificateSharing.CHECK_TIMEOUT)
                    .orElse(unchecked);
        } catch (TimeoutException | ExecutionException e) {
            return unchecked;
        }
    }
}
