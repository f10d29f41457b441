package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.dnsprovider.JsonApi;
import java.io.IOException;

/** Posts each add or remove request to a webhook configured by the operator. */
final class WebhookActuator implements Actuator {
    private final JsonApi api;

    WebhookActuator(JsonApi api) {
        this.api = api;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        MachineRequests.create(
                api, "", message("add", order.name(), order.term()).put("script", order.script()));
    }

    @Override
    public void remove(String name, long term) throws IOException {
        api.send("POST", "", message("remove", name, term));
    }

    private static ObjectNode message(String action, String name, long term) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("action", action)
                .put("name", name)
                .put("term", term);
    }
}
