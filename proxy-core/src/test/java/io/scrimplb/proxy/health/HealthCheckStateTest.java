package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.HealthCheckSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class HealthCheckStateTest {
    private static final long SEED = 14;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final HealthCheckSpec SPEC =
            new HealthCheckSpec("/", Duration.ofSeconds(5), Duration.ofSeconds(2), 2, 3);

    private final HealthCheckState series = new HealthCheckState(new Random(SEED), false);

    private boolean add(boolean passed) {
        return series.add(passed ? Outcome.ANSWERED : Outcome.BAD_RESPONSE, SPEC);
    }

    private void fail() {
        while (series.healthy()) {
            add(false);
        }
    }

    @Test
    void endpointIsUnhealthyAfterEnoughFailuresInARow() {
        assertThat(List.of(add(false), add(false), add(true), add(false), add(false)))
                .containsOnly(false);
        assertThat(series.healthy()).isTrue();

        assertThat(add(false)).isTrue();
        assertThat(series.healthy()).isFalse();
    }

    @Test
    void endpointIsHealthyAgainAfterEnoughSuccessesInARow() {
        fail();

        assertThat(List.of(add(true), add(false), add(true))).containsOnly(false);
        assertThat(add(true)).isTrue();
        assertThat(series.healthy()).isTrue();
    }

    @Test
    void oneFailureIsEnoughToAgreeWithAnother() {
        series.suspect(SPEC);

        assertThat(add(false)).isTrue();
    }

    @Test
    void oneSuccessEndsADoubt() {
        series.suspect(SPEC);
        add(true);

        assertThat(add(false)).isFalse();
    }

    @Test
    void aResultThatContradictsTheStateIsConfirmedWithinASecondOrSo() {
        add(false);

        assertThat(series.nextDelayNanos(SPEC, true)).isBetween(SECOND * 9 / 10, SECOND * 11 / 10);
    }

    @Test
    void unhealthyEndpointIsCheckedAtEachIntervalWhoeverOwnsIt() {
        fail();

        assertThat(series.nextDelayNanos(SPEC, false)).isBetween(SECOND * 9 / 2, SECOND * 11 / 2);
    }

    /** Plays the schedule of many endpoints for five minutes of virtual time. */
    @Test
    void thousandsOfChecksSpreadEvenlyFromTheBeginning() {
        int endpoints = 2_000;
        int tenths = 10 * 300;
        int[] perTenth = new int[tenths];
        Random random = new Random(SEED);
        for (int i = 0; i < endpoints; i++) {
            HealthCheckState one = new HealthCheckState(random, false);
            long now = one.firstDelayNanos(SPEC);
            while (now < tenths * SECOND / 10) {
                perTenth[(int) (now * 10 / SECOND)]++;
                one.add(Outcome.ANSWERED, SPEC);
                now += one.nextDelayNanos(SPEC, true);
            }
        }
        List<Integer> counts = new ArrayList<>();
        for (int count : perTenth) {
            counts.add(count);
        }
        // 40 on average. For a random arrival, more than 80 would be six standard deviations away.
        assertThat(counts).as("checks in a tenth of a second, seed " + SEED).allMatch(count -> count > 5 && count < 80);
    }

    @Test
    void endpointOfAnotherLoadBalancerIsCheckedOnceAMinute() {
        long now = series.firstDelayNanos(SPEC);
        int checks = 0;
        while (now < 600 * SECOND) {
            checks++;
            add(true);
            now += series.nextDelayNanos(SPEC, false);
        }

        assertThat(checks).isBetween(9, 12);
    }

    @Test
    void oneRefusedConnectionIsEnough() {
        assertThat(series.add(Outcome.REFUSED, SPEC)).isTrue();
    }

    @Test
    void theFirstAnswerDecidesButALateCheckDoesNot() {
        series.restart();
        assertThat(series.add(Outcome.TIMEOUT, SPEC)).isFalse();
        assertThat(add(true)).isTrue();
        assertThat(series.healthy()).isTrue();
    }

    @Test
    void failuresOnTheHostOfTheApplicationCountOnlyAfterASuccess() {
        HealthCheckState local = new HealthCheckState(new Random(SEED), true);
        for (int i = 0; i < 10; i++) {
            assertThat(local.add(Outcome.REFUSED, SPEC)).isFalse();
        }

        assertThat(local.healthy()).isTrue();
    }
}
