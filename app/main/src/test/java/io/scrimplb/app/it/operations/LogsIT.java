package io.scrimplb.app.it.operations;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code scrimp logs} on a load balancer that is being scanned. */
@Tag(Part.SCENARIOS)
class LogsIT {
    private static final String VISITOR = "127.0.0.2";
    private static final String SCANNER = "127.0.0.3";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    void aScannerHidesNeitherAFailureNorAMistypedDomain() throws Exception {
        Site site = new Site(rig, directory);
        String admin = "--admin-address=127.0.0.1:" + site.balancer().admin().port();
        TestEndpoint failing = rig.closing(TestEndpoint.of((request, in, out) ->
                out.write("HTTP/1.1 500 Broken\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII))));
        site.embeddedBackend("blog", failing.port(), "blog.test", port);
        Waiting.until(
                "it is served",
                () -> send(VISITOR, "GET / HTTP/1.1", "blog.test").startsWith("HTTP/1.1 500"));
        send(VISITOR, "GET / HTTP/1.1", "blgo.test");
        for (int i = 0; i < 100; i++) {
            send(SCANNER, "GET /.env HTTP/1.1", "192.0.2." + i);
            send(SCANNER, "GET / HTTP/9.0", "scanner.test");
            send(SCANNER, "not a request", "scanner.test");
        }

        assertThat(rig.scrimp("logs", admin, "--errors").run().stdout())
                .anyMatch(line -> line.contains(" 500 "))
                .noneMatch(line ->
                        line.contains("unknown-host") || line.contains("bad-request") || line.contains(" 505 "));
        assertThat(rig.scrimp("logs", admin, "--unrouted").run().stdout())
                .anyMatch(line -> line.contains("blgo.test"))
                .anyMatch(line -> line.contains("bad-request"))
                .noneMatch(line -> line.contains(" 500 "));
        assertThat(rig.scrimp("logs", admin, "--unrouted", "blog").run().stderr())
                .anyMatch(line -> line.contains("--unrouted cannot be used with"));
    }

    @Test
    void afterARestartTheSummaryShowsWhoCausedTheFailuresAndTheBackupHasNoRequests() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer first = site.balancer(config -> config.withObject("/load-balancer-config")
                .put("state-dir", directory.resolve("state").toString()));
        TestEndpoint failing = rig.closing(TestEndpoint.of((request, in, out) ->
                out.write("HTTP/1.1 500 Broken\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII))));
        site.embeddedBackend("blog", failing.port(), "blog.test", port);
        Waiting.until(
                "it is served",
                () -> send(VISITOR, "GET / HTTP/1.1", "blog.test").startsWith("HTTP/1.1 500"));
        for (int i = 0; i < 20; i++) {
            send(SCANNER, "GET /search?q=secret HTTP/1.1\r\nUser-Agent: Crawler/1.0", "blog.test");
        }
        Waiting.until(
                "its start is an event",
                () -> first.admin().get("/api/v1/events").body().contains("started"));
        first.process().term();
        first.process().awaitExit();

        first.admin().awaitStarted(site.again(first).process());
        String admin = "--admin-address=127.0.0.1:" + first.admin().port();

        assertThat(rig.scrimp("logs", admin, "blog", "--summary", "--since=1h")
                        .run()
                        .stdout())
                .anyMatch(line -> line.matches("20 +20 .* /search"))
                .anyMatch(line -> line.matches("20 +20 .* Crawler/1.0"))
                .anyMatch(line -> line.matches("20 +20 .* " + SCANNER))
                .noneMatch(line -> line.contains("secret"));
        assertThat(rig.scrimp("logs", admin, "--since=1h", "--client=" + VISITOR)
                        .run()
                        .stdout())
                .anyMatch(line -> line.contains(" 500 "))
                .anyMatch(line -> line.contains("started with version"))
                .noneMatch(line -> line.contains("/search"));
        assertThat(rig.scrimp("events", admin, "blog").run().stdout())
                .anyMatch(line -> line.contains("started with version"));
        Path backup = directory.resolve("backup.zip");
        assertThat(rig.scrimp("backup", "-c", first.file().toString(), backup.toString())
                        .run()
                        .awaitExit())
                .isZero();
        assertThat(Backup.read(backup).places())
                .flatMap(Backup.Place::items)
                .isNotEmpty()
                .noneMatch(item -> item.name().contains("requests"));
    }

    private String send(String from, String requestLine, String host) throws IOException {
        try (Socket client = new Socket("127.0.0.1", port, InetAddress.getByName(from), 0)) {
            client.setSoTimeout(PATIENCE_MILLIS);
            String request = requestLine + "\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            client.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }
}
