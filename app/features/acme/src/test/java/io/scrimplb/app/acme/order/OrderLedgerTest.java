package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.Json;
import io.scrimplb.membership.trust.P256;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OrderLedgerTest {
    private static final Duration ORDERS_COUNTED = Duration.ofHours(3);
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final String HOST = "shop.example.com";

    private Instant now = START;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 42})
    void aHostNeverFailsMoreThanFiveTimesInAnHour(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        OrderLedger ledger = new OrderLedger();
        List<Instant> failures = new ArrayList<>();
        for (int step = 0; step < 2_000; step++) {
            now = now.plusSeconds(random.nextInt(300));
            if (random.nextInt(50) == 0) {
                ledger = restarted(ledger);
            }
            if (random.nextInt(4) == 0) {
                ledger.requested(HOST, now);
            }
            if (ledger.nextAttempt(HOST, now).isAfter(now)) {
                continue;
            }
            ledger.ordered(HOST, "https://authority.example/order/" + step, now);
            if (random.nextInt(4) == 0) {
                // A success ends the pause. The failures before it still count.
                ledger.succeeded(HOST, Duration.ZERO, now);
            } else {
                ledger.failed(HOST, OrderFailure.authority("no"), now, random.nextDouble());
                failures.add(now);
            }
        }
        assertThat(failures).hasSizeGreaterThan(20);
        for (int i = HostRecord.MAX_FAILURES; i < failures.size(); i++) {
            assertThat(Duration.between(failures.get(i - HostRecord.MAX_FAILURES), failures.get(i)))
                    .as("seed %s: failure %s to the sixth after it", seed, i)
                    .isGreaterThanOrEqualTo(Duration.ofHours(1));
        }
    }

    @Test
    void anOperatorWhoAsksAllTheTimeDoesNotUseUpTheOrdersOfTheAccount() {
        OrderLedger ledger = new OrderLedger();
        for (; now.isBefore(START.plus(ORDERS_COUNTED)); now = now.plusSeconds(5)) {
            ledger.requested(HOST, now);
            if (!ledger.nextAttempt(HOST, now).isAfter(now)) {
                ledger.ordered(HOST, "https://authority.example/order", now);
                ledger.failed(HOST, OrderFailure.local("the DNS record is wrong"), now, 0);
            }
        }
        assertThat(ledger.contents().orders()).hasSizeBetween(100, OrderLedger.MAX_ORDERS - 50);
    }

    @Test
    void afterASuccessAHostRestsForATenthOfTheLifetimeButADayAtMost() {
        OrderLedger ledger = new OrderLedger();
        ledger.succeeded(HOST, Duration.ofHours(10), now);
        ledger.succeeded("other.example.com", Duration.ofDays(90), now);

        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(now.plus(Duration.ofHours(1)));
        assertThat(ledger.nextAttempt("other.example.com", now)).isEqualTo(now.plus(Duration.ofDays(1)));
    }

    @Test
    void failuresForAllHostsPauseAllHostsUntilASingleHostFails() {
        OrderLedger ledger = new OrderLedger();
        List<Long> minutes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            // Failures of simultaneous orders count once.
            for (int j = 0; j < 4; j++) {
                OrderFailure failure = OrderFailure.authority("rateLimited").forAllHosts();
                ledger.failed("h" + (4 * i + j) + ".example.com", failure, now, 0);
            }
            Instant next = ledger.nextAttempt("never-tried.example.com", now);
            minutes.add(Duration.between(now, next).toMinutes());
            now = next;
        }
        assertThat(minutes).containsExactly(1L, 2L, 4L, 8L);

        ledger.failed(HOST, OrderFailure.authority("its own"), now, 0);
        ledger.failed(HOST, OrderFailure.local("the network is down").forAllHosts(), now, 0);

        assertThat(ledger.nextAttempt("never-tried.example.com", now)).isEqualTo(now.plusSeconds(15));
    }

    @Test
    void aPauseForAllHostsEndsWhenAClockThatWasDaysAheadIsSetRight() {
        OrderLedger ledger = new OrderLedger();
        ledger.failed(HOST, OrderFailure.authority("no").forAllHosts(), now.plus(Duration.ofDays(3)), 0);

        assertThat(ledger.nextAttempt("other.example.com", now)).isEqualTo(now);

        ledger.failed("other.example.com", OrderFailure.authority("no").forAllHosts(), now, 0);
        assertThat(ledger.nextAttempt("third.example.com", now)).isAfter(now);
    }

    @Test
    void lostAccountsAreKeptUpToALimit() throws Exception {
        OrderLedger ledger = new OrderLedger();
        List<AcmeAccount> accounts = new ArrayList<>();
        for (int i = 0; i < OrderLedger.AllHosts.MAX_LOST_ACCOUNTS + 1; i++) {
            AcmeAccount account =
                    new AcmeAccount(URI.create("https://authority.example/" + i).toURL(), P256.generate(), START);
            accounts.add(account);
            ledger.lost(account);
        }
        OrderLedger same = restarted(ledger);

        assertThat(same.contents().all()).isEqualTo(ledger.contents().all());
        assertThat(same.isLost(accounts.get(0))).isFalse();
        assertThat(accounts.subList(1, accounts.size())).allMatch(same::isLost);
    }

    @Test
    void pausesGrowToHours() {
        OrderLedger ledger = new OrderLedger();
        List<Long> minutes = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            ledger.failed(HOST, OrderFailure.authority("no"), now, 0);
            Instant next = ledger.nextAttempt(HOST, now);
            minutes.add(Duration.between(now, next).toMinutes());
            now = next;
        }
        assertThat(minutes).startsWith(1L, 2L, 4L, 8L).endsWith(128L, 180L, 180L, 180L, 180L);
    }

    @Test
    void localFailuresAreRetriedSoonAndNotCounted() {
        OrderLedger ledger = new OrderLedger();
        for (int i = 0; i < 20; i++) {
            ledger.failed(HOST, OrderFailure.local("no address in DNS"), now, 0.99);
            Instant next = ledger.nextAttempt(HOST, now);
            assertThat(Duration.between(now, next)).isBetween(Duration.ofSeconds(15), Duration.ofMinutes(13));
            now = next;
        }
        assertThat(ledger.host(HOST).failures()).isEmpty();

        ledger.failed(HOST, OrderFailure.local("no address in DNS"), now, 0);
        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(now.plus(Duration.ofMinutes(10)));
    }

    @Test
    void localFailuresDoNotLengthenThePauseForTheAuthority() throws Exception {
        OrderLedger ledger = new OrderLedger();
        for (int i = 0; i < 8; i++) {
            ledger.failed(HOST, OrderFailure.local("the network is down").forAllHosts(), now, 0);
            now = ledger.nextAttempt(HOST, now);
        }
        List<Long> minutes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            ledger.failed(HOST, OrderFailure.authority("overloaded").forAllHosts(), now, 0);
            ledger = restarted(ledger);
            Instant next = ledger.nextAttempt("never-tried.example.com", now);
            assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(next);
            minutes.add(Duration.between(now, next).toMinutes());
            now = next;
        }
        assertThat(minutes).containsExactly(1L, 2L, 4L);
    }

    @Test
    void theTimeThatTheAuthorityNamesIsRespected() {
        OrderLedger ledger = new OrderLedger();
        Instant until = now.plus(Duration.ofHours(30));

        ledger.failed(HOST, OrderFailure.authority("rateLimited").notBefore(until), now, 0);

        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(until);
        assertThat(ledger.nextAttempt("other.example.com", now)).isEqualTo(now);
    }

    @Test
    void newOrdersAreLimitedAndResumedOnesAreNot() {
        OrderLedger ledger = new OrderLedger();
        for (int i = 0; i < OrderLedger.MAX_ORDERS; i++) {
            ledger.ordered("h" + i + ".example.com", "https://authority.example/" + i, now);
        }

        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(START.plus(ORDERS_COUNTED));
        assertThat(ledger.nextAttempt("h1.example.com", now)).isEqualTo(now);
        now = now.plus(ORDERS_COUNTED).plusSeconds(1);
        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(now);
    }

    @Test
    void theLastOrdersAreLeftForRenewals() {
        OrderLedger ledger = new OrderLedger();
        for (int i = 0; i < OrderLedger.MAX_ORDERS - OrderLedger.RESERVED_FOR_RENEWALS; i++) {
            ledger.ordered("h" + i + ".example.com", "https://authority.example/" + i, now);
        }

        assertThat(ledger.nextAttempt(HOST, false, now)).isAfter(now);
        assertThat(ledger.nextAttempt(HOST, true, now)).isEqualTo(now);
    }

    @Test
    void ordersAfterInconclusiveChecksUseTheLimitForNewHostsAndLeaveTheRestToRenewals() {
        OrderLedger ledger = new OrderLedger();
        Objection objection = Objection.inconclusive("a proxy redirects");
        for (int i = 0; i < OrderLedger.MAX_ORDERS - OrderLedger.RESERVED_FOR_RENEWALS; i++) {
            String host = "h" + i + ".example.com";
            assertThat(ledger.nextAttempt(host, false, now)).isEqualTo(now);
            ledger.objected(host, now, now);
            assertThat(ledger.tryToOverrule(host, objection, false, 0, now)).isTrue();
            ledger.ordered(host, "https://authority.example/" + i, now);
            ledger.failedDespite(host, objection, OrderFailure.authority("no"), now, 0);
        }

        assertThat(ledger.nextAttempt(HOST, false, now)).isAfter(now);
        assertThat(ledger.nextAttempt(HOST, true, now)).isEqualTo(now);
        ledger.objected(HOST, now, now);
        assertThat(ledger.tryToOverrule(HOST, Objection.negative("the DNS record is wrong"), true, 0, now))
                .isTrue();
    }

    @Test
    void hundredsOfWrongNamesAllGetTheirTurnAndLeaveEveryOrderToTheOthers() throws Exception {
        OrderLedger ledger = new OrderLedger();
        Objection objection = Objection.negative("the DNS record is wrong");
        Set<String> asked = new HashSet<>();
        // Even if the same hosts always come first, ten first orders fit into any three hours.
        for (; now.isBefore(START.plus(Duration.ofDays(5))); now = now.plus(Duration.ofHours(1))) {
            for (int i = 0; i < 400; i++) {
                String host = "h" + i + ".example.com";
                ledger.objected(host, now, now);
                if (ledger.tryToOverrule(host, objection, i % 100 == 0, 0, now)) {
                    ledger.ordered(host, "https://authority.example/" + i, now);
                    ledger.failedDespite(host, objection, OrderFailure.authority("no"), now, 0);
                    asked.add(host);
                }
            }
            assertThat(ledger.contents().orders()).hasSizeLessThanOrEqualTo(Dispute.MAX_NEGATIVE);
        }
        assertThat(asked).hasSize(400);

        ledger = restarted(ledger);
        assertThat(ledger.contents().orders()).isNotEmpty();
        for (int i = 0; i < OrderLedger.MAX_ORDERS; i++) {
            String host = "right" + i + ".example.com";
            assertThat(ledger.nextAttempt(host, now)).isEqualTo(now);
            ledger.ordered(host, "https://authority.example/" + i, now);
        }
    }

    @Test
    void theLedgerIsTheSameAfterARestart() throws Exception {
        OrderLedger ledger = new OrderLedger();
        ledger.ordered(HOST, "https://authority.example/7", now);
        ledger.failed(HOST, OrderFailure.authority("says no\nand more").resumable(true), now, 0.5);
        ledger.suggested(HOST, new RenewalSchedule.Window(START, START.plusSeconds(9)), now);

        OrderLedger same = restarted(ledger);

        assertThat(same.contents().hosts()).isEqualTo(ledger.contents().hosts());
        assertThat(same.contents().orders()).isEqualTo(ledger.contents().orders());
        assertThat(same.host(HOST).reason()).isEqualTo("says no and more");
        assertThat(same.host(HOST).order()).contains("https://authority.example/7");
    }

    @Test
    void failuresOnTwoSidesOfAPartitionAddUp() {
        OrderLedger ledger = new OrderLedger();
        OrderLedger other = new OrderLedger();
        for (int i = 0; i < 3; i++) {
            ledger.failed(HOST, OrderFailure.authority("one"), now.plusSeconds(i), 0);
            other.failed(HOST, OrderFailure.authority("other"), now.plusSeconds(10 + i), 0);
        }
        now = now.plusSeconds(20);

        ledger.merge(other.contents(), now);
        other.merge(ledger.contents(), now);

        assertThat(ledger.contents().hosts()).isEqualTo(other.contents().hosts());
        assertThat(ledger.host(HOST).reason()).isEqualTo("other");
        assertThat(ledger.nextAttempt(HOST, now)).isAfterOrEqualTo(START.plus(Duration.ofHours(1)));
    }

    @Test
    void entriesOfAWrongClockBlockNothing() {
        OrderLedger ledger = new OrderLedger();
        HostRecord wrong = new HostRecord(
                now.plus(Duration.ofDays(400)),
                List.of(),
                9,
                9,
                now.plus(Duration.ofDays(400)),
                now.plus(Duration.ofDays(400)),
                "x",
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of());

        ledger.merge(
                new OrderLedger.Part(
                        new OrderLedger.AllHosts(now.plus(Duration.ofDays(400)), 3, 3, List.of()),
                        List.of(now.plus(Duration.ofDays(400))),
                        List.of(now.plus(Duration.ofDays(400))),
                        Map.of(HOST, wrong)),
                now);

        assertThat(ledger.nextAttempt(HOST, now)).isEqualTo(now);
        assertThat(ledger.contents().orders()).isEmpty();
    }

    @Test
    void unwantedHostsAreForgotten() {
        OrderLedger ledger = new OrderLedger();
        ledger.failed(HOST, OrderFailure.authority("no"), now, 0);

        ledger.prune(Set.of(), now.plus(Duration.ofDays(29)));
        ledger.prune(Set.of(HOST), now.plus(Duration.ofDays(31)));
        assertThat(ledger.contents().hosts()).containsKey(HOST);
        ledger.prune(Set.of(), now.plus(Duration.ofDays(31)));
        assertThat(ledger.contents().hosts()).isEmpty();
    }

    @Test
    void theFileKeepsItsShape() throws Exception {
        String file = """
                {"all-not-before":1,"all-streak":2,"all-refusals":0,"lost-accounts":["abc"],"orders":[4],"names":{\
                "a.example.com":{"updated":5,"failures":[6],"streak":7,"refusals":1,"not-before":9,"limited-until":8,\
                "cause":"no","order":"https://ca.test/1","renew-from":10,"renew-until":11},\
                "b.example.com":{"updated":5,"failures":[],"streak":0,"refusals":0,"not-before":0,"limited-until":0,"cause":""}}}""";

        assertThat(Json.text(OrderLedger.Part.fromJson(file))).isEqualTo(file);
    }

    @Test
    void invalidHostsAreLeftOutAndInvalidValuesAreLimited() throws Exception {
        String file = """
                {"names":{"no host":{},"a.example.com":7,"b.example.com":\
                {"failures":[1,2,3,4,5,6],"streak":-1,"refusals":2147483647,"cause":"a\\nb","order":"file:/etc"}}}""";

        Map<String, HostRecord> hosts = OrderLedger.Part.fromJson(file).hosts();

        assertThat(hosts).containsOnlyKeys("b.example.com");
        HostRecord host = hosts.get("b.example.com");
        assertThat(host.failures()).hasSize(HostRecord.MAX_FAILURES);
        assertThat(host.streak()).isZero();
        assertThat(host.refusals()).isEqualTo(1_000_000);
        assertThat(host.reason()).isEqualTo("a b");
        assertThat(host.order()).isEmpty();
    }

    private OrderLedger restarted(OrderLedger ledger) throws Exception {
        OrderLedger.Part part = OrderLedger.Part.fromJson(Json.text(ledger.contents()));
        OrderLedger fresh = new OrderLedger();
        fresh.merge(part, now);
        return fresh;
    }
}
