package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which ways of opening a route cause an alert, and which only an event. The load balancers run in this JVM. */
@Tag(Part.SLOW)
class ProtectionLossTest {
    private static final String TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";
    private static final String LIST = "{\"allow\": [\"192.0.2.0/24\"]}";
    private static final String LOST = "protection-lost";

    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final List<JsonNode> alerts = new CopyOnWriteArrayList<>();
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private int site;

    @TempDir
    Path directory;

    private final class Balancer {
        final int port = RefusingAddress.portForLater();
        final int adminPort = RefusingAddress.portForLater();
        final Path file;
        final Path apps;
        final LoadBalancer process;

        /** @param more further keys of {@code load-balancer-config}, each after a comma */
        Balancer(String name, String more) throws Exception {
            this(name, more, name);
        }

        Balancer(String name, String more, String fileName) throws Exception {
            file = directory.resolve(fileName + ".yaml");
            apps = Files.createDirectories(directory.resolve(name + ".d"));
            Files.writeString(file, """
                    {bind-address: 127.0.0.1, port: 0, open-cluster: true, provider: file, provider-config: {path: %s},
                     admin-address: "127.0.0.1:%d", admin-token: %s, backend-config: {application-config-dir: %s},
                     load-balancer-config: {state-dir: %s %s}}""".formatted(
                            directory.resolve("seeds"), adminPort, TOKEN, apps, directory.resolve(name), more));
            process = LoadBalancer.start(
                    new ConfigLoader(ScrimpModules.schema(), TestTimeouts.ENVIRONMENT, List.of())
                            .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE)),
                    new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
            running.push(process);
            LoadBalancer started = process;
            await().until(() -> started.status().settled());
        }

        void define(String application, String keys) throws IOException {
            Path next = Files.writeString(
                    directory.resolve("next"), "{port: %d, paths: /%s %s}".formatted(site, application, keys));
            Files.move(next, apps.resolve(application + ".yaml"), StandardCopyOption.ATOMIC_MOVE);
        }

        void awaitAnswer(String application, int status) {
            await().untilAsserted(() -> assertThat(
                            send(port, "GET", "/" + application, "").statusCode())
                    .isEqualTo(status));
        }

        String call(String method, String path, String body) throws Exception {
            HttpResponse<String> response = send(adminPort, method, "/api/v1/" + path, body);
            assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
            return response.body();
        }

        /** Returns the exit code, and all that was printed. */
        String scrimp(String... line) {
            StringWriter text = new StringWriter();
            PrintWriter out = new PrintWriter(text, true);
            int code = new ScrimpProgram(new DefaultRoleRunner(out), Map.of(), List.of(), out, out, () -> false)
                    .run(Stream.concat(Stream.of(line), Stream.of("-c", file.toString()))
                            .toArray(String[]::new));
            return code + " " + text;
        }

        /** Waits until the application is open and has an event. */
        void awaitLoss(String application) {
            awaitAnswer(application, 200);
            await().until(() -> call("GET", "events", "").contains("*/" + application + " lost the allow list"));
            // This returns once the control thread has finished what it was doing.
            assertThat(scrimp("reload")).startsWith("0 ");
        }

        List<String> shown() throws Exception {
            return Json.parse(call("GET", "status", ""))
                    .path("problems")
                    .valueStream()
                    .filter(problem -> problem.path("code").asText().equals(LOST))
                    .map(problem -> problem.path("summary").asText())
                    .toList();
        }
    }

    private HttpResponse<String> send(int port, String method, String path, String body) throws Exception {
        return client.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .timeout(Patience.PATIENCE)
                        .header("Authorization", "Bearer " + TOKEN)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @BeforeEach
    void startSite() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            if (exchange.getRequestURI().getPath().equals("/webhook")) {
                alerts.add(Json.parse(exchange.getRequestBody().readAllBytes()));
            }
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        server.start();
        running.push(() -> server.stop(0));
        site = server.getAddress().getPort();
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    private String document(String application, String keys) {
        return "{\"address\": \"127.0.0.1:%d\", \"paths\": \"/%s\" %s}".formatted(site, application, keys);
    }

    @Test
    void aFileThatIsEditedByHandGivesAnAlertAndChangesNoExitCode() throws Exception {
        Balancer lb =
                new Balancer("lb", ", alerts: {after: 1s, webhooks: [{url: 'http://127.0.0.1:" + site + "/webhook'}]}");
        lb.define("wiki", ", allow: 192.0.2.0/24");
        lb.awaitAnswer("wiki", 403);
        char doctor = lb.scrimp("doctor").charAt(0);

        lb.call("PUT", "config/applications/wiki", "{\"queue-timeout\": \"1s\"}");
        lb.define("wiki", ", public: true");
        lb.awaitLoss("wiki");

        // The status of the cluster is cached for a moment.
        await().untilAsserted(() ->
                assertThat(lb.scrimp("status")).startsWith("0 ").contains("wiki lost protection", "wiki.yaml"));
        assertThat(lb.scrimp("doctor")).startsWith(doctor + " ").containsPattern("(?i)warning.*wiki lost protection");
        assertThat(send(lb.adminPort, "GET", "/readyz", "").statusCode()).isEqualTo(200);
        assertThat(lb.call("GET", "overview", "")).contains("wiki lost protection");
        await().until(() ->
                alerts.stream().anyMatch(alert -> alert.path("kind").asText().equals(LOST)));
    }

    @Test
    void whatTheConsoleOrACommandRemovesGivesOnlyAnEvent() throws Exception {
        Balancer lb = new Balancer("lb", "");
        lb.define("file", ", allow: 192.0.2.0/24");
        lb.define("override", "");
        lb.define("all", "");
        lb.call("PUT", "config/applications/override", LIST);
        for (String application : List.of("console", "command")) {
            lb.call(
                    "PUT",
                    "config/static-backends/" + application,
                    document(application, ", \"allow\": \"192.0.2.0/24\""));
        }
        List.of("file", "override", "console", "command").forEach(application -> lb.awaitAnswer(application, 403));

        assertThat(lb.scrimp("add", "file", "--unset", "allow")).startsWith("0 ");
        assertThat(lb.scrimp("add", "command", "--unset", "allow")).startsWith("0 ");
        lb.call("PUT", "config/static-backends/console?unprotect=true", document("console", ""));
        lb.call("DELETE", "config/applications/override?unprotect=true", "");
        List.of("file", "override", "console", "command").forEach(lb::awaitLoss);
        lb.call("PUT", "config/defaults/applications", "{\"filters\": [" + LIST + "]}");
        lb.awaitAnswer("all", 403);
        lb.call("DELETE", "config/defaults/applications?unprotect=true", "");
        lb.awaitLoss("all");

        assertThat(lb.shown()).isEmpty();
    }

    @Test
    void aRouteThatIsReopenedGivesOnlyAnEvent() throws Exception {
        Balancer lb = new Balancer("lb", ", static-backends: [{name: site, address: '127.0.0.1:" + site + "'}]");
        lb.define("admin", ", allow: 192.0.2.0/24");
        lb.awaitAnswer("admin", 403);
        Files.delete(lb.apps.resolve("admin.yaml"));
        lb.awaitAnswer("admin", 503);
        assertThat(lb.call("GET", "events", "")).doesNotContain(LOST);

        assertThat(lb.scrimp("reopen", "http://*:" + lb.port + "/admin", "--yes"))
                .startsWith("0 ");
        lb.awaitLoss("admin");

        assertThat(lb.shown()).isEmpty();
    }

    @Test
    void givingUpLostFiltersForAllApplicationsGivesOnlyAnEvent() throws Exception {
        Balancer lb = new Balancer("lb", ", filters: [" + LIST + "]");
        lb.define("wiki", "");
        lb.awaitAnswer("wiki", 403);
        lb.process.close();
        Balancer moved = new Balancer("lb", "", "other");
        moved.awaitAnswer("wiki", 503);

        assertThat(moved.scrimp("reopen", "defaults", "--yes")).startsWith("0 ");
        moved.awaitLoss("wiki");

        assertThat(moved.shown()).isEmpty();
    }

    @Test
    void aChangeInTheConsoleOfAnotherLoadBalancerGivesAnAlert() throws Exception {
        Balancer first = new Balancer("first", "");
        await().until(() -> Files.exists(directory.resolve("seeds")));
        Balancer second = new Balancer("second", "");
        first.call("PUT", "config/static-backends/wiki", document("wiki", ", \"allow\": \"192.0.2.0/24\""));
        // A load balancer records a route only once it lets clients in, which the first may not do yet.
        first.awaitAnswer("wiki", 403);
        second.awaitAnswer("wiki", 403);

        first.call("PUT", "config/static-backends/wiki?unprotect=true", document("wiki", ""));

        await().untilAsserted(() -> assertThat(second.shown()).containsExactly("wiki lost protection"));
        assertThat(first.shown()).isEmpty();
    }
}
