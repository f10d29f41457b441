package io.scrimplb.app.access;

import io.scrimplb.app.access.abuse.Bans;
import io.scrimplb.app.access.auth.PasswordChecks;
import io.scrimplb.app.platform.metrics.MetricSamples;
import io.scrimplb.app.platform.metrics.Metrics;
import java.util.stream.Stream;

public final class AccessMetricSamples implements MetricSamples {
    @Override
    public void addTo(Metrics metrics) {
        Stream.of("operator", "automatic").forEach(source -> metrics.addGauge(Bans.BANS, () -> 1, "source", source));
        Stream.of("right", "wrong", "too-many", "busy")
                .forEach(result -> metrics.addCounter(PasswordChecks.PASSWORD_CHECKS, () -> 1, "result", result));
    }
}
