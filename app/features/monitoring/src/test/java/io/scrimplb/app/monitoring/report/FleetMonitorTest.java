package io.scrimplb.app.monitoring.report;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.roles.balancer.LoadBalancerStatus.Activity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FleetMonitorTest {
    private final ManualWorker worker = new ManualWorker();
    private long failures;
    private int polls;

    @Test
    void healthyTrafficIsPolledRarelyButAFailureWithinASecond(@TempDir Path directory) {
        var balancer = new MonitoredBalancer(new SimulatedNetwork(), "lb", NEVER);
        var files = new SavedStates(new StateDirectory(directory), name -> new ManualWorker());
        var saved = new SavedHistory(files, balancer.history, balancer.events, false, worker);
        balancer.beforeStatus = () -> polls++;
        new FleetMonitor(
                        balancer::status,
                        () -> new Activity(failures, worker.nanoTime()),
                        () -> true,
                        balancer.events,
                        balancer.history,
                        saved,
                        Set::of,
                        worker)
                .start();
        worker.advance(Duration.ofSeconds(13));
        assertThat(polls).isEqualTo(2);

        failures++;
        worker.advance(Duration.ofSeconds(1));

        assertThat(polls).isEqualTo(3);
    }
}
