package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.Backoff;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches this member's cluster credential from a load balancer. Thread-safe.
 *
 * <p>A new credential is needed after the cluster secret is rotated. A backend also exchanges its shared join token for
 * an individual credential, which it renews daily.
 */
public final class CredentialRenewal implements AutoCloseable {
    static final Duration REGULARLY = Duration.ofDays(1);

    private static final Backoff RETRY = Backoff.ofMillis(500, 30_000);
    private static final Logger log = LoggerFactory.getLogger(CredentialRenewal.class);

    private final ClusterIdentity identity;
    private final Role role;
    private final Consumer<Set<String>> revoked;
    private final Worker worker = Worker.named("credential");

    /**
     * The load balancers that are being asked for a new credential or have just been asked. Prevents rapidly repeated
     * requests to the same address.
     */
    private final Set<InetSocketAddress> asking = ConcurrentHashMap.newKeySet();

    private volatile @Nullable Membership cluster;

    // Used only by the worker.
    private int failures;
    private String logged = "";

    /**
     * The key that this member asks a load balancer to register. Retries reuse the key, so that a lost response cannot
     * cause this machine to be registered twice.
     */
    private @Nullable MachineKey ownKey;

    /**
     * Creates an instance.
     *
     * @param revoked a callback that receives the ids of revoked credentials. The load balancer sends these ids with
     *     each renewal. The callback runs before this member starts using its renewed credential
     */
    public CredentialRenewal(ClusterIdentity identity, Role role, Consumer<Set<String>> revoked) {
        this.identity = identity;
        this.role = role;
        this.revoked = revoked;
    }

    public static CredentialRenewal ofBackend(ClusterIdentity identity) {
        return new CredentialRenewal(
                identity,
                Role.BACKEND,
                revoked -> identity.credentials().ifPresent(own -> own.setRevocationCheck(revoked::contains)));
    }

    public void start(Membership joined) {
        cluster = joined;
        joined.trust().ifPresent(port -> port.onUnknownAuthority(this::onUnknownAuthority));
        if (identity.token().isPresent()) {
            joined.runWhenJoined(() -> worker.repeat(Duration.ZERO, this::pause, this::renewRegularly));
        }
        viewChanged();
    }

    /**
     * Saves the addresses of the current load balancers, so that an invited backend can find them after a restart. Does
     * nothing for members that get those addresses from their configuration.
     */
    public void viewChanged() {
        if (role == Role.BACKEND && identity.remembersLoadBalancers()) {
            worker.execute(() -> identity.remember(loadBalancers().stream()
                    .map(at -> new Seed(at.getAddress().getHostAddress(), at.getPort(), null))
                    .toList()));
        }
    }

    private List<InetSocketAddress> loadBalancers() {
        Membership joined = cluster;
        TunnelPort port = joined == null ? null : joined.tunnels().orElse(null);
        return joined == null || port == null
                ? List.of()
                : joined.view().loadBalancers().stream().map(port::addressOf).toList();
    }

    private void onUnknownAuthority(InetSocketAddress address) {
        if (asking.add(address)) {
            worker.execute(() -> {
                failures = renew(address) ? 0 : failures + 1;
                worker.after(RETRY.after(Math.max(1, failures)), () -> asking.remove(address));
            });
        }
    }

    private void renewRegularly() {
        failures = loadBalancers().stream().anyMatch(this::renew) ? 0 : failures + 1;
    }

    private Duration pause() {
        return failures == 0 ? REGULARLY : RETRY.after(failures);
    }

    private boolean renew(InetSocketAddress address) {
        if (ownKey == null) {
            ownKey = identity.sharesKey() ? MachineKey.generate() : identity.key();
        }
        MachineKey key = ownKey;
        EnrollmentClient client = identity.token()
                .map(JoinToken::enrollmentClient)
                .orElseGet(() -> key.enrollmentClient(identity.secret().orElseThrow()));
        try {
            Enrollment.Answer answer = Enrollment.ask(address, client, role, identity.name(), key);
            revoked.accept(answer.revoked());
            boolean changed = identity.token().isPresent()
                    ? identity.renewed(JoinToken.of(key, answer.certificate().orElse(new byte[0])))
                    : identity.renewed(answer.secrets());
            if (changed) {
                log.info("got a new credential from the load balancer at {}", AddressText.of(address));
            }
            return true;
        } catch (Enrollment.RefusedException e) {
            String why = String.valueOf(e.getMessage());
            if (!why.equals(logged)) {
                logged = why;
                log.warn("the load balancer at {} did not issue a new credential: {}", AddressText.of(address), why);
            }
        } catch (IOException | TrustException | SecretException e) {
            // Log at debug level only, because cluster discovery already reports load balancers that cannot be
            // contacted.
            log.debug("no credential from {}: {}", AddressText.of(address), e.toString());
        }
        return false;
    }

    @Override
    public void close() {
        worker.close();
    }
}
