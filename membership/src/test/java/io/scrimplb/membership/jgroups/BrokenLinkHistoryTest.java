package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.transport.SimulationLoader;
import io.scrimplb.testing.TestSize;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/**
 * Checks the sixth promise of {@code guarantees.md} against random histories; see {@link BrokenLinkHistory}. {@code -Dscrimp.histories=N}
 * sets the number of seeds, and {@code -Dscrimp.test.seed=N} the first seed.
 */
class BrokenLinkHistoryTest {
    private static final ClassLoader LOADER = new SimulationLoader();

    @Test
    void membersStayTogetherWhileAThirdMemberReachesBoth() throws Exception {
        int first = Integer.getInteger("scrimp.test.seed", 0);
        int count = Integer.getInteger("scrimp.histories", TestSize.of(300, 1_000));
        List<String> failures = new ArrayList<>();
        for (int seed = first; seed < first + count; seed++) {
            try {
                run(seed);
            } catch (AssertionError e) {
                failures.add("seed " + seed + ": " + e.getMessage());
            }
        }
        assertThat(failures.size())
                .as(
                        "failed histories, beginning with%n%s",
                        String.join("\n", failures.stream().limit(10).toList()))
                .isZero();
    }

    @Test
    void aSeedAlwaysProducesTheSameHistory() throws Exception {
        assertThat(run(1)).isEqualTo(run(1));
    }

    private static Object run(int seed) throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(LOADER);
        try {
            Class<?> history = LOADER.loadClass(BrokenLinkHistory.class.getName());
            return ((Callable<?>) history.getConstructor(int.class).newInstance(seed)).call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }
}
