package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decides when a certificate is due for renewal. Stateless. */
final class RenewalSchedule {
    /**
     * The renewal window that the CA suggests (RFC 9773, 4.2).
     *
     * @param end not before {@code start}
     */
    @Json.EpochMillis
    @Json.EmptyIfMissing
    record Window(
            @JsonProperty("renew-from") Instant start,
            @JsonProperty("renew-until") Instant end) {
        Window {
            if (end.isBefore(start)) {
                throw new IllegalArgumentException("the renewal window ends before it starts");
            }
        }

        /**
         * Returns a renewal window that starts and ends at {@code now}. This is how an operator's request for immediate
         * renewal is stored.
         */
        static Window requested(Instant now) {
            return new Window(now, now);
        }

        /**
         * Returns whether an operator requested this renewal. Such a request is stored as a window of zero length,
         * which a CA never suggests.
         */
        boolean isRequested() {
            return start.equals(end);
        }
    }

    private static final double TWO_THIRDS = 2 / 3.0;

    /**
     * The range of jitter in the renewal time, as a fraction of the certificate's lifetime. Jitter keeps certificates
     * from all being renewed at once.
     */
    private static final double SPREAD = 1 / 30.0;

    /**
     * The last sixth of a certificate's lifetime is reserved for retries. Renewal always starts before then, even if
     * the CA suggests a later time.
     */
    private static final double RESERVE = 1 / 6.0;

    private RenewalSchedule() {}

    /**
     * Returns the hosts whose certificates should be ordered now. Renewals come first, sorted by due date. New hosts
     * follow, so that they cannot delay a renewal. Hosts to which our own check has objected come last, and take turns.
     *
     * @param wanted the hosts that need a certificate
     * @param renewals the renewal time of each certificate that has not expired, by host
     * @param running the hosts with an order in progress on this load balancer
     */
    static List<String> due(
            Collection<String> wanted,
            Map<String, Instant> renewals,
            OrderLedger ledger,
            Set<String> running,
            Instant now) {
        return wanted.stream()
                .filter(host -> !running.contains(host)
                        && !renewals.getOrDefault(host, Instant.EPOCH).isAfter(now)
                        && !ledger.nextAttempt(host, renewals.containsKey(host), now)
                                .isAfter(now))
                .sorted(Comparator.comparing((String host) -> turnInDispute(ledger.host(host)))
                        .thenComparing(host -> renewals.getOrDefault(host, Instant.MAX))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    private static Instant turnInDispute(HostRecord record) {
        return record.dispute().isPresent() ? record.notBefore() : Instant.MIN;
    }

    /**
     * Returns when to renew a certificate. By default, renewal is due shortly after two thirds of the lifetime. A
     * window suggested by the CA takes precedence, unless it is too close to expiry.
     *
     * @param chance a number in [0, 1) that spreads out renewals. It must be constant for a given certificate
     */
    static Instant renewalTime(Instant notBefore, Instant notAfter, Optional<Window> suggested, double chance) {
        Duration lifetime = Duration.between(notBefore, notAfter);
        if (suggested.isEmpty()) {
            return notBefore.plus(part(lifetime, TWO_THIRDS + SPREAD * chance));
        }
        Window window = suggested.get();
        Instant chosen = window.start().plus(part(Duration.between(window.start(), window.end()), chance));
        Instant latest = notAfter.minus(part(lifetime, RESERVE));
        return chosen.isAfter(latest) ? latest : chosen;
    }

    /** Returns whether a certificate has expired, or has entered the part of its lifetime that is reserved for retries. */
    static boolean isNearEnd(IssuedCertificate certificate, Instant now) {
        Duration lifetime = Duration.between(certificate.notBefore(), certificate.notAfter());
        return !now.isBefore(certificate.notAfter().minus(part(lifetime, RESERVE)));
    }

    private static Duration part(Duration whole, double part) {
        return Duration.ofMillis(Math.round(whole.toMillis() * part));
    }
}
