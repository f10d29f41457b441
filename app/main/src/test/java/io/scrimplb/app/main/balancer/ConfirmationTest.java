package io.scrimplb.app.main.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.main.balancer.InProcessBalancer.Response;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the API says that a change takes away, and when it asks. The load balancer runs in this JVM. */
final class ConfirmationTest {
    private static final String CONFIG = " /api/v1/config/";
    private static final String PASSWORD =
            "{'auth': {'users': {'anna': '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}}}";

    @TempDir
    Path directory;

    private LocalHttp server;
    private InProcessBalancer lb;
    private int port;

    @BeforeEach
    void start() throws Exception {
        server = new LocalHttp(exchange ->
                LocalHttp.text(exchange, exchange.getRequestURI().getPath().equals("/wrong") ? 500 : 200, "blog"));
        port = URI.create(server.url()).getPort();
        lb = new InProcessBalancer(directory);
        lb.start("static-backends: [{name: any, domains: '*.w.test', addresses: '127.0.0.1:" + port + "'}]");
        lb.admin("POST /api/v1/local-applications", "{'application': 'blog=" + port + ",blog.test'}")
                .json();
    }

    @AfterEach
    void stop() {
        lb.close();
        server.close();
    }

    private static String redirect(String keys) {
        return "{" + keys + ", 'filters': [{'respond': {'status': 308, 'location': 'https://example.com{path}'}}]}";
    }

    /** The lines of a dry run, without the port, and an exclamation mark if it needs a confirmation. */
    private List<String> takesAway(String line, String body) throws IOException {
        JsonNode answer = lb.admin(line + "?dry-run=true", body).json();
        assertThat(answer.path("effects")).containsAll(answer.path("takes-away"));
        return Stream.concat(
                        answer.path("takes-away")
                                .valueStream()
                                .map(one -> one.asText().replace(":" + lb.http, "")),
                        answer.has("needs-confirmation") ? Stream.of("!") : Stream.empty())
                .toList();
    }

    private void awaitStatus(String host, int status) {
        await().until(() -> lb.plain(host, "GET /").status() == status);
    }

    @Test
    void aDocumentTakesADomainOnlyWithAConfirmationAlsoWhenItIsBroughtBack() throws Exception {
        String put = "PUT" + CONFIG + "static-backends/new";
        assertThat(takesAway(put, redirect("'domains': 'free.test'"))).isEmpty();
        assertThat(takesAway(put, redirect("'domains': 'blog.test', 'paths': '/a'")))
                .containsExactly("blog loses http://blog.test/a to new");
        assertThat(takesAway(put, redirect("'domains': 'x.w.test'")))
                .containsExactly("any loses http://x.w.test/ to new", "!");
        assertThat(takesAway("PUT" + CONFIG + "static-backends/blog", redirect("'domains': 'free.test'")))
                .anyMatch(line -> line.startsWith("blog already exists;"))
                .contains("!");
        assertThat(takesAway("PUT" + CONFIG + "static-backends/any", redirect("'domains': 'free.test'")))
                .contains("any is no longer served at http://*.w.test/", "!");
        assertThat(lb.admin(put, "{'domains': 'blog.test'}").status()).isEqualTo(422);

        Response refused = lb.admin(put, redirect("'domains': 'blog.test'"));
        assertThat(refused.status()).isEqualTo(409);
        assertThat(refused.body())
                .startsWith("blog loses http://blog.test:")
                .contains("confirm=true")
                .hasLineCount(1);
        assertThat(lb.plain("blog.test", "GET /").body()).isEqualTo("blog");

        assertThat(lb.admin(put + "?confirm=true", redirect("'domains': 'blog.test'"))
                        .json()
                        .path("takes-away"))
                .hasSize(1);
        awaitStatus("blog.test", 308);
        assertThat(takesAway("DELETE" + CONFIG + "static-backends/new", ""))
                .containsExactly("new loses http://blog.test/ to blog");
        lb.admin("DELETE" + CONFIG + "static-backends/new", "").json();
        awaitStatus("blog.test", 200);
        assertThat(lb.admin("POST" + CONFIG + "static-backends/new/revert", "").status())
                .isEqualTo(409);
    }

    @Test
    void protectionThatGoesIsNamed() throws Exception {
        String patch = "PATCH" + CONFIG + "applications/blog";
        String allow = "{'allow': ['127.0.0.0/8', '10.0.0.0/8']}";
        assertThat(lb.admin(patch, "{'filters': [" + allow + ", " + PASSWORD + "]}")
                        .json()
                        .path("takes-away"))
                .isEmpty();

        assertThat(takesAway("POST" + CONFIG + "applications/blog/revert", ""))
                .containsExactly("the allow list of blog is removed", "the password of blog is removed");
        assertThat(takesAway(patch, "{'filters': [{'allow': '127.0.0.0/8'}, " + PASSWORD.replace("anna", "bob") + "]}"))
                .isEmpty();
        assertThat(takesAway(
                        patch,
                        "{'filters': [{'allow': '0.0.0.0/0'}, "
                                + PASSWORD.replace("{'auth'", "{'when': {'paths': '/a'}, 'auth'") + "]}"))
                .hasSize(2)
                .allMatch(line -> line.contains("might let in requests"));
        assertThat(takesAway("PUT" + CONFIG + "static-backends/new", redirect("'domains': 'blog.test', 'paths': '/a'")))
                .containsExactly("blog loses http://blog.test/a to new, which lacks its allow list and password", "!");
    }

    @Test
    void portsThatChangeHandsOrTheirProtocolAreNamed() throws Exception {
        int other = RefusingAddress.portForLater();
        String at = "{'listen-port': " + other + ", 'addresses': '127.0.0.1:" + port + "', ";
        Path file = directory.resolve("lb.yaml");
        Files.writeString(
                file,
                Files.readString(file)
                        .replace("static-backends:", "allowed-listen-ports: [" + other + "], static-backends:"));
        lb.admin("POST /api/v1/reload", "");
        lb.admin("POST /api/v1/local-applications", "{'application': 'side=" + port + ",side.test@" + other + "'}")
                .json();

        assertThat(takesAway("PUT" + CONFIG + "static-backends/db", at + "'protocol': 'tcp'}"))
                .containsExactly("side loses http://side.test:" + other + "/ to db", "!");
        assertThat(takesAway("PUT" + CONFIG + "defaults/acme", "{'email': 'me@example.com', 'agree-to-terms': true}"))
                .containsExactly("side is no longer served at http://side.test:" + other + "/");
    }

    @Test
    void anAnnouncementAsksOnceAndItsRenewalsDoNot() throws Exception {
        String put = "PUT /api/v1/announcements/shop";
        String shop = "{'application-port': " + port + ", 'domains': ['shop.w.test']}";
        assertThat(lb.admin(put, shop).status()).isEqualTo(409);
        assertThat(lb.admin(put + "?confirm=true&lease=1h", shop).json().path("takes-away"))
                .hasSize(1);
        assertThat(lb.admin(put, shop).json().has("takes-away")).isFalse();
    }

    @Test
    void theHealthCheckOfADocumentWinsOverThatOfTheApplication() throws Exception {
        Path file = directory.resolve("lb.yaml");
        Files.writeString(
                file,
                Files.readString(file) + "backend-config: {applications: [{name: sick, port: " + port
                        + ", domains: sick.test, health: {path: /wrong, interval: 1s, down: 1, up: 1}}]}");
        lb.admin("POST /api/v1/reload", "");
        await().until(() -> state("sick").equals("unhealthy"));

        lb.admin("PATCH" + CONFIG + "applications/sick", "{'health': {'path': '/', 'interval': '1s', 'up': 1}}")
                .json();
        await().until(() -> state("sick").equals("fit"));
    }

    private String state(String application) throws IOException {
        Response answer = lb.admin("GET /api/v1/applications/" + application, "");
        return answer.status() == 200 ? String.join(",", answer.json().findValuesAsText("state")) : "";
    }

    @Test
    void protectionIsNamedAlsoBeforeItsApplicationComesAndWhereItStopsApplying() throws Exception {
        lb.admin("PUT" + CONFIG + "applications/later", "{'filters': [" + PASSWORD + "]}")
                .json();
        assertThat(takesAway("POST" + CONFIG + "applications/later/revert", ""))
                .containsExactly("the password of later is removed");
        lb.admin("DELETE" + CONFIG + "applications/later?dry-run=1", "").json();
        assertThat(lb.admin("GET" + CONFIG + "applications/later", "").body()).contains("anna");

        String put = "PUT" + CONFIG + "static-backends/www";
        String respond = "{'respond': {'status': 200}}";
        lb.admin(put, "{'domains': 'www.test', 'filters': [" + PASSWORD + ", " + respond + "]}")
                .json();
        awaitStatus("www.test", 401);
        assertThat(takesAway(put, "{'domains': 'www.test', 'filters': [" + respond + ", " + PASSWORD + "]}"))
                .containsExactly("the password of www is removed");

        lb.admin(
                        "PUT" + CONFIG + "defaults/applications",
                        "{'filters': [" + PASSWORD.replace("{'auth'", "{'when': {'domains': 'blog.test'}, 'auth'")
                                + "]}")
                .json();
        awaitStatus("blog.test", 401);
        assertThat(takesAway(
                        "POST /api/v1/local-applications", "{'application': 'blog=" + port + ",blog.test,open.test'}"))
                .containsExactly("the password of blog does not apply at open.test");
    }
}
