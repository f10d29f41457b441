package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.platform.dnsprovider.JsonApi;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Manages servers through the Hetzner Cloud API v1 (docs.hetzner.cloud, "Servers"). */
final class HetznerActuator implements Actuator {
    @JsonNaming(SnakeCaseStrategy.class)
    private record NewServer(
            String name,
            String location,
            String serverType,
            String userData,
            JsonNode image,
            Map<String, String> labels,
            List<JsonNode> sshKeys,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<JsonNode> networks) {}

    private record Listed(long id, String name, Map<String, String> labels) {}

    private final JsonApi api;
    private final OrchestratorConfig.Server server;

    HetznerActuator(JsonApi api, OrchestratorConfig.Server server) {
        this.api = api;
        this.server = server;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        var body = new NewServer(
                order.name(),
                server.region(),
                server.size(),
                order.script(),
                MachineRequests.idOrName(server.image()),
                Map.of(MachineRequests.MARK, ""),
                server.sshKeys().stream().map(MachineRequests::idOrName).toList(),
                server.network().isEmpty() ? List.of() : List.of(MachineRequests.idOrName(server.network())));
        MachineRequests.create(api, "/servers", body);
    }

    @Override
    public void remove(String name, long term) throws IOException {
        for (Listed found : api.list("/servers?name=" + name, "servers", Listed.class)) {
            if (found.name().equals(name) && found.labels().containsKey(MachineRequests.MARK)) {
                MachineRequests.delete(api, "/servers/" + found.id());
            }
        }
    }
}
