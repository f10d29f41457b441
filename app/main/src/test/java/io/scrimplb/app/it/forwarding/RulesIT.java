package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Redirects, conditions and prefixes with real processes: from a file, an announcement through a tunnel, and the API. */
class RulesIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    @Tag(Part.SLOW)
    void rulesFromEverySourceApplyAndAreExplained() throws Exception {
        ClusterSecret secret = ClusterSecret.generate();
        Site site = new Site(rig, directory);
        JsonNode own = json("[{'name': 'www', 'listen-port': PORT, 'domains': 'www.a.localhost',"
                + " 'filters': [{'respond': {'status': 308, 'location': 'https://a.localhost{path}{query}'}}]}]");
        Site.Balancer balancer = site.balancer(config -> config.put("cluster-secret", secret.reveal())
                .withObjectProperty("load-balancer-config")
                .set("static-backends", own));
        // It knows nothing of its prefix, and insists on its own name.
        TestEndpoint endpoint = rig.closing(TestEndpoint.of(
                (request, in, out) -> TestEndpoint.reply(out, request.headers().get("host") + request.target())));
        JsonNode announced = json(
                "[{'name': 'sync', 'port': " + endpoint.port()
                        + ", 'listen-port': PORT, 'domains': 'a.localhost', 'paths': '/sync',"
                        + " 'filters': [{'rewrite': {'path': '/', 'host': 'localhost'}}, {'when': {'paths': '/sync/admin'}, 'deny': '127.0.0.0/8'}]},"
                        + " {'name': 'old', 'listen-port': PORT, 'domains': 'old.test', 'filters': [{'respond': {'body': 'moved'}}]}]");
        Claims claims = new Claims(List.of("a.localhost", "old.test"), List.of(PortRange.of(port)));
        JoinToken token =
                JoinToken.create(secret, Role.BACKEND, claims, Instant.now().plusSeconds(3_600));
        Path file = site.backendFile(config -> config.put("join-token", token.reveal())
                .putObject("backend-config")
                .put("tunnel", "on")
                .set("applications", announced));
        Scrimp backend = rig.scrimp("backend", "-c", file.toString()).start();
        announce(
                balancer,
                json("{'listen-port': PORT, 'domains': 'api.test', 'filters': [{'respond': {'body': 'leased'}}]}"));

        Waiting.routed(port, "old.test", "moved");
        Waiting.routed(port, "api.test", "leased");
        Waiting.until(
                "the tunnel serves",
                () -> get("a.localhost", "/sync/x?y").body().equals("localhost/x?y"));
        assertThat(get("a.localhost", "/sync/admin").status()).isEqualTo(403);
        assertThat(get("www.a.localhost", "/b?c").headers()).containsEntry("location", "https://a.localhost/b?c");
        Waiting.until(
                "no application has a problem",
                () -> balancer.admin().status().path("problems").findValuesAsText("object").stream()
                        .noneMatch(object -> object.startsWith("application")));
        assertThat(backend.stderr()).noneMatch(line -> line.contains("application old does not respond"));

        Scrimp explain = rig.scrimp(
                        "explain", "-c", balancer.file().toString(), "http://a.localhost:" + port + "/sync/x")
                .run();
        assertThat(String.join(" ", explain.stdout()).replaceAll(" +", " "))
                .contains(
                        "when.paths does not match", "the application gets Host: localhost", "the application gets /x");

        backend.term();
        backend.awaitExit();
        Waiting.until(
                "the backend is absent",
                () -> balancer.admin().status().path("members").toString().contains("\"away\""));
        assertThat(get("old.test", "/").body())
                .as("an absent backend keeps its definitions")
                .isEqualTo("moved");
    }

    private JsonNode json(String text) throws IOException {
        return JSON.readTree(text.replace('\'', '"').replace("PORT", Integer.toString(port)));
    }

    private HttpClientConnection.Reply get(String host, String path) throws IOException {
        return HttpClientConnection.get(port, host, path);
    }

    private static void announce(Site.Balancer balancer, JsonNode application) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(
                        "http://127.0.0.1:" + balancer.admin().port() + "/api/v1/announcements/api?lease=1h"))
                .PUT(HttpRequest.BodyPublishers.ofString(application.toString()))
                .build();
        Waiting.until("the lease is taken", () -> Operator.send(request).statusCode() < 300);
    }
}
