package io.scrimplb.app.fleet.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.postgresql.PollSchedule.Step;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The promised times, with the default settings and a clock of the test. */
class PollScheduleTest {
    private static final long RETRY_MILLIS = 2_000;

    private final PollSchedule schedule = new PollSchedule(60_000, 15_000, 5_000, 0);
    private final List<Long> reads = new ArrayList<>();
    private long now;

    /** The listening connection is replaced at once whenever the plan asks for it. */
    private void runUntil(long end, boolean probesArrive) {
        while (schedule.dueAt() <= end) {
            now = Math.max(now, schedule.dueAt());
            Step step = schedule.takeDueStep(now);
            if (step == Step.READ) {
                reads.add(now);
            } else if (step == Step.LISTEN_AGAIN) {
                schedule.startedListening(now);
            } else if (step == Step.PROBE) {
                schedule.probeSent(now);
                if (probesArrive) {
                    schedule.probeReceived(now);
                }
            }
        }
        now = end;
    }

    private void pushWorks() {
        schedule.startedListening(0);
        runUntil(0, true);
        reads.clear();
    }

    @Test
    void whilePushWorksOnlyANotificationLeadsToARead() {
        pushWorks();
        runUntil(3_600_000, true);
        schedule.changed(now);
        runUntil(7_200_000, true);
        assertThat(reads).containsExactly(3_600_000L);
    }

    @Test
    void aHalfDeadConnectionIsNoticedWithinTwentySecondsAndThenChangesArePulledOnceAMinute() {
        pushWorks();
        runUntil(19_999, false);
        assertThat(schedule.isBroken()).isFalse();
        runUntil(150_000, false);
        assertThat(schedule.isBroken()).isTrue();
        assertThat(reads).containsExactly(20_000L, 80_000L, 140_000L);
    }

    @Test
    void whenPushHealsItCatchesUpOnceAndStopsPulling() {
        pushWorks();
        runUntil(31_000, false);
        reads.clear();
        runUntil(3_600_000, true);
        assertThat(schedule.isBroken()).isFalse();
        assertThat(reads).containsExactly(35_000L);
    }

    @Test
    void aProbeThatIsHeardBeforeItsSenderReturnsCounts() {
        pushWorks();
        assertThat(schedule.takeDueStep(15_000)).isEqualTo(Step.PROBE);
        schedule.probeReceived(15_001);
        schedule.probeSent(15_002);
        assertThat(schedule.takeDueStep(25_000)).isEqualTo(Step.WAIT);
    }

    @Test
    void aReadThatFailedIsRepeated() {
        pushWorks();
        schedule.readFailed(0);
        runUntil(10_000, true);
        assertThat(reads).containsExactly(RETRY_MILLIS);
    }
}
