package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EjectionStateTest {
    private static final long MILLIS = 1_000_000;
    private static final long SECONDS = 1000 * MILLIS;

    private final EjectionState state = new EjectionState();

    /** The pauses between failed trials, in ms. */
    private List<Long> pauses(int count, boolean hurry) {
        List<Long> pauses = new ArrayList<>();
        long last = 0;
        for (long now = 0; pauses.size() < count; now += MILLIS) {
            if (state.beginTrial(now, hurry)) {
                assertThat(state.beginTrial(now, hurry)).as("a second trial").isFalse();
                state.trialFailed(now);
                pauses.add((now - last) / MILLIS);
                last = now;
            }
        }
        return pauses;
    }

    @Test
    void anEndpointThatRefusesIsTriedAgainMoreAndMoreRarely() {
        assertThat(state.ended(Outcome.REFUSED, 0)).isTrue();
        assertThat(state.ended(Outcome.REFUSED, 0)).as("news").isFalse();

        List<Long> pauses = pauses(10, false);

        long longest = 250;
        for (long pause : pauses) {
            assertThat(pause).isBetween(longest * 3 / 4, longest);
            longest = Math.min(30_000, 2 * longest);
        }
    }

    @Test
    void whileRequestsWaitItIsTriedOften() {
        state.ended(Outcome.REFUSED, 0);

        assertThat(pauses(10, true)).allMatch(pause -> pause <= 250);
    }

    @Test
    void anEndpointThatFailsAgainSoonRestsLonger() {
        state.ended(Outcome.REFUSED, 0);
        pauses(3, false);
        assertThat(state.connected(5 * SECONDS)).isTrue();
        assertThat(state.isEjected()).isFalse();

        state.ended(Outcome.REFUSED, 6 * SECONDS);
        assertThat(state.beginTrial(8 * SECONDS, false)).isFalse();

        state.connected(10 * SECONDS);
        state.ended(Outcome.REFUSED, 200 * SECONDS);
        assertThat(state.beginTrial(200 * SECONDS + 250 * MILLIS, false)).isTrue();
    }

    @Test
    void aConnectionDoesNotRefuteThatTheApplicationIsSilent() {
        state.eject(EjectionReason.SILENT, 0);

        assertThat(state.connected(SECONDS)).isFalse();
        assertThat(state.isEjected()).isTrue();

        state.answered(SECONDS);
        assertThat(state.isEjected()).isFalse();
    }

    @Test
    void onlyAnApplicationThatWasThereAMomentAgoMayBeRestarting() {
        state.ended(Outcome.REFUSED, 0);
        assertThat(state.mayBeRestarting(0)).isFalse();

        state.connected(SECONDS);
        state.ended(Outcome.REFUSED, 2 * SECONDS);

        assertThat(state.mayBeRestarting(32 * SECONDS - 1)).isTrue();
        assertThat(state.mayBeRestarting(32 * SECONDS)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"UNREACHABLE, 1500", "SILENT, 50000"})
    void anEndpointThatDoesNotRespondCountsAsDeadOnlyAfterAWhile(EjectionReason reason, long millis) {
        state.eject(reason, 0);

        assertThat(state.isDead(millis * MILLIS - 1)).isFalse();
        assertThat(state.isDead(millis * MILLIS)).isTrue();
    }
}
