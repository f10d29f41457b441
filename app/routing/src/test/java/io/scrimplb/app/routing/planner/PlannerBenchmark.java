package io.scrimplb.app.routing.planner;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Prints the time for planning 1,000 applications. It runs only when named; see development/testing.md. */
class PlannerBenchmark {

    private static final int WARM_UP = 150;
    private static final int MEASURED = 100;

    @Test
    void aThousandApplicationsOnAHundredMachines() {
        var cluster = new TestCluster();
        for (int machine = 0; machine < 100; machine++) {
            Application[] applications = new Application[10];
            for (int index = 0; index < applications.length; index++) {
                String name = "app" + machine + "-" + index;
                applications[index] = Definitions.container(
                        name, name + ".test/", index < 3 ? Definitions.ALLOW : Definitions.OPEN, index);
            }
            cluster.backend("web" + machine, applications);
        }

        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        double[] millis = new double[MEASURED];
        for (int round = -WARM_UP; round < MEASURED; round++) {
            cluster.registry.rolloutsChanged();
            long start = threads.getCurrentThreadCpuTime();
            cluster.registry.plan();
            millis[Math.max(0, round)] = (threads.getCurrentThreadCpuTime() - start) / 1e6;
        }

        assertThat(cluster.registry.status().served()).isEqualTo(1_000);
        Arrays.sort(millis);
        System.out.printf(
                "CPU time per plan: median %.1f ms, from %.1f to %.1f%n",
                millis[MEASURED / 2], millis[0], millis[MEASURED - 1]);
    }
}
