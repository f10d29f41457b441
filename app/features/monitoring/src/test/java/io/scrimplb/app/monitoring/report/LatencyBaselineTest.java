package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import org.junit.jupiter.api.Test;

class LatencyBaselineTest {
    private static final int SAMPLES_PER_MINUTE = 60 / HistorySpan.QUARTER.stepSeconds();

    private final LatencyBaseline latency = new LatencyBaseline();

    /** A distribution with all requests in the first bucket that stands for this time or more. */
    private static LatencyDistribution requests(int count, double seconds) {
        for (int bucket = 0; ; bucket++) {
            LatencyDistribution sample = new LatencyDistribution();
            sample.add(bucket, count);
            if (sample.percentile(1) >= seconds) {
                return sample;
            }
        }
    }

    private void pass(int minutes, int requests, double seconds) {
        LatencyDistribution sample = requests(requests, seconds);
        for (int i = 0; i < minutes * SAMPLES_PER_MINUTE; i++) {
            latency.add(sample);
        }
    }

    @Test
    void anApplicationThatTakesMuchLongerThanUsualIsSlowForMinutes() {
        pass(15, 100, 0.02);
        assertThat(latency.slowness()).isEmpty();
        pass(5, 100, 0.9);
        assertThat(latency.slowness())
                .hasValueSatisfying(text -> assertThat(text)
                        .matches("its median response time is [01]\\.\\d\\d s, compared with the usual 0\\.02 s"));
        pass(1, 100, 0.02);
        assertThat(latency.slowness()).isEmpty();
    }

    @Test
    void nobodyIsToldOfSomeMillisecondsOrOfSomeRequests() {
        pass(15, 100, 0.002);
        pass(1, 100, 0.05);
        assertThat(latency.slowness()).isEmpty();
        pass(1, 5, 0.9);
        assertThat(latency.slowness()).isEmpty();
    }
}
