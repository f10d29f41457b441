package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.certificates.CertificateRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** When certificates are due, and which come first. */
class RenewalScheduleTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant UNTIL = START.plus(Duration.ofDays(90));

    @Test
    void overdueRenewalsComeFirstThenHostsWithoutACertificate() {
        Map<String, Instant> renewals = Map.of(
                "b.example.com", START.minusSeconds(10),
                "c.example.com", START.minusSeconds(500),
                "d.example.com", START.plusSeconds(60));

        List<String> due = RenewalSchedule.due(
                List.of("a.example.com", "b.example.com", "c.example.com", "d.example.com", "e.example.com"),
                renewals,
                new OrderLedger(),
                Set.of("e.example.com"),
                START);

        assertThat(due).containsExactly("c.example.com", "b.example.com", "a.example.com");
    }

    @Test
    void failedAndUnwantedHostsAreNotDue() {
        OrderLedger ledger = new OrderLedger();
        ledger.failed("a.example.com", OrderFailure.authority("no"), START, 0);

        List<String> due = RenewalSchedule.due(
                Set.of("a.example.com"), Map.of("x.example.com", Instant.EPOCH), ledger, Set.of(), START);

        assertThat(due).isEmpty();
    }

    @Test
    void inAYearEveryCertificateIsRenewedInTimeAndNotTooOften() {
        SplittableRandom random = new SplittableRandom(20260101);
        List<String> hosts = List.of("a.example.com", "b.example.com", "c.example.com");
        OrderLedger ledger = new OrderLedger();
        Map<String, Instant> from = new HashMap<>();
        Map<String, Double> chances = new HashMap<>();
        int orders = 0;
        Duration lifetime = Duration.ofDays(90);
        Instant now = START;
        while (now.isBefore(START.plus(Duration.ofDays(365)))) {
            Map<String, Instant> renewals = new HashMap<>();
            from.forEach((host, start) -> renewals.put(
                    host,
                    RenewalSchedule.renewalTime(
                            start, start.plus(lifetime), ledger.host(host).window(), chances.get(host))));
            for (String host : RenewalSchedule.due(hosts, renewals, ledger, Set.of(), now)) {
                if (from.containsKey(host)) {
                    assertThat(now).as(host).isBefore(from.get(host).plus(lifetime));
                }
                ledger.ordered(host, "https://authority.example/" + orders, now);
                if (random.nextInt(3) == 0) {
                    ledger.failed(host, OrderFailure.authority("no"), now, random.nextDouble());
                } else {
                    ledger.succeeded(host, lifetime, now);
                    from.put(host, now);
                    chances.put(host, random.nextDouble());
                    orders++;
                }
            }
            now = now.plus(Duration.ofMinutes(30));
        }
        // Each certificate is renewed after a bit more than 60 days: one order and five or six renewals each.
        assertThat(orders).isBetween(3 * 6, 3 * 7);
    }

    @Test
    void renewalTimesAreSpreadAfterTwoThirdsOfTheLifetime() {
        SplittableRandom random = new SplittableRandom(7);
        Instant earliest = Instant.MAX;
        Instant latest = Instant.MIN;
        for (int i = 0; i < 1_000; i++) {
            Instant at = RenewalSchedule.renewalTime(START, UNTIL, Optional.empty(), random.nextDouble());
            earliest = at.isBefore(earliest) ? at : earliest;
            latest = at.isAfter(latest) ? at : latest;
        }
        assertThat(earliest).isBetween(START.plus(Duration.ofDays(60)), START.plus(Duration.ofDays(61)));
        assertThat(latest).isBetween(START.plus(Duration.ofDays(62)), START.plus(Duration.ofDays(63)));
    }

    @Test
    void theSuggestedWindowIsUsedEvenIfItIsOver() {
        RenewalSchedule.Window soon = new RenewalSchedule.Window(START.plusSeconds(100), START.plusSeconds(200));

        assertThat(RenewalSchedule.renewalTime(START, UNTIL, Optional.of(soon), 0.25))
                .isEqualTo(START.plusSeconds(125));
    }

    @Test
    void aLateWindowLeavesTimeForFurtherAttempts() {
        RenewalSchedule.Window late = new RenewalSchedule.Window(UNTIL.minusSeconds(60), UNTIL.plusSeconds(60));

        assertThat(RenewalSchedule.renewalTime(START, UNTIL, Optional.of(late), 0.5))
                .isEqualTo(UNTIL.minus(Duration.ofDays(15)));
    }

    @Test
    void aSixDayCertificateIsRenewedHalfADayBeforeAnyWarning() {
        Instant start = Instant.parse("2026-01-01T00:00:00Z");
        Instant end = start.plus(Duration.ofDays(6));
        var leaf = new SampleAuthority().issue("example.com", start, end).leaf();
        Instant renewal = RenewalSchedule.renewalTime(start, end, Optional.empty(), 0.999);

        assertThat(CertificateRegistry.dateProblem("example.com", leaf, renewal.plus(Duration.ofHours(12))))
                .isEmpty();
        assertThat(CertificateRegistry.dateProblem("example.com", leaf, end.minus(Duration.ofDays(1))))
                .isPresent();
    }

    @Test
    void aLongLivedCertificateIsAProblemInItsLastTwoWeeks() {
        Instant end = START.plus(Duration.ofDays(365));
        var leaf = new SampleAuthority().issue("example.com", START, end).leaf();
        Instant warning = end.minus(Duration.ofDays(14));

        assertThat(CertificateRegistry.dateProblem("example.com", leaf, warning.minusSeconds(1)))
                .isEmpty();
        assertThat(CertificateRegistry.dateProblem("example.com", leaf, warning))
                .isPresent();
    }
}
