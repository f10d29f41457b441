package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class NativeMemoryGuardTest {
    private static final long CEILING = 100 << 20;

    private final AtomicLong resident = new AtomicLong(CEILING);
    private final AtomicLong ceiling = new AtomicLong(CEILING);
    private final NativeMemoryGuard guard = new NativeMemoryGuard(resident::get, ceiling::get);
    private final List<NativeMemoryGuard.Suspect> open = new ArrayList<>();

    private NativeMemoryGuard.Suspect connection(long unexplained) {
        return connection(unexplained, 0);
    }

    private NativeMemoryGuard.Suspect connection(long unexplained, long transferred) {
        var connection = new NativeMemoryGuard.Suspect() {
            @Override
            public long unexplainedBytes() {
                return unexplained;
            }

            @Override
            public long progressMark() {
                return transferred;
            }

            @Override
            public void evict() {
                open.remove(this);
            }
        };
        open.add(connection);
        return connection;
    }

    private void grow(long bytes) {
        resident.addAndGet(bytes);
        guard.received(NativeMemoryGuard.INTERVAL_BYTES, () -> open);
    }

    private void growSteadily(long bytes) {
        for (long grown = 0; grown < bytes; grown += 1 << 20) {
            grow(1 << 20);
        }
    }

    @Test
    void anUploadIsNotBlamedForEarlierGrowth() {
        var waiting = connection(2_000_000, 3_000_000);

        grow(50 << 20);
        growSteadily(2 << 20);

        assertThat(open).containsExactly(waiting);
    }

    @Test
    void anUploadIsNotBlamedForCodeThatTheJvmLoads() {
        var waiting = connection(2_000_000, 3_000_000);

        ceiling.addAndGet(50 << 20);
        growSteadily(50 << 20);

        assertThat(open).containsExactly(waiting);
    }

    @Test
    void aLongUploadOutlivesAnAttackerButCannotHideFragmentsWithoutEnd() {
        var upload = connection(10_000_000, 1_000_000_000);
        connection(300_000);

        growSteadily(NativeMemoryGuard.EMERGENCY_BYTES);
        assertThat(open).containsExactly(upload);

        grow(1 << 20);
        assertThat(open).isEmpty();
    }

    @Test
    void decoysCannotProtectAConnectionThatHoldsFragments() {
        var browser = connection(2_000);
        connection(1_000_000);
        for (int i = 0; i < 100; i++) {
            connection(5_000_000);
        }

        growSteadily(29 << 20);

        assertThat(open).containsExactly(browser);
    }

    @Test
    void growthIsForgottenOnceTheMemoryIsReturned() {
        growSteadily(50 << 20);
        grow(-50 << 20);
        connection(900_000);

        growSteadily(NativeMemoryGuard.SLACK_BYTES);
        assertThat(open).hasSize(1);

        grow(1 << 20);
        assertThat(open).isEmpty();
    }

    @Test
    void onlyGrowthBeyondTheCeilingCostsConnectionsAndTheWorstGoFirst() {
        var browser = connection(2_000);
        var download = connection(50_000);
        connection(900_000);

        growSteadily(NativeMemoryGuard.SLACK_BYTES);
        assertThat(open).hasSize(3);
        grow(1 << 20);
        assertThat(open).containsExactly(browser, download);
        grow(0);
        assertThat(open).containsExactly(browser, download);
        growSteadily(50 << 20);
        assertThat(open).as("too little unread data to be the cause").containsExactly(browser, download);
    }

    @Test
    void manySmallConnectionsCannotGrowTheMemoryWithoutEnd() {
        var browser = connection(2_000);
        for (int i = 0; i < 50; i++) {
            connection(8_000);
        }

        growSteadily(NativeMemoryGuard.SLACK_BYTES);
        assertThat(open).hasSize(51);
        grow(1 << 20);
        assertThat(open).containsExactly(browser);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theMemoryOfThisProcessIsKnown() {
        assertThat(NativeMemoryGuard.residentBytes())
                .isBetween(
                        10L << 20,
                        NativeMemoryGuard.ceilingOfProcess(new MemoryBudget(1)).getAsLong());
    }
}
