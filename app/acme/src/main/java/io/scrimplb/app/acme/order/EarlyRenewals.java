package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.order.RenewalReply.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Lets operators renew a certificate early or retry a failed order without waiting. The request is written to the
 * shared {@link OrderLedger}, where the load balancer that orders certificates picks it up. The ledger's rate limits
 * still apply. Confined to the event thread.
 */
final class EarlyRenewals {
    /**
     * Minimum age of a certificate before an operator may renew it early. This allows at most four early renewals per
     * week. Let's Encrypt issues five certificates per week for the same names, so one is left for the regular renewal.
     */
    static final Duration LEAST_AGE = Duration.ofDays(2);

    /**
     * An operator may renew a certificate once a third of its lifetime has passed, even if it is younger than {@code
     * LEAST_AGE}. This matters for short-lived certificates.
     */
    private static final int AGE_PART = 3;

    private final AcmeState state;
    private final OrderContext context;

    EarlyRenewals(AcmeState state, OrderContext context) {
        this.state = state;
        this.context = context;
    }

    RenewalReply request(String host) {
        if (!state.wanted().hosts().contains(host)) {
            return new RenewalReply(
                    Outcome.UNKNOWN,
                    "there is no automatic certificate with that name; GET /api/v1/certificates lists all"
                            + " certificates");
        }
        Instant now = state.now();
        Optional<Instant> earliest = state.certificates().certificate(host).map(EarlyRenewals::earliest);
        // Refuse to renew a recently issued certificate, unless the operator is retrying a failed renewal.
        if (earliest.filter(now::isBefore).isPresent()
                && state.ledger().host(host).streak() == 0) {
            return new RenewalReply(
                    Outcome.REFUSED,
                    "the certificate for " + host
                            + " was issued recently, and CAs limit how many they issue per name each week; it can be"
                            + " renewed after " + shown(earliest.get()));
        }
        state.ledger().requested(host, now);
        context.saveLedgerOf(host);
        Instant next = state.ledger().nextAttempt(host, now);
        return new RenewalReply(
                Outcome.ACCEPTED,
                next.isAfter(now)
                        ? "the certificate for " + host + " will be ordered at " + shown(next)
                                + "; because of earlier attempts, the CA cannot be contacted sooner"
                        : "the certificate for " + host + " is being ordered, which takes up to a minute");
    }

    private static Instant earliest(IssuedCertificate certificate) {
        Duration part = Duration.between(certificate.notBefore(), certificate.notAfter())
                .dividedBy(AGE_PART);
        return certificate.notBefore().plus(part.compareTo(LEAST_AGE) < 0 ? part : LEAST_AGE);
    }

    private static Instant shown(Instant time) {
        return time.plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
    }
}
