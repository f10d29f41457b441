package io.scrimplb.app.main.balancer;

import static org.awaitility.Awaitility.await;

import io.scrimplb.app.main.balancer.InProcessBalancer.Response;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health checks that are set through the API. The load balancer runs in this JVM. */
@Tag(Part.SLOW)
final class DocumentHealthCheckTest {
    private static final String CONFIG = " /api/v1/config/";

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
        lb.start("static-backends: [{name: any, domains: '*.w.test', address: '127.0.0.1:" + port + "'}]");
    }

    @AfterEach
    void stop() {
        lb.close();
        server.close();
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
}
