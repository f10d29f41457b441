package io.scrimplb.app.hosting.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.scrimplb.app.hosting.edit.Editor;
import io.scrimplb.app.hosting.edit.SharedDocuments;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.embedded.EmbeddedStore;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConfigResourcesTest {
    private static final ConfigurationRules RULES = new ConfigurationRules() {
        @Override
        public List<String> problems(Configuration candidate) {
            return candidate.contents("applications").getOrDefault("blog", "").contains("wrong")
                    ? List.of("applications/blog: wrong is not a key")
                    : List.of();
        }
    };

    private final JsonMapper mapper = new JsonMapper();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Peers peers = new Peers();
    private final Roster roster = Rosters.of(peers);
    private EmbeddedStore store;
    private List<Resource> resources;

    @BeforeEach
    void start(@TempDir Path directory) {
        network.join("lb-a", peers);
        store = new EmbeddedStore(new StateDirectory(directory), RULES, peers, roster);
        assertThatNoException().isThrownBy(() -> store.open(new FeatureContext()));
        resources = resourcesOf(store).resources();
    }

    @Test
    void withoutAMajorityAChangeIsProvisionalUntilTheOtherIsForgotten() throws IOException {
        network.join("lb-b", new Peers());
        network.leave("lb-b");

        Reply alone = send("PUT", "", "{}");
        assertThat(alone.status()).isEqualTo(202);
        assertThat(text(alone)).contains("provisional: saved on 1 of 2: lb-b is away");

        roster.forget("lb-b");
        assertThat(send("PUT", "", "{}").status()).isEqualTo(200);
    }

    @Test
    void revertSkipsChangesThatOnlyRepeatTheContent() throws IOException {
        send("PUT", "", "{\"a\":1}");
        send("PUT", "", "{\"a\":2}");
        send("PATCH", "", "{\"a\":2}");
        for (int i = 0; i < 105; i++) {
            send("PUT", "", "{\"a\":2}");
        }

        send("POST", "/revert", "");

        assertThat(text(send("GET", "", ""))).isEqualTo("{\"a\":1}\n");
    }

    private ConfigResources resourcesOf(ConfigStore used) {
        var shared = new SharedDocuments(used, RULES);
        return new ConfigResources(shared, new Editor(null, null, null, Optional.of(shared), Optional.empty()), roster);
    }

    @AfterEach
    void stop() {
        store.close();
    }

    /** Sends a request for {@code /api/v1/config/applications/blog}. */
    private Reply send(String method, String below, String body, String... headerAndQuery) throws IOException {
        Map<String, List<String>> query = new HashMap<>();
        Optional<String> ifMatch = Optional.empty();
        for (String parameter : headerAndQuery) {
            int equals = parameter.indexOf('=');
            if (parameter.startsWith("If-Match=")) {
                ifMatch = Optional.of(parameter.substring(equals + 1));
            } else {
                query.put(parameter.substring(0, equals), List.of(parameter.substring(equals + 1)));
            }
        }
        String path = "/api/v1/config/{kind}/{name}" + below.replaceAll("/[0-9a-f]{32}$", "/{revision}");
        Map<String, String> variables = new HashMap<>(Map.of("kind", "applications", "name", "blog"));
        variables.put("revision", below.substring(below.lastIndexOf('/') + 1));
        Resource resource = resources.stream()
                .filter(candidate ->
                        candidate.method().equals(method) && candidate.path().equals(path))
                .findFirst()
                .orElseThrow();
        return resource.handler()
                .answer(new AdminRequest(
                        method,
                        path,
                        variables,
                        query,
                        ifMatch,
                        body.getBytes(StandardCharsets.UTF_8),
                        InetAddress.getLoopbackAddress(),
                        new Caller("anna", Access.OPERATE, Claims.UNLIMITED),
                        Map.of()));
    }

    private JsonNode json(Reply reply) throws IOException {
        assertThat(reply.status()).as(text(reply)).isEqualTo(200);
        return mapper.readTree(reply.body());
    }

    private static String text(Reply reply) {
        return new String(reply.body(), StandardCharsets.UTF_8);
    }

    @Test
    void aDocumentIsReadAsItWasWrittenAndTheAnswerNamesWhoHasItAndTheEffect() throws IOException {
        JsonNode answer = json(send("PUT", "", "{\"weight\": 1}", "comment=too slow"));

        assertThat(answer.path("message").asText()).isEqualTo("saved");
        assertThat(answer.path("author").asText()).isEqualTo("anna");
        assertThat(answer.path("comment").asText()).isEqualTo("too slow");
        Reply read = send("GET", "", "");
        assertThat(text(read)).isEqualTo("{\"weight\":1}\n");
        assertThat(read.headers())
                .containsEntry("ETag", '"' + answer.path("revision").asText() + '"');
    }

    @Test
    void theSecondOfTwoOperatorsIsRefusedAndToldWhoWasFaster() throws IOException {
        String tag = send("PUT", "", "{}").headers().get("ETag");
        assertThat(send("PUT", "", "{\"weight\":1}", "If-Match=" + tag).status())
                .isEqualTo(200);

        Reply late = send("PUT", "", "{\"weight\":2}", "If-Match=" + tag);

        assertThat(late.status()).isEqualTo(412);
        assertThat(text(late)).startsWith("applications/blog was changed by anna at ");
        assertThat(send("PUT", "", "{}", "If-Match=\"none\"").status()).isEqualTo(412);
    }

    @Test
    void aPatchChangesOnlyItsFieldsAndCreatesTheDocument() throws IOException {
        json(send("PATCH", "", "{\"endpoints\":{\"10.0.0.7:8081\":{\"state\":\"disabled\",\"weight\":5}}}"));
        json(send("PATCH", "", "{\"endpoints\":{\"10.0.0.7:8081\":{\"state\":null}},\"max-in-flight\":10}"));

        assertThat(text(send("GET", "", "")))
                .isEqualTo("{\"endpoints\":{\"10.0.0.7:8081\":{\"weight\":5}},\"max-in-flight\":10}\n");
    }

    @Test
    void aPatchIsNotAppliedToAnOlderRevisionThanItAsksFor() throws Exception {
        send("PUT", "", "{\"a\":1,\"b\":1}");
        Configuration old = store.current();
        Reply second = send("PUT", "", "{\"a\":1,\"b\":2}");
        // The second revision arrives from another load balancer just after the first one was read.
        ConfigStore late = (ConfigStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ConfigStore.class},
                (proxy, method, arguments) ->
                        method.getName().equals("current") ? old : method.invoke(store, arguments));
        resources = resourcesOf(late).resources();

        Reply patched =
                send("PATCH", "", "{\"a\":3}", "If-Match=" + second.headers().get("ETag"));

        assertThat(patched.status()).isEqualTo(412);
        assertThat(store.current().contents("applications")).containsEntry("blog", "{\"a\":1,\"b\":2}");
    }

    @Test
    void everyChangeCanBeComparedAndUndone() throws IOException {
        String first = json(send("PUT", "", "{\"weight\":1}")).path("revision").asText();
        String second = json(send("PUT", "", "{\"weight\":2,\"balance\":\"hash\"}"))
                .path("revision")
                .asText();

        assertThat(json(send("GET", "/revisions/" + second, "")).path("changes").toString())
                .isEqualTo("[{\"path\":\"/balance\",\"to\":\"hash\"},{\"path\":\"/weight\",\"from\":1,\"to\":2}]");

        json(send("DELETE", "", ""));
        assertThat(send("GET", "", "").status()).isEqualTo(404);
        json(send("POST", "/revert", ""));
        assertThat(text(send("GET", "", ""))).contains("hash");
        json(send("POST", "/revert", "", "revision=" + first));
        assertThat(text(send("GET", "", ""))).isEqualTo("{\"weight\":1}\n");
        assertThat(json(send("GET", "/revisions", "")).path("revisions")).hasSize(5);
    }

    /** Between its look at the document and its save, another load balancer may bring the revision that the client has seen there. */
    @ParameterizedTest
    @CsvSource({"PATCH, ''", "POST, /revert"})
    void aChangeNeverUndoesOneThatCameAfterTheDocumentWasRead(String method, String below) throws IOException {
        send("PUT", "", "{\"weight\":1}");
        send("PUT", "", "{\"weight\":2}");
        AtomicReference<Configuration> old = new AtomicReference<>(store.current());
        String seen = send("PUT", "", "{\"weight\":3}").headers().get("ETag");
        ConfigStore late = (ConfigStore) Proxy.newProxyInstance(
                ConfigStore.class.getClassLoader(), new Class<?>[] {ConfigStore.class}, (proxy, call, arguments) -> {
                    Configuration first = call.getName().equals("current") ? old.getAndSet(null) : null;
                    return first == null ? call.invoke(store, arguments) : first;
                });
        resources = resourcesOf(late).resources();
        assertThat(send(method, below, "{\"max-in-flight\":9}", "If-Match=" + seen)
                        .status())
                .isEqualTo(412);
        assertThat(text(send("GET", "", ""))).isEqualTo("{\"weight\":3}\n");
    }

    @Test
    void aDryRunIsRefusedIfTheChangeWouldBe() throws IOException {
        String tag = send("PUT", "", "{}").headers().get("ETag");
        send("PUT", "", "{\"weight\":1}");
        assertThat(send("PUT", "", "{\"weight\":2}", "If-Match=" + tag, "dry-run=true")
                        .status())
                .isEqualTo(412);
    }

    @Test
    void aDryRunListsTheDifferencesAndChangesNothing() throws IOException {
        JsonNode answer = json(send("PUT", "", "{\"weight\":1}", "dry-run=true"));

        assertThat(answer.path("changes")).hasSize(1);
        assertThat(send("GET", "", "").status()).isEqualTo(404);
    }

    @Test
    void aDocumentWithTooManyValuesIsNotCalledInvalid() throws IOException {
        Reply large = send("PUT", "", "{\"a\":[" + "1,".repeat(5_000) + "1]}");

        assertThat(text(large)).startsWith("the document is too large").contains("4096");
    }

    @Test
    void invalidContentIsRefusedWithItsReason() throws IOException {
        Reply wrong = send("PUT", "", "{\"wrong\":1}");
        assertThat(wrong.status()).isEqualTo(422);
        assertThat(text(wrong)).isEqualTo("applications/blog: wrong is not a key\n");
        Reply broken = send("PUT", "", "{\"a\":1,}");
        assertThat(broken.status()).isEqualTo(400);
        assertThat(text(broken)).isEqualTo("this is not valid JSON: 1:8: remove the comma before '}'\n");
        assertThat(send("PUT", "", "{\"a\":\"" + "x".repeat(30_000) + "\"}").status())
                .isEqualTo(422);
    }
}
