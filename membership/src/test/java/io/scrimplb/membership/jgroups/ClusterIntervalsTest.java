package io.scrimplb.membership.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterIntervalsTest {
    /** Members with version 1 of the protocol have the same times for their heartbeats. */
    @ParameterizedTest
    @CsvSource({"1, 2000, 2000, 500", "25, 2000, 2000, 500", "100, 4000, 10000, 2500"})
    void timesGrowAboveTwentyFiveMembers(int members, long loadBalancer, long backend, long heartbeat) {
        ClusterIntervals pace = ClusterIntervals.of(members);

        assertThat(pace.loadBalancerWaitsMillis()).isEqualTo(loadBalancer);
        assertThat(pace.backendWaitsMillis()).isEqualTo(backend);
        assertThat(pace.heartbeatMillis()).isEqualTo(heartbeat);
        assertThat(pace.timeoutMillis()).isEqualTo(5 * heartbeat);
        assertThat(pace.minReportMillis()).isLessThan(pace.maxReportMillis());
    }
}
