package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class NativeMemoryGuardTest {
    private static final long CEILING = 100 << 20;

    private final AtomicLong resident = new AtomicLong(CEILING);
    private final NativeMemoryGuard guard = new NativeMemoryGuard(resident::get, CEILING);
    private final List<NativeMemoryGuard.Suspect> open = new ArrayList<>();

    private NativeMemoryGuard.Suspect connection(long unexplained) {
        var connection = new NativeMemoryGuard.Suspect() {
            @Override
            public long unexplainedBytes() {
                return unexplained;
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

    @Test
    void onlyGrowthBeyondTheCeilingCostsConnectionsAndTheWorstGoFirst() {
        var browser = connection(2_000);
        var download = connection(50_000);
        connection(900_000);

        grow(0);
        assertThat(open).hasSize(3);
        grow(1 << 20);
        assertThat(open).containsExactly(browser, download);
        grow(0);
        assertThat(open).containsExactly(browser, download);
        grow(50 << 20);
        assertThat(open).containsExactly(browser);
    }

    @Test
    void manySmallConnectionsCannotGrowTheMemoryWithoutEnd() {
        var browser = connection(2_000);
        connection(NativeMemoryGuard.HARMLESS_BYTES);

        grow(NativeMemoryGuard.SLACK_BYTES);
        assertThat(open).hasSize(2);
        grow(1 << 20);
        assertThat(open).containsExactly(browser);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theMemoryOfThisProcessIsKnown() {
        assertThat(NativeMemoryGuard.residentBytes()).isBetween(10L << 20, NativeMemoryGuard.ceilingOfProcess());
    }
}
