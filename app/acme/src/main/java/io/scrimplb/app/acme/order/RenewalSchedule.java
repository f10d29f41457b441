package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decides when a certificate is due. Stateless. */
final class RenewalSchedule {
    /**
     * The time in which the authority suggests to renew a certificate (RFC 9773, 4.2).
     *
     * @param end not before {@code start}
     */
    record Window(
            @JsonProperty("renew-from") Instant start,
            @JsonProperty("renew-until") Instant end) {
        Window {
            if (end.isBefore(start)) {
                throw new IllegalArgumentException("the renewal window ends before it starts");
            }
        }

        /** An operator wants a certificate now. */
        static Window requested(Instant now) {
            return new Window(now, now);
        }

        /** Windows of authorities have a length, so that not all renew at the same time. */
        boolean isRequested() {
            return start.equals(end);
        }
    }

    private static final double TWO_THIRDS = 2 / 3.0;

    /**
     * Renewals spread over this part of the lifetime, so that certificates of the same hour are not renewed together.
     */
    private static final double SPREAD = 1 / 30.0;

    /** This last part of the lifetime is left for further attempts, whatever the authority suggests. */
    private static final double RESERVE = 1 / 6.0;

    private RenewalSchedule() {}

    /**
     * The hosts to order for now, the most urgent first. Renewals come before new hosts, the longest overdue first, so
     * that a host that is served stays served however many new ones there are.
     *
     * @param wanted hosts that need a certificate
     * @param renewals renewal time of each host that has a certificate
     * @param running hosts with an order under way here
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
                        && !ledger.nextAttempt(host, now).isAfter(now))
                .sorted(Comparator.comparing((String host) -> renewals.getOrDefault(host, Instant.MAX))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    /**
     * When to renew a certificate: within the window that the authority suggests, or shortly after two thirds of its
     * lifetime.
     *
     * @param chance 0 to below 1, always the same for the same certificate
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

    private static Duration part(Duration whole, double part) {
        return Duration.ofMillis(Math.round(whole.toMillis() * part));
    }
}
