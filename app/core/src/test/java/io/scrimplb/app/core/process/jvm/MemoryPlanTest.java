package io.scrimplb.app.core.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryPlanTest {
    private static final long MB = 1L << 20;

    /** The table in operations.md. */
    @ParameterizedTest
    @CsvSource({
        "104, 24, 8, false",
        "128, 42, 14, false",
        "256, 126, 42, true",
        "512, 318, 106, true",
        "1024, 702, 234, true"
    })
    void aLimitIsDivided(long limit, long heap, long buffers, boolean optimizing) {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0))
                .isEqualTo(new MemoryPlan(heap * MB, buffers * MB, 0, optimizing));
    }

    @ParameterizedTest
    @CsvSource({"192, 96", "256, 128", "512, 128", "1024, 256", "4096, 1024", "65536, 1024"})
    void theMachineDecidesIfNobodyElseDoes(long machine, long limit) {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.empty(), machine * MB))
                .isEqualTo(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0));
    }

    @Test
    void aLimitBelowTheSmallestProcessGivesThatProcess() {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(16 * MB), 0))
                .isEqualTo(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(104 * MB), 0));
    }

    @Test
    void onlyTheQuickCompilerOfAJavaWithASweeperGetsASmallCodeCache() {
        String bound = "-XX:ReservedCodeCacheSize=24m";

        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(128 * MB), 0)
                        .options()
                        .contains(bound))
                .isEqualTo(Runtime.version().feature() < 20);
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(256 * MB), 0)
                        .options())
                .doesNotContain(bound);
    }

    @Test
    void aBackendNeedsTheSameEverywhere() {
        MemoryPlan small = MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 256 * MB);

        assertThat(MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 65_536 * MB))
                .isEqualTo(small);
        assertThat(small.options()).contains("-Xmx32m", "-Xmn2m", "-XX:TieredStopAtLevel=1");
    }
}
