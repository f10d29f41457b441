package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.dnsprovider.JsonApi;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Manages droplets through the DigitalOcean API v2 (github.com/digitalocean/openapi, {@code
 * specification/resources/droplets}).
 */
final class DigitalOceanActuator implements Actuator {
    private static final int MAX_PAGES = 40;

    private final JsonApi api;
    private final OrchestratorConfig.Server server;

    DigitalOceanActuator(JsonApi api, OrchestratorConfig.Server server) {
        this.api = api;
        this.server = server;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        ObjectNode droplet = JsonNodeFactory.instance.objectNode();
        droplet.put("name", order.name()).put("region", server.region()).put("size", server.size());
        droplet.put("user_data", order.script()).set("image", MachineRequests.idOrName(server.image()));
        droplet.putArray("tags").add(MachineRequests.MARK);
        droplet.putArray("ssh_keys")
                .addAll(server.sshKeys().stream().map(MachineRequests::idOrName).toList());
        if (!server.network().isEmpty()) {
            droplet.put("vpc_uuid", server.network());
        }
        MachineRequests.create(api, "/droplets", droplet);
    }

    @Override
    public void remove(String name, long term) throws IOException {
        for (JsonNode droplet : marked()) {
            boolean marked = droplet.path("tags")
                    .valueStream()
                    .anyMatch(tag -> tag.asText().equals(MachineRequests.MARK));
            if (marked && droplet.path("name").asText().equals(name)) {
                MachineRequests.delete(api, "/droplets", droplet);
            }
        }
    }

    private List<JsonNode> marked() throws IOException {
        List<JsonNode> all = new ArrayList<>();
        for (int page = 1; page <= MAX_PAGES; page++) {
            JsonNode answer =
                    api.send("GET", "/droplets?tag_name=" + MachineRequests.MARK + "&per_page=25&page=" + page, null);
            if (!answer.path("droplets").isArray()) {
                throw new IOException(
                        "the response to GET /droplets does not contain a 'droplets' list; check the 'url' setting");
            }
            answer.path("droplets").forEach(all::add);
            if (!answer.at("/links/pages/next").isTextual()) {
                return all;
            }
        }
        throw new IOException("the list of droplets has more than " + MAX_PAGES + " pages");
    }
}
