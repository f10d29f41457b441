package io.scrimplb.app.fleet.orchestrator.actuator;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.config.OrchestratorConfig.ProviderType;
import io.scrimplb.app.fleet.orchestrator.actuator.Actuator.OrderRejectedException;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.testing.LocalHttp;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The answers have the shapes of github.com/digitalocean/openapi (specification/resources/droplets) and of the reference of the Hetzner
 * Cloud API (docs.hetzner.cloud), without the fields that are not read.
 */
class ActuatorTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String NAME = "scrimp-backend-0123456789ab";
    private static final MachineOrder ORDER = new MachineOrder(
            NAME, 7, List.of("10.0.0.1:9999", "10.0.0.2:9999"), Optional.of("scrimp-token-x"), "run $JOIN");
    private static final String SCRIPT = """
            #!/bin/sh
            export HOSTNAME='scrimp-backend-0123456789ab'
            export JOIN='--join 10.0.0.1:9999 --join 10.0.0.2:9999'
            export SCRIMP_JOIN_TOKEN='scrimp-token-x'
            run $JOIN
            """;

    @TempDir
    Path directory;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final List<JsonNode> bodies = new CopyOnWriteArrayList<>();

    /** @param answers each a status, a blank and a body */
    private LocalHttp serve(String... answers) throws IOException {
        return new LocalHttp(exchange -> {
            String answer = answers[requests.size()];
            boolean known = "Bearer key".equals(exchange.getRequestHeaders().getFirst("Authorization"));
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
            bodies.add(JSON.readTree(exchange.getRequestBody().readAllBytes()));
            LocalHttp.text(exchange, known ? Integer.parseInt(answer.substring(0, 3)) : 401, answer.substring(4));
        });
    }

    private Actuator actuator(ProviderType type, String url) {
        return Actuator.of(
                new OrchestratorConfig.Provider(
                        type,
                        "",
                        Optional.of(directory.resolve("command")),
                        Optional.of(URI.create(url)),
                        "key",
                        new OrchestratorConfig.Server("here", "small", "123", List.of("45"), "67")),
                directory,
                () -> BoundedHttpClient.direct(NEVER));
    }

    private void assertOrdered(String json) throws IOException {
        assertThat(bodies.get(0))
                .isEqualTo(((ObjectNode) JSON.readTree(json)).put("name", NAME).put("user_data", SCRIPT));
    }

    @Test
    void digitalOceanRemovesOnlyTheMarkedDropletOfThatName() throws Exception {
        try (LocalHttp api = serve(
                "202 {\"droplet\": {\"id\": 3, \"status\": \"new\"}, \"links\": {\"actions\": []}}",
                """
                200 {"droplets": [{"id": 1, "name": "other", "tags": ["scrimp-orchestrator"]}, {"id": 2, "name": "%s", "tags": []}],
                "links": {"pages": {"next": "https://api.digitalocean.com/v2/droplets?page=2"}}, "meta": {"total": 3}}""".formatted(NAME),
                """
                200 {"droplets": [{"id": 3, "name": "%s", "tags": ["scrimp-orchestrator"]}], "links": {}}""".formatted(NAME),
                "404 {\"id\": \"not_found\", \"message\": \"not found\"}")) {
            Actuator actuator = actuator(ProviderType.DIGITALOCEAN, api.url());
            actuator.add(ORDER);
            actuator.remove(NAME, 7);
        }
        assertOrdered("""
                {"region": "here", "size": "small", "image": 123, "ssh_keys": [45], "vpc_uuid": "67", "tags": ["scrimp-orchestrator"]}""");
        String list = "GET /droplets?tag_name=scrimp-orchestrator&per_page=25&page=";
        assertThat(requests).containsExactly("POST /droplets", list + 1, list + 2, "DELETE /droplets/3");
    }

    @Test
    void digitalOceanRefusesATagWithoutItsScopeAndTheErrorNamesTheScopes() throws Exception {
        try (LocalHttp api = serve(
                "403 {\"id\": \"forbidden\", \"message\": \"You are not authorized to perform this operation\"}")) {
            assertThatThrownBy(
                            () -> actuator(ProviderType.DIGITALOCEAN, api.url()).add(ORDER))
                    .isInstanceOf(OrderRejectedException.class)
                    .hasMessageContainingAll(
                            "not authorized", "tag:create", "regions:read", "sizes:read", "actions:read");
        }
    }

    @Test
    void hetznerRemovesOnlyTheMarkedServerOfThatName() throws Exception {
        String list = "200 {\"servers\": [{\"id\": 9000000000, \"name\": \"" + NAME + "\", \"labels\": %s}]}";
        try (LocalHttp api = serve(
                "201 {\"server\": {\"id\": 9000000000}, \"action\": {\"status\": \"running\"}}",
                list.formatted("{}"),
                list.formatted("{\"scrimp-orchestrator\": \"\"}"),
                "200 {\"action\": {\"command\": \"delete_server\", \"status\": \"running\"}}",
                "200 <html>")) {
            Actuator actuator = actuator(ProviderType.HETZNER, api.url());
            actuator.add(ORDER);
            actuator.remove(NAME, 7);
            actuator.remove(NAME, 7);
            assertThatThrownBy(() -> actuator.remove(NAME, 7)).hasMessageContaining("has no list");
        }
        assertOrdered("""
                {"location": "here", "server_type": "small", "image": 123, "ssh_keys": [45], "networks": [67],
                 "labels": {"scrimp-orchestrator": ""}}""");
        String get = "GET /servers?name=" + NAME;
        assertThat(requests).containsExactly("POST /servers", get, get, "DELETE /servers/9000000000", get);
    }

    @Test
    void onlyAClearRefusalMeansThatNothingWasMade() throws Exception {
        String error = " {\"error\": {\"code\": \"%s\", \"message\": \"no, key\"}}";
        try (LocalHttp api = serve(
                "403" + error.formatted("resource_limit_exceeded"),
                "409" + error.formatted("uniqueness_error"),
                "504 x")) {
            Actuator actuator = actuator(ProviderType.HETZNER, api.url());
            assertThatThrownBy(() -> actuator.add(ORDER))
                    .isInstanceOf(OrderRejectedException.class)
                    .hasMessage("POST /servers got status 403: no, ***");
            assertThatThrownBy(() -> actuator.add(ORDER)).isNotInstanceOf(OrderRejectedException.class);
            assertThatThrownBy(() -> actuator.add(ORDER)).isNotInstanceOf(OrderRejectedException.class);
        }
        assertThat(requests).hasSize(3);
    }

    @Test
    void anOrderWithoutAConnectionMadeNothingButOneWithoutAnAnswerMayHave() throws Exception {
        // Bound, so that nobody else gets the port, but not listening.
        try (Socket deaf = new Socket()) {
            deaf.bind(new InetSocketAddress("127.0.0.1", 0));
            Actuator actuator = actuator(ProviderType.WEBHOOK, "http://127.0.0.1:" + deaf.getLocalPort());
            assertThatThrownBy(() -> actuator.add(ORDER)).isInstanceOf(OrderRejectedException.class);
        }
        try (LocalHttp api = new LocalHttp(exchange -> {
            requests.add(exchange.getRequestMethod());
            exchange.close();
        })) {
            Actuator actuator = actuator(ProviderType.WEBHOOK, api.url());
            assertThatThrownBy(() -> actuator.add(ORDER)).isNotInstanceOf(OrderRejectedException.class);
        }
        assertThat(requests).containsExactly("POST");
    }

    @Test
    void aWebhookGetsNameTermAndScript() throws Exception {
        try (LocalHttp api = serve("202 {}", "200 {}")) {
            Actuator actuator = actuator(ProviderType.WEBHOOK, api.url() + "/hook/");
            actuator.add(ORDER);
            actuator.remove(NAME, 8);
        }
        assertThat(requests).containsOnly("POST /hook/");
        assertThat(bodies.get(0).path("script").asText()).isEqualTo(SCRIPT);
        assertThat(bodies.get(1)).hasToString("{\"action\":\"remove\",\"name\":\"" + NAME + "\",\"term\":8}");
    }

    @Test
    void aCommandGetsTheScriptAsItsInput() throws Exception {
        Actuator actuator = actuator(ProviderType.COMMAND, "http://unused");
        assertThatThrownBy(() -> actuator.add(ORDER)).isInstanceOf(OrderRejectedException.class);

        Path command =
                Files.writeString(directory.resolve("command"), "#!/bin/sh\n{ echo \"$@\"; cat; } >>\"$0.log\"\n");
        assertThat(command.toFile().setExecutable(true)).isTrue();
        actuator.add(ORDER);
        actuator.remove(NAME, 8);
        assertThat(directory.resolve("command.log"))
                .hasContent("add " + NAME + " 7\n" + SCRIPT + "\nremove " + NAME + " 8");
    }

    @Test
    void onlyANewLoadBalancerOfAnOpenClusterIsToldToGenerateNoSecret() {
        String name = "scrimp-lb-0123456789ab";

        assertThat(new MachineOrder(name, 7, List.of(), Optional.empty(), "").environment())
                .containsEntry("SCRIMP_OPEN_CLUSTER", "true");
        assertThat(new MachineOrder(name, 7, List.of(), Optional.of("scrimp-invite-x"), "").environment())
                .doesNotContainKey("SCRIMP_OPEN_CLUSTER");
    }
}
