package io.scrimplb.app.platform.process.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** When the watchdog ends the process, with a simulated clock. */
final class WatchdogTest {
    private static final Duration SECOND = Duration.ofNanos(Watchdog.PERIOD_NANOS);

    private final List<String> ends = new ArrayList<>();
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private Executor thread = Runnable::run;

    private boolean debugged;
    private long nowNanos = 12345;

    private final Map<String, Executor> role = Map.of("event loop 1", task -> thread.execute(task));

    private final Watchdog watchdog = new Watchdog(role, new Watchdog.Machine() {
        @Override
        public long nanoTime() {
            return nowNanos;
        }

        @Override
        public boolean debugged() {
            return debugged;
        }

        @Override
        public void end(byte[] line) {
            ends.add(new String(line, StandardCharsets.UTF_8));
        }
    });

    private void check(int times, Duration apart) {
        for (int i = 0; i < times; i++) {
            nowNanos += apart.toNanos();
            watchdog.check();
        }
    }

    private void hang() {
        thread = waiting::add;
    }

    private static void starve(Runnable task) {
        throw new OutOfMemoryError("as if");
    }

    @Test
    void aProcessThatServesIsLeftAlone() {
        check(10_000, SECOND);

        assertThat(ends).isEmpty();
    }

    @Test
    void aThreadWithoutMemoryEndsTheProcess() {
        check(1, SECOND);
        thread = WatchdogTest::starve;

        check(1, SECOND);

        assertThat(ends).singleElement().asString().startsWith("scrimp: out of memory; exiting with code 1");
    }

    @Test
    void aHangingThreadEndsTheProcessAfterTwoMinutes() {
        hang();

        check(Watchdog.STUCK_CHECKS, SECOND);
        assertThat(ends).isEmpty();

        check(1, SECOND);
        assertThat(ends).singleElement().asString().startsWith("scrimp: event loop 1 has not responded for 120 s;");
    }

    @Test
    void aThreadThatHasEndedCountsAsHanging() {
        thread = task -> {
            throw new RejectedExecutionException("ended");
        };

        check(Watchdog.STUCK_CHECKS + 1, SECOND);

        assertThat(ends).isNotEmpty();
    }

    @Test
    void theLineAboutAHangingThreadHasItsStack() {
        check(1, SECOND);
        hang();

        check(Watchdog.STUCK_CHECKS + 1, SECOND);

        assertThat(ends).last().asString().contains("\tat " + WatchdogTest.class.getName());
    }

    @Test
    void aThreadThatADebuggerHoldsDoesNotEndTheProcess() {
        hang();
        debugged = true;

        check(10 * Watchdog.STUCK_CHECKS, SECOND);

        assertThat(ends).isEmpty();
    }

    /** After SIGSTOP or the sleep of a laptop, threads answer only after the first check. */
    @Test
    void aProcessThatStoodStillIsNotEnded() {
        for (int i = 0; i < 1_000; i++) {
            hang();
            check(2, Duration.ofMinutes(10));
            waiting.forEach(Runnable::run);
            waiting.clear();
            thread = Runnable::run;
            check(1, SECOND);
        }

        assertThat(ends).isEmpty();
    }

    @Test
    void aProcessOnASlowMachineIsNotEnded() {
        hang();

        check(10 * Watchdog.STUCK_CHECKS, Duration.ofSeconds(5));

        assertThat(ends).isEmpty();
    }

    @Test
    void aThreadThatDiesForLackOfMemoryEndsTheProcess() {
        watchdog.died(new Thread(() -> {}), new IllegalStateException("as if"));
        assertThat(ends).isEmpty();

        watchdog.died(new Thread(() -> {}), new OutOfMemoryError());
        assertThat(ends).hasSize(1);
    }

    @Test
    void aClosedWatchdogDoesNothing() {
        thread = WatchdogTest::starve;
        watchdog.close();

        check(1_000, SECOND);

        assertThat(ends).isEmpty();
    }
}
