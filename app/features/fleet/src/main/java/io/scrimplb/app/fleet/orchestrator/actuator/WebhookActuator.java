package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.platform.dnsprovider.JsonApi;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Posts each add or remove request to a webhook configured by the operator. */
final class WebhookActuator implements Actuator {
    private record Message(
            String action, String name, long term, @Nullable String script) {}

    private final JsonApi api;

    WebhookActuator(JsonApi api) {
        this.api = api;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        MachineRequests.create(api, "", new Message("add", order.name(), order.term(), order.script()));
    }

    @Override
    public void remove(String name, long term) throws IOException {
        api.send("POST", "", new Message("remove", name, term, null));
    }
}
