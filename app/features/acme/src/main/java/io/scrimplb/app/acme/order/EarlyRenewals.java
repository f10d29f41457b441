package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.order.RenewalReply.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Handles an operator's request to renew a certificate or retry an order immediately, and a change of the settings. The request is recorded in the
 * shared {@link OrderLedger}, and the responsible load balancer then places the order. Rate limits still apply.
 * Confined to the event thread.
 */
final class EarlyRenewals {
    /**
     * Minimum age of a certificate before an operator may renew it manually. Two days allows at most four manual
     * renewals per week. Let's Encrypt issues five identical certificates per week, so one is left for the automatic
     * renewal.
     */
    static final Duration LEAST_AGE = Duration.ofDays(2);

    /**
     * A short-lived certificate need not be two days old to be renewed manually. A third of its lifetime is enough,
     * such as one day for a three-day certificate.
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
        // To respect the CA's rate limits, refuse to renew a recently issued certificate. Retrying a failed renewal is
        // still allowed.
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
        Instant next = state.nextAttempt(host, now);
        return new RenewalReply(
                Outcome.ACCEPTED,
                next.isAfter(now)
                        ? "the certificate for " + host + " will be ordered at " + shown(next)
                                + "; repeated orders are delayed to stay within the CA's rate limits"
                        : "the certificate for " + host + " is being ordered, which takes up to a minute");
    }

    /** Retries the failed orders soon, if the fingerprint shows that the settings have changed. */
    void setSettings(String fingerprint) {
        if (state.replaceSettings(fingerprint)) {
            state.ledger().shortenPauses(state.now()).forEach(context::saveLedgerOf);
        }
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
