package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.membership.HostLoad;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The load and readiness of a member.
 *
 * @param capacity whether the member serves clients; false if it only answers DNS queries or orchestrates
 * @param figures finite, non-negative measurements, keyed by {@link #key}. Unknown values are omitted
 */
record LoadReport(boolean capacity, boolean ready, Map<String, Double> figures) {
    LoadReport {
        figures = new HashMap<>(figures);
        figures.values().removeIf(value -> !Double.isFinite(value) || value < 0);
    }

    /**
     * Returns the key of a measurement in {@code figures}, such as {@code blog/requests}.
     *
     * @param application the application name, or empty for a measurement of the whole machine
     */
    static String key(String application, Metric metric) {
        return application + "/" + metric.label();
    }

    static Map<String, Double> figuresOf(Optional<HostLoad> host) {
        Map<String, Double> figures = new HashMap<>();
        host.ifPresent(load -> {
            figures.put(key("", Metric.CPU), 100 * load.cpu());
            figures.put(key("", Metric.MEMORY), 100 * load.memory());
        });
        return figures;
    }
}
