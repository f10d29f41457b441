package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.openqa.selenium.Keys;

/** A load balancer with backends and applications, all in this process. The admin address asks for a token. */
final class ConsoleCluster implements AutoCloseable {
    static final String TOKEN = "correct-horse-battery-staple";

    private final Path directory;
    private final Deque<AutoCloseable> parts = new ArrayDeque<>();
    private final HttpClient client = HttpClient.newHttpClient();
    private final int port = RefusingAddress.portForLater();
    private final URI admin;

    ConsoleCluster(Path directory) throws Exception {
        this(directory, config -> {});
    }

    /** @param change adds to the configuration of the load balancer */
    ConsoleCluster(Path directory, Consumer<ObjectNode> change) throws Exception {
        this.directory = directory;
        ObjectNode config = member().put("admin-token", TOKEN);
        config.put("admin-address", "127.0.0.1:0");
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        change.accept(config);
        LoadBalancer balancer = LoadBalancer.start(
                load(config, "lb", Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, ListenerTlsPolicy.HTTPS_PORT));
        parts.push(balancer);
        admin = URI.create(
                "http://127.0.0.1:" + balancer.adminAddress().orElseThrow().getPort() + "/");
    }

    String url() {
        return admin.toString();
    }

    void logIn(Browser browser) {
        browser.open(url());
        browser.click("summary");
        browser.type("[name=token]", TOKEN);
        browser.keys(Keys.ENTER);
        browser.awaitText("footer", "Logged in");
    }

    /** Returns the port on which applications are served. */
    int port() {
        return port;
    }

    /** Starts a backend with one application, which sets its own weight. */
    void join(String application, String version) throws Exception {
        ObjectNode config = member().put("admin-address", "off");
        config.putObject("backend-config")
                .putArray("applications")
                .addObject()
                .put("name", application)
                .put("listen-port", port)
                .put("version", version)
                .put("weight", 50)
                .put("application-port", application());
        config.withArray("/backend-config/applications/0/domains").add(application + ".test");
        parts.push(Backend.start(load(config, application, Role.BACKEND)));
    }

    /** Adds an application with two endpoints and returns their addresses. */
    List<String> add(String application) throws Exception {
        List<String> addresses = List.of("127.0.0.1:" + application(), "127.0.0.1:" + application());
        ObjectNode content = new ObjectMapper().createObjectNode().put("listen-port", port);
        content.putArray("domains").add(application + ".test");
        addresses.forEach(content.putArray("address")::add);
        assertThat(send("PUT", "config/static-backends/" + application, content.toString()))
                .contains("\"message\":\"saved\"");
        return addresses;
    }

    /** Announces an application with one endpoint, as a server without a backend does. */
    void announce(String application) throws Exception {
        String body = "{\"application-port\": " + application() + ", \"domains\": [\"announced.test\"]}";
        assertThat(send("PUT", "announcements/" + application + "?lease=10m", body))
                .contains("\"name\"");
    }

    /** Asks the API, as another operator would. */
    String send(String method, String path, String body) throws IOException, InterruptedException {
        return client.send(
                        HttpRequest.newBuilder(admin.resolve("/api/v1/" + path))
                                .timeout(PATIENCE)
                                .header("Authorization", "Bearer " + TOKEN)
                                .method(method, HttpRequest.BodyPublishers.ofString(body))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Sends a request to an application, as a client does, and returns the status. */
    int request(String application, String path) throws IOException {
        return Integer.parseInt(response(application, path, "").substring(9, 12));
    }

    /** The whole response. @param headers further lines of the request, each with its end */
    String response(String application, String path, String headers) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + application + ".test\r\n" + headers
                                    + "Connection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            client.setSoTimeout(PATIENCE_MILLIS);
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    /** Starts an application. Paths that begin with {@code /broken} get an error. Returns its port. */
    int application() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            byte[] body = "hello".getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(
                    exchange.getRequestURI().getPath().startsWith("/broken") ? 500 : 200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        parts.push(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    private ObjectNode member() {
        ObjectNode config = new ObjectMapper().createObjectNode();
        config.put("bind-address", "127.0.0.1")
                .put("port", 0)
                .put("open-cluster", true)
                .put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        return config;
    }

    private LoadedConfig load(ObjectNode config, String name, Role role) throws Exception {
        Path file = directory.resolve(name + ".json");
        new ObjectMapper().writeValue(file.toFile(), config);
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    @Override
    public void close() throws Exception {
        while (!parts.isEmpty()) {
            parts.pop().close();
        }
    }
}
