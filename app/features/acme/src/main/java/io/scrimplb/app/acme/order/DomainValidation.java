package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.KebabCase;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Challenge;
import org.shredzone.acme4j.challenge.Dns01Challenge;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.challenge.TlsAlpn01Challenge;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves control of a host to the CA (RFC 8555, 7.5.1). Validation is triggered only after all load balancers are
 * serving the challenge, or have had the time to. Blocks.
 */
final class DomainValidation {
    private static final Logger log = LoggerFactory.getLogger(DomainValidation.class);

    /** How long to wait for validation. Some CAs validate from several locations in sequence. */
    static final Duration LONGEST = Duration.ofMinutes(2);

    private static final String RECORD = "_acme-challenge.";

    private static final String UNFINISHED =
            "the CA has not validated the name in time; check its DNS records, and that the CA can reach this machine";

    private final OrderContext context;
    private final AcmeSettings settings;
    private final String host;
    private final AcmeConfig.Challenge type;
    private final Objection.Handler objections;

    DomainValidation(OrderContext context, String host, AcmeConfig.Challenge type, Objection.Handler objections) {
        this.context = context;
        this.settings = context.settings();
        this.host = host;
        this.type = type;
        this.objections = objections;
    }

    /**
     * Chooses the challenge type for a host. If no type is configured, successive attempts rotate through HTTP-01,
     * TLS-ALPN-01 and DNS-01. An IP address never uses DNS-01 (RFC 8738, 7).
     *
     * @param streak the number of failures since the last success
     * @param provider whether {@code acme.dns} is set; if not, the rotation skips DNS-01
     */
    static AcmeConfig.Challenge type(AcmeConfig.Challenge configured, String host, int streak, boolean provider) {
        if (host.startsWith("*.")) {
            return AcmeConfig.Challenge.DNS_01;
        }
        boolean address = IpLiteral.parseHost(host).isPresent();
        if (configured != AcmeConfig.Challenge.AUTO && !(address && configured == AcmeConfig.Challenge.DNS_01)) {
            return configured;
        }
        return switch (streak % (provider && !address ? 3 : 2)) {
            case 0 -> AcmeConfig.Challenge.HTTP_01;
            case 1 -> AcmeConfig.Challenge.TLS_ALPN_01;
            default -> AcmeConfig.Challenge.DNS_01;
        };
    }

    /**
     * Sets up a challenge for the host and waits until the CA has validated it.
     *
     * @param resumed whether this continues an earlier attempt at the same order, which may have left a DNS record
     *     behind
     */
    void run(Authorization authorization, boolean resumed) throws AcmeException, OrderFailure, InterruptedException {
        authorization.fetch();
        if (resumed && type == AcmeConfig.Challenge.DNS_01 && authorization.getStatus() != Status.PENDING) {
            removeLeftover(authorization);
        }
        if (authorization.getStatus() == Status.VALID) {
            // There is nothing to prove, because the CA still accepts an earlier validation of this host.
            return;
        }
        if (authorization.getStatus() != Status.PENDING) {
            throw OrderFailure.authority("the authorization is " + authorization.getStatus());
        }
        switch (type) {
            case DNS_01 -> validateByDns(authorization);
            case TLS_ALPN_01 -> validateByAlpn(authorization);
            case HTTP_01, AUTO -> validateByHttp(authorization);
        }
    }

    private void validateByHttp(Authorization authorization) throws AcmeException, OrderFailure, InterruptedException {
        Http01Challenge challenge = offered(authorization, Http01Challenge.class);
        SharedChallenge.Http shown = new SharedChallenge.Http(host, challenge.getToken(), challenge.getAuthorization());
        try {
            context.show(shown, CertificateSharing.SHOW_TIMEOUT);
            validate(authorization, challenge);
        } finally {
            context.hide(shown);
        }
    }

    private void validateByAlpn(Authorization authorization) throws AcmeException, OrderFailure, InterruptedException {
        TlsAlpn01Challenge challenge = offered(authorization, TlsAlpn01Challenge.class);
        SharedChallenge.Alpn shown = SharedChallenge.Alpn.of(host, challenge.getAcmeValidation());
        try {
            context.show(shown, CertificateSharing.SHOW_TIMEOUT);
            validate(authorization, challenge);
        } finally {
            context.hide(shown);
        }
    }

    private void validateByDns(Authorization authorization) throws AcmeException, OrderFailure, InterruptedException {
        Dns01Challenge challenge = offered(authorization, Dns01Challenge.class);
        DnsSolver.Proof proof = null;
        try {
            proof = prepare(challenge);
            String advice = present(proof) ? proof.advice() : "";
            try {
                validate(authorization, challenge);
            } catch (OrderFailure refusal) {
                throw refusal.withAdvice(advice);
            }
        } catch (IOException e) {
            throw OrderFailure.local(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw e;
        } finally {
            // Remove the DNS record, unless the order was interrupted. Another load balancer will resume an interrupted
            // order, and still needs the record.
            if (proof != null && !Thread.currentThread().isInterrupted()) {
                proof.cleanup();
            }
        }
    }

    /** Returns whether we have no objection. The record may be in place although we cannot confirm it. */
    private boolean present(DnsSolver.Proof proof) throws OrderFailure, InterruptedException {
        try {
            proof.present();
            return true;
        } catch (IOException e) {
            objections.overrule(Objection.negative(String.valueOf(e.getMessage())));
            return false;
        }
    }

    /** Removes any DNS record left over from an interrupted validation. */
    private void removeLeftover(Authorization authorization) throws InterruptedException {
        Optional<Dns01Challenge> challenge = authorization.findChallenge(Dns01Challenge.class);
        try {
            if (challenge.isPresent()) {
                prepare(challenge.get()).cleanup();
            }
        } catch (IOException e) {
            log.debug("cannot remove the DNS record left by an earlier attempt for {}: {}", host, e.getMessage());
        }
    }

    private DnsSolver.Proof prepare(Dns01Challenge challenge) throws IOException, InterruptedException {
        Optional<Claims> rights = context.rights(host);
        return settings.dns()
                .apply(host)
                .orElseThrow(() -> new IOException("its DNS provider has been removed"))
                .prepare(
                        record(host),
                        challenge.getDigest(),
                        name -> rights.isPresent() && mayWrite(rights.get(), name));
    }

    /**
     * Returns whether a DNS challenge record may be written at {@code name} on behalf of an application with the given
     * rights. Permission to use {@code example.com} includes {@code _acme-challenge.example.com}.
     */
    static boolean mayWrite(Claims rights, String name) {
        String domain = name.startsWith(RECORD) ? name.substring(RECORD.length()) : name;
        return rights.allowsDomain(name) || rights.allowsDomain(domain);
    }

    /** Returns the name of the DNS-01 challenge record for a host (RFC 8555, 8.4). */
    static String record(String host) {
        return RECORD + (host.startsWith("*.") ? host.substring(2) : host);
    }

    private <T extends Challenge> T offered(Authorization authorization, Class<T> offered) throws OrderFailure {
        return authorization
                .findChallenge(offered)
                .orElseThrow(
                        () -> OrderFailure.authority("the CA does not offer " + KebabCase.of(type) + " for " + host));
    }

    private void validate(Authorization authorization, Challenge challenge)
            throws AcmeException, OrderFailure, InterruptedException {
        if (challenge.getStatus() == Status.PENDING) {
            try {
                challenge.trigger();
            } catch (AcmeServerException e) {
                // Ignore the error if the challenge is no longer pending. When an order is resumed, the previous load
                // balancer may already have triggered the challenge.
                challenge.fetch();
                if (challenge.getStatus() == Status.PENDING) {
                    throw e;
                }
            }
        }
        Status status = context.authority()
                .clock()
                .await(authorization, EnumSet.complementOf(EnumSet.of(Status.PENDING)), LONGEST);
        if (status != Status.VALID) {
            challenge.fetch();
            if (status == Status.PENDING) {
                giveUp(authorization);
            }
            throw OrderFailure.authority(challenge
                    .getError()
                    .map(challenge instanceof Dns01Challenge ? OrderFailure::text : OrderFailure::textOfFailedVisit)
                    .orElse(status == Status.PENDING ? UNFINISHED : "the authorization is " + status));
        }
    }

    /**
     * Deactivates an authorization, so that the next order gets a new one (RFC 8555, 7.5.2). ZeroSSL can leave a failed
     * one pending for a day.
     */
    private void giveUp(Authorization authorization) {
        try {
            authorization.deactivate();
        } catch (AcmeException e) {
            log.debug("cannot deactivate the authorization for {}: {}", host, e.getMessage());
        }
    }
}
