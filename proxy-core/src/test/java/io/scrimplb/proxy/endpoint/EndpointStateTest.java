package io.scrimplb.proxy.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.health.Outcome;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class EndpointStateTest {
    private final EndpointState state = new EndpointState(new EndpointCounters("app", "127.0.0.1:1", 1), null);
    private final long start = System.nanoTime();

    @Test
    void aFaultIsToldOnceUntilItChanges() {
        long later = start + TimeUnit.MINUTES.toNanos(1);

        assertThat(state.shouldLogFault("expired", start)).isTrue();
        assertThat(state.shouldLogFault("expired", start)).isFalse();
        assertThat(state.shouldLogFault("expired", later)).isFalse();
        assertThat(state.shouldLogFault("another name", later)).isTrue();
    }

    @Test
    void surplusBytesAreForgottenUnlessTheyComeAgain() {
        long memory = TimeUnit.HOURS.toNanos(1);
        assertThat(state.sendsSurplus(start)).isFalse();

        state.recordSurplus(start);
        state.recordSurplus(start + memory / 2);

        assertThat(state.sendsSurplus(start + memory / 2 + memory - 1)).isTrue();
        assertThat(state.sendsSurplus(start + memory / 2 + memory)).isFalse();
    }

    @Test
    void faultsThatComeAndGoAreToldOnceAMinute() {
        int told = 0;
        for (long now = start; now < start + 10 * TimeUnit.MINUTES.toNanos(1); now += 1_000_000_000L) {
            told += state.shouldLogFault(now % 2_000_000_000L == start % 2_000_000_000L ? "one" : "other", now) ? 1 : 0;
            state.health().ejection().ended(Outcome.REFUSED, now);
            if (told % 3 == 0) {
                state.connected(now);
            }
        }

        assertThat(told).isBetween(5, 10);
    }

    @Test
    void anEndpointThatIsFarAwayIsNotPutAsideAgainAndAgain() {
        long before = state.connectDelay().nanos();
        state.health().ejection().ended(Outcome.CONNECT_TIMEOUT, start);

        state.connected(start + 100_000_000);

        assertThat(state.connectDelay().nanos()).isGreaterThan(before + 100_000_000);
    }

    @Test
    void aRestartDoesNotCountAsDistance() {
        long before = state.connectDelay().nanos();
        state.health().ejection().ended(Outcome.REFUSED, start);

        state.connected(start + 100_000_000);

        assertThat(state.connectDelay().nanos()).isEqualTo(before);
    }

    @Test
    void aLostPacketDoesNotCountAsDistance() {
        long before = state.connectDelay().nanos();
        state.health().ejection().ended(Outcome.CONNECT_TIMEOUT, start);

        state.connected(start + 800_000_000);

        assertThat(state.connectDelay().nanos()).isEqualTo(before);
    }

    @Test
    void aReportOfTheLoadIsUsedForThirtySeconds() {
        EndpointLoad load = new EndpointLoad(0.5, 2, 0.5, 1 << 30, start);
        long end = start + TimeUnit.SECONDS.toNanos(30);

        assertThat(load.isCurrent(end - 1)).isTrue();
        assertThat(load.isCurrent(end)).isFalse();
    }
}
