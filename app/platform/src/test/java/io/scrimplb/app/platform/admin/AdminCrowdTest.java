package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Other clients must not block health checks: an orchestrator restarts a load balancer whose check fails. */
@Tag(Part.FLOODS)
class AdminCrowdTest {
    private static final int CROWD = 200;
    private static final int QUESTIONS = 20;
    /** Less than the 10 s after which the server ends the crowd's connections. */
    private static final Duration LIMIT = Duration.ofSeconds(8);
    /** More than the socket buffers hold for a client that does not read. */
    private static final byte[] METRICS = "scrimp_routes 3.0\n".repeat(250_000).getBytes(StandardCharsets.UTF_8);

    private static final String REQUEST =
            "GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer s3cret\r\n\r\n";

    private AdminServer server;

    @BeforeEach
    void start() throws StartException {
        server = TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                "s3cret",
                List::of,
                new AdminSources(
                        List::of,
                        out -> out.write(METRICS),
                        out -> {
                            throw new IllegalStateException("nobody asks for it");
                        },
                        List.of(),
                        (change, author) -> {}),
                AdminConnection.Timeouts.DEFAULT);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @ParameterizedTest
    @EnumSource
    void healthAndMetricsAreAnsweredWhileTheCrowdIsThere(Crowd.Habit habit) throws Exception {
        try (Crowd crowd = new Crowd(server.address(), CROWD, habit, REQUEST)) {
            for (int i = 0; i < QUESTIONS; i++) {
                assertThat(get("/healthz")).as("health check %s", i).endsWith("\r\n\r\nok\n");
                assertThat(get("/metrics"))
                        .as("metrics %s", i)
                        .startsWith("HTTP/1.1 200")
                        .hasSizeGreaterThan(METRICS.length);
            }
        }
    }

    private String get(String path) throws IOException {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout((int) LIMIT.toMillis());
            socket.connect(server.address(), (int) LIMIT.toMillis());
            socket.getOutputStream()
                    .write(REQUEST.replace("/metrics", path)
                            .replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            InputStream in = socket.getInputStream();
            return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
        }
    }
}
