package io.scrimplb.app.platform.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A process on a busy machine, or with a slow disk, may need several seconds for an answer. */
@Tag(Part.TIMING)
class SlowProcessTest {
    private static final int DELAY_SECONDS = 7;

    private HttpServer process;
    private AdminClient client;

    @BeforeEach
    void start() throws IOException {
        process = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        process.setExecutor(CompletableFuture.delayedExecutor(DELAY_SECONDS, TimeUnit.SECONDS));
        process.createContext("/", SlowProcessTest::answer);
        process.start();
        client =
                AdminClient.named(new HostPort("127.0.0.1", process.getAddress().getPort()), Optional.empty());
    }

    private static void answer(HttpExchange exchange) throws IOException {
        byte[] body = "{\"name\": \"shop\"}".getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @AfterEach
    void stop() {
        process.stop(0);
    }

    @Test
    void aCommandWaitsForWhatItReads() {
        assertThat(new ProcessApi(client).application("shop").path("name").asText())
                .isEqualTo("shop");
    }

    @Test
    void aCommandWaitsUntilItsChangeIsAcknowledged() throws IOException {
        assertThat(client.post("/api/v1/drain").ok()).isTrue();
    }
}
