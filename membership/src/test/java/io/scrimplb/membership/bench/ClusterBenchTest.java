package io.scrimplb.membership.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Part;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that the benchmark works. */
@Tag(Part.TIMING)
class ClusterBenchTest {
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void smallClusterOfRealProcessesIsMeasured() throws Exception {
        try (Network loopback = new LoopbackNetwork()) {
            String line = IdleCost.line(
                    loopback, 3, new BenchOptions("", BenchOptions.SMALL_HEAP_MB, 1, 0, 1, DetectionTimes.EVENTS));

            List<String> cells = List.of(line.split("\\s*\\|\\s*")).stream()
                    .filter(cell -> !cell.isEmpty())
                    .toList();
            assertThat(cells)
                    .hasSize(IdleCost.HEAD.lines().findFirst().orElseThrow().split("\\|").length - 1);
            assertThat(cells.get(0)).isEqualTo("3");
            assertThat(Double.parseDouble(cells.get(1))).as("one view, ms").isPositive();
            assertThat(Double.parseDouble(cells.get(4))).as("kB/s a member").isPositive();
        }
    }
}
