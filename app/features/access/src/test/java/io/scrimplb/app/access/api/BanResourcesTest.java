package io.scrimplb.app.access.api;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.scrimplb.app.access.abuse.Bans;
import io.scrimplb.app.access.config.AutoBanSchema;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BanResourcesTest {
    private static final String BANS = "/api/v1/bans";

    /** In memory, because a busy disk can take longer than an operator waits. */
    private final FileSystem disk = Jimfs.newFileSystem(Configuration.unix());

    private final Worker worker = new PatientWorker("bans");
    private SavedStates files;
    private List<Resource> resources;

    @BeforeEach
    void open() throws Exception {
        LoadBalancerConfig config = new ConfigLoader(
                        new ConfigSchema(List.of(new AutoBanSchema())), Map.of(), List.of())
                .load(new LoadRequest(Optional.empty(), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                .config()
                .loadBalancer();
        Peers peers = new Peers();
        files = new SavedStates(new StateDirectory(disk.getPath("/state")), PatientWorker::new);
        Roster roster = new Roster(peers, files, worker, new TestClock());
        Bans bans = new Bans((banned, bytes) -> {}, () -> config, peers, roster, files, worker);
        roster.open();
        bans.open(new FeatureContext());
        new SimulatedNetwork().join("a", peers);
        resources = new BanResources(bans, PATIENCE).resources();
    }

    @AfterEach
    void close() throws IOException {
        worker.close();
        files.close();
        disk.close();
    }

    private Reply ask(String method, Map<String, List<String>> query, String body) throws IOException {
        Resource resource = resources.stream()
                .filter(candidate ->
                        candidate.method().equals(method) && candidate.path().equals(BANS))
                .findFirst()
                .orElseThrow();
        Caller caller = new Caller("test", Access.OPERATE, Claims.UNLIMITED);
        return resource.handler()
                .answer(new AdminRequest(
                        method,
                        BANS,
                        Map.of(),
                        query,
                        Optional.empty(),
                        body.getBytes(StandardCharsets.UTF_8),
                        InetAddress.getLoopbackAddress(),
                        caller,
                        Map.of()));
    }

    private JsonNode list(Map<String, List<String>> query) throws IOException {
        return new ObjectMapper().readTree(ask("GET", query, "").body());
    }

    @Test
    void onlyOperatorsChangeBansAndAnnouncersDoNotSeeThem() {
        assertThat(resources)
                .extracting(
                        resource -> resource.method() + " " + resource.access().role())
                .containsExactly("GET viewer", "POST operator", "POST operator");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "{'addresses': []}",
                "{'addresses': ['203.0.113.7', 'x']}",
                "{'addresses': ['0.0.0.0/0']}",
                "{'addresses': ['203.0.113.7'], 'duration': '1h'}",
                "{'addresses': ['203.0.113.7'], 'for': 60}",
                "{'addresses': ['203.0.113.7'], 'for': '0s'}"
            })
    void aRequestWithAMistakeBansNobody(String body) throws IOException {
        assertThat(ask("POST", Map.of(), body.replace('\'', '"')).status()).isEqualTo(400);
        assertThat(list(Map.of()).path("bans")).isEmpty();
    }

    @Test
    void theLargestRequestIsTakenAndListedInPages() throws IOException {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("for", "1h");
        ArrayNode addresses = body.putArray("addresses");
        IntStream.range(0, BanResources.MAX_ADDRESSES).forEach(i -> addresses.add("2001:db8::1:" + i));
        assertThat(ask("POST", Map.of(), body.toString()).status()).isEqualTo(200);
        List<String> listed = new ArrayList<>();

        for (JsonNode page = list(Map.of());
                page.has("next");
                page = list(Map.of("after", List.of(page.path("next").asText())))) {
            listed.addAll(page.findValuesAsText("address"));
        }

        assertThat(listed).hasSize(BanResources.MAX_ADDRESSES).doesNotHaveDuplicates();
        assertThat(list(Map.of("address", List.of("2001:db8::1:7")))
                        .at("/bans/0/until")
                        .asText())
                .isEqualTo("2026-11-21T01:00:01Z");
    }
}
