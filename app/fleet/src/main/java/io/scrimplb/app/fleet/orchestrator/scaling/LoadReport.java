package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.membership.HostLoad;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The load and the readiness of a member.
 *
 * @param capacity whether clients are sent to it at all; false for a member that only answers DNS or orchestrates
 * @param figures by {@link #key}; finite and not negative. What is not known is missing
 */
record LoadReport(boolean capacity, boolean ready, Map<String, Double> figures) {
    /** @param application empty for a figure of the whole member */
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

    ObjectNode toJson() {
        ObjectNode json =
                JsonNodeFactory.instance.objectNode().put("capacity", capacity).put("ready", ready);
        figures.forEach(json.putObject("figures")::put);
        return json;
    }

    static LoadReport of(JsonNode json) {
        Map<String, Double> figures = new HashMap<>();
        json.path("figures").forEachEntry((key, value) -> figures.put(key, value.asDouble(-1)));
        figures.values().removeIf(value -> !Double.isFinite(value) || value < 0);
        return new LoadReport(
                json.path("capacity").asBoolean(), json.path("ready").asBoolean(), figures);
    }
}
