package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.dnsprovider.JsonApi;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import java.io.IOException;

/** Manages servers through the Hetzner Cloud API v1 (docs.hetzner.cloud, "Servers"). */
final class HetznerActuator implements Actuator {
    private final JsonApi api;
    private final OrchestratorConfig.Server server;

    HetznerActuator(JsonApi api, OrchestratorConfig.Server server) {
        this.api = api;
        this.server = server;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("name", order.name()).put("location", server.region()).put("server_type", server.size());
        body.put("user_data", order.script()).set("image", MachineRequests.idOrName(server.image()));
        body.putObject("labels").put(MachineRequests.MARK, "");
        server.sshKeys().stream().map(MachineRequests::idOrName).forEach(body.putArray("ssh_keys")::add);
        if (!server.network().isEmpty()) {
            body.putArray("networks").add(MachineRequests.idOrName(server.network()));
        }
        MachineRequests.create(api, "/servers", body);
    }

    @Override
    public void remove(String name, long term) throws IOException {
        for (JsonNode found : api.list("/servers?name=" + name, "servers")) {
            if (found.path("name").asText().equals(name) && found.path("labels").has(MachineRequests.MARK)) {
                MachineRequests.delete(api, "/servers", found);
            }
        }
    }
}
