package io.scrimplb.app.it.forwarding;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Compression, timeouts and error pages with the real jar, from a backend's directory of applications. */
class ApplicationSettingsIT {

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    /** Answers with text, but never at {@code /slow}. */
    private int application() throws IOException {
        CountDownLatch end = new CountDownLatch(1);
        rig.closing(end::countDown);
        return rig.closing(TestEndpoint.of((request, in, out) -> {
                    if (request.target().equals("/slow")) {
                        end.await();
                    }
                    out.write(("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 1000\r\n\r\n"
                                    + "a".repeat(1_000))
                            .getBytes(StandardCharsets.US_ASCII));
                }))
                .port();
    }

    /** The whole response to a client that accepts zstd and gzip. */
    private String get(String path) throws IOException {
        try (Socket client = new Socket("127.0.0.1", port)) {
            client.setSoTimeout(PATIENCE_MILLIS);
            client.getOutputStream()
                    .write(("GET " + path
                                    + " HTTP/1.1\r\nHost: a.test\r\nAccept-Encoding: gzip, zstd\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void settingsChangeWithoutARestartAndZstdIsLoadedOnlyWhenItIsWanted() throws Exception {
        Site site = new Site(rig, directory);
        Scrimp balancer = site.balancer(config -> config.putObject("load-balancer-config")
                        .putObject("timeouts")
                        .put("first-byte", "1h"))
                .process();
        Path applications = Files.createDirectory(directory.resolve("apps"));
        Path file = applications.resolve("a.scrimp.json");
        Path page = Files.writeString(applications.resolve("sorry.html"), "<p>" + "sorry\n".repeat(9_000));
        String plain = "{\"name\": \"a\", \"port\": %d, \"listen-port\": %d".formatted(application(), port);
        Site.replace(file, plain + "}");
        site.embeddedBackend(site.backendFile(
                config -> config.putObject("backend-config").put("application-config-dir", applications.toString())));
        Waiting.until("it is served", () -> get("/").endsWith("aaa"));
        assertThat(Files.readString(Path.of("/proc/" + balancer.pid() + "/maps")))
                .doesNotContain("zstd-jni");

        Site.replace(
                file,
                plain + ", \"compress\": true, \"timeouts\": {\"first-byte\": \"1s\"},"
                        + " \"error-pages\": {\"500-599\": \"sorry.html\"}}");
        Waiting.until("it is compressed", () -> get("/").contains("Content-Encoding: zstd"));
        assertThat(Files.readString(Path.of("/proc/" + balancer.pid() + "/maps")))
                .contains("zstd-jni");
        assertThat(get("/slow")).startsWith("HTTP/1.1 504").endsWith(Files.readString(page));

        Site.replace(page, "<p>new");
        Waiting.until("the page has changed", () -> get("/slow").endsWith("<p>new"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void withoutTheNativeLibraryGzipServes() throws Exception {
        String address = "127.0.0.1:" + application();
        Scrimp balancer = new Site(rig, directory)
                .balancer(
                        config -> config.putObject("load-balancer-config")
                                .put("compress", true)
                                .putArray("static-backends")
                                .addObject()
                                .put("name", "a")
                                .put("listen-port", port)
                                .put("address", address),
                        Rig.smallJvmWith("-DZstdTempFolder=" + directory.resolve("missing")))
                .process();

        balancer.awaitLog("gzip only");
        Waiting.until("it is compressed", () -> get("/").contains("Content-Encoding: gzip"));
    }
}
