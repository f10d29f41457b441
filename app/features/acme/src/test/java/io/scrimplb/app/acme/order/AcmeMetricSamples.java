package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.metrics.MetricSamples;
import io.scrimplb.app.platform.metrics.Metrics;

public final class AcmeMetricSamples implements MetricSamples {
    @Override
    public void addTo(Metrics metrics) {
        new AcmeMetrics(metrics);
    }
}
