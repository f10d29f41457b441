package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.platform.dnsprovider.JsonApi;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Manages droplets through the DigitalOcean API v2 (github.com/digitalocean/openapi, {@code
 * specification/resources/droplets}).
 */
final class DigitalOceanActuator implements Actuator {
    private static final int MAX_PAGES = 40;

    /** What a token needs to create a droplet. DigitalOcean's refusal does not say which scope is missing. */
    private static final String SCOPES =
            "droplet:create, droplet:read, tag:create, actions:read, image:read, regions:read, sizes:read, ssh_key:read and vpc:read";

    @JsonNaming(SnakeCaseStrategy.class)
    private record NewDroplet(
            String name,
            String region,
            String size,
            String userData,
            JsonNode image,
            List<String> tags,
            List<JsonNode> sshKeys,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String vpcUuid) {}

    private record Droplet(long id, String name, List<String> tags) {}

    private final JsonApi api;
    private final OrchestratorConfig.Server server;

    DigitalOceanActuator(JsonApi api, OrchestratorConfig.Server server) {
        this.api = api;
        this.server = server;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        var droplet = new NewDroplet(
                order.name(),
                server.region(),
                server.size(),
                order.script(),
                MachineRequests.idOrName(server.image()),
                List.of(MachineRequests.MARK),
                server.sshKeys().stream().map(MachineRequests::idOrName).toList(),
                server.network());
        try {
            MachineRequests.create(api, "/droplets", droplet);
        } catch (OrderRejectedException e) {
            boolean isForbidden = e.getCause() instanceof JsonApi.StatusException refusal && refusal.status() == 403;
            throw isForbidden ? new OrderRejectedException(e, "; check that the token has the scopes " + SCOPES) : e;
        }
    }

    @Override
    public void remove(String name, long term) throws IOException {
        for (Droplet droplet : marked()) {
            if (droplet.tags().contains(MachineRequests.MARK) && droplet.name().equals(name)) {
                MachineRequests.delete(api, "/droplets/" + droplet.id());
            }
        }
    }

    private List<Droplet> marked() throws IOException {
        List<Droplet> all = new ArrayList<>();
        for (int page = 1; page <= MAX_PAGES; page++) {
            JsonNode answer =
                    api.send("GET", "/droplets?tag_name=" + MachineRequests.MARK + "&per_page=25&page=" + page, null);
            all.addAll(JsonApi.listIn(answer, "/droplets", "droplets", Droplet.class));
            if (!answer.at("/links/pages/next").isTextual()) {
                return all;
            }
        }
        throw new IOException("the list of droplets has more than " + MAX_PAGES + " pages");
    }
}
