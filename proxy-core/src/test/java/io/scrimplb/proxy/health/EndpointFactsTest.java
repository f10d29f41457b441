package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.health.HealthState.FailedCheck;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class EndpointFactsTest {
    private final EndpointHealth health = new EndpointHealth(System::nanoTime);

    @Test
    void everyFactButWaitingMakesTheEndpointUnfitAndEndsByItself() {
        assertThat(health.facts()).isEmpty();

        health.requireCheck();
        health.report(new HealthState.Reported(false, true, false, Hold.NONE));
        health.configure(new HealthState.Configured(true, true, AdminState.DISABLED, false, false, true, false));
        health.ejection().ended(Outcome.REFUSED, 1);

        assertThat(health.fit()).isFalse();
        assertThat(health.facts())
                .containsOnlyKeys(EnumSet.complementOf(
                        EnumSet.of(EndpointFact.WAITING, EndpointFact.HELD, EndpointFact.SLEEPING)));

        health.configure(HealthInputs.member(false, false));
        health.checked(null);
        health.report(new HealthState.Reported(false, false, true, Hold.NONE));
        health.configure(HealthInputs.administered(AdminState.ENABLED));
        health.ejection().connected(2);

        assertThat(health.facts()).isEmpty();
        assertThat(health.fit()).isTrue();

        // These two exclude each other, and end what is known of failures.
        Map.of(Hold.PAUSED, EndpointFact.HELD, Hold.SLEEPING, EndpointFact.SLEEPING)
                .forEach((hold, fact) -> {
                    health.report(new HealthState.Reported(false, false, true, hold));
                    assertThat(health.facts()).containsOnlyKeys(fact);
                    assertThat(health.fit()).isFalse();
                    health.report(new HealthState.Reported(false, false, true, Hold.NONE));
                    assertThat(health.facts()).isEmpty();
                });
    }

    @Test
    void aMembersReportStartsOneCheckASecondAndSilenceEndsSessionsLate() {
        AtomicInteger checks = countChecks(health);
        long now = System.nanoTime();

        health.report(new HealthState.Reported(false, false, false, Hold.NONE));
        health.suspect(now + EndpointHealth.MIN_RECHECK_INTERVAL_NANOS - 1);
        assertThat(checks).hasValue(1);
        assertThat(health.liveness(now)).isEqualTo(Liveness.RUNNING);

        health.checkTimedOut(true, now);
        assertThat(health.liveness(now + TimeUnit.SECONDS.toNanos(50) - 1)).isEqualTo(Liveness.RUNNING);
        assertThat(health.liveness(now + TimeUnit.SECONDS.toNanos(50))).isEqualTo(Liveness.STOPPED);
    }

    @Test
    void suspicionsStartAtMostOneCheckASecond() {
        EndpointHealth suspected = new EndpointHealth(() -> 0);
        AtomicInteger checks = countChecks(suspected);
        long second = TimeUnit.SECONDS.toNanos(1);

        suspected.suspect(0);
        suspected.suspect(second - 1);
        assertThat(checks).hasValue(1);
        suspected.suspect(second);
        assertThat(checks).hasValue(2);
    }

    @Test
    void aFactKeepsItsTimeWhileItHolds() {
        health.checked(new FailedCheck("GET / answered 500", Instant.EPOCH));
        health.report(new HealthState.Reported(false, true, false, Hold.NONE));
        Instant since = health.facts().get(EndpointFact.DRAINING);
        health.report(new HealthState.Reported(true, true, false, Hold.NONE));

        assertThat(health.facts())
                .containsEntry(EndpointFact.DRAINING, since)
                .containsEntry(EndpointFact.UNHEALTHY, Instant.EPOCH);
    }

    @Test
    void theOperatorAndTheMemberDrainAnEndpointIndependently() {
        health.report(new HealthState.Reported(false, true, true, Hold.NONE));
        health.configure(HealthInputs.administered(AdminState.DRAINING));

        health.report(new HealthState.Reported(false, false, true, Hold.NONE));
        assertThat(health.outOfService()).isTrue();
        assertThat(health.facts()).containsOnlyKeys(EndpointFact.DRAINING);

        health.configure(HealthInputs.administered(AdminState.ENABLED));
        assertThat(health.outOfService()).isFalse();
    }

    @Test
    void anEndpointThatWaitsIsFitToStepIn() {
        EndpointHealth waiting = new EndpointHealth(System::nanoTime);

        waiting.configure(new HealthState.Configured(false, false, AdminState.ENABLED, false, true, true, false));
        assertThat(waiting.facts()).containsOnlyKeys(EndpointFact.WAITING);
        assertThat(waiting.fit()).isTrue();

        waiting.configure(new HealthState.Configured(false, false, AdminState.ENABLED, false, false, true, false));
        assertThat(waiting.facts()).isEmpty();
    }

    @Test
    void theWorstFactDeterminesTheStandingButOnlyFailuresEndTheLiveness() {
        assertState(Standing.FIT, Liveness.RUNNING);
        health.configure(HealthInputs.member(true, false));
        assertState(Standing.UNCERTAIN, Liveness.RUNNING);
        health.requireCheck();
        assertState(Standing.UNCHECKED, Liveness.RUNNING);
        health.configure(HealthInputs.member(true, true));
        assertState(Standing.UNCHECKED, Liveness.LEAVING);
        health.checked(new FailedCheck("GET / answered 500", Instant.EPOCH));
        assertState(Standing.UNHEALTHY, Liveness.DOWN);
        health.ejection().ended(Outcome.REFUSED, 1);
        assertState(Standing.UNREACHABLE, Liveness.DOWN);
        health.configure(HealthInputs.administered(AdminState.DRAINING));
        assertState(Standing.EXCLUDED, Liveness.STOPPED);
    }

    private static AtomicInteger countChecks(EndpointHealth health) {
        AtomicInteger checks = new AtomicInteger();
        health.setChecker(new EndpointHealth.Checker() {
            @Override
            public void resume() {}

            @Override
            public void restart() {}

            @Override
            public void confirm() {
                checks.incrementAndGet();
            }
        });
        return checks;
    }

    private void assertState(Standing standing, Liveness liveness) {
        assertThat(health.standing(1)).isEqualTo(standing);
        assertThat(health.liveness(1)).isEqualTo(liveness);
    }
}
