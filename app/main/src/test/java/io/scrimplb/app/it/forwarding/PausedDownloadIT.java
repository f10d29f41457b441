package io.scrimplb.app.it.forwarding;

import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Pauses curl in real time with the default timeouts, because some timers on the way cannot be configured. */
@Tag(Part.TIMING)
class PausedDownloadIT {
    private static final Duration PAUSE = Duration.ofSeconds(Long.getLong("scrimp.test.pause-seconds", 75));
    private static final int SIZE = 24 << 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final String secret = ClusterSecret.generate().reveal();
    private int port;
    private int clients;
    private Path root;
    private String php;

    @Test
    void filesAndScriptsSurviveALongPauseWhereverTheyAreServed() throws Exception {
        assumeModules("fleet");
        port = Ports.listen();
        root = Files.createDirectory(directory.resolve("www"));
        Files.writeString(root.resolve("index.html"), "home");
        Files.write(root.resolve("video.mp4"), new byte[SIZE]);
        Files.writeString(root.resolve("video.php"), "<?php readfile('video.mp4');");
        php = PhpFpm.start(rig, directory);
        startMachines();
        Map<String, Process> downloads = new LinkedHashMap<>();
        for (String name : List.of("local", "tunnel-on", "tunnel-off", "child")) {
            Waiting.routed(port, name + ".test", "home");
            downloads.put(name + " HTTP/1.1", download(name, "--http1.1", "/video.mp4"));
            downloads.put(name + " HTTP/2", download(name, "--http2-prior-knowledge", "/video.mp4"));
            downloads.put(name + " PHP", download(name, "--http1.1", "/video.php"));
        }

        CompletableFuture<Object> firstExit = CompletableFuture.anyOf(
                downloads.values().stream().map(Process::onExit).toArray(CompletableFuture[]::new));
        assertThat(firstExit).as("all keep waiting: %s", downloads).failsWithin(PAUSE);

        assertThat(downloads.entrySet())
                .allSatisfy(download -> assertThat(
                                download.getValue().getInputStream().transferTo(OutputStream.nullOutputStream()))
                        .isEqualTo(SIZE));
    }

    @Test
    void aClientMayPauseWithinTheFirstBlockOfAFile() throws Exception {
        port = Ports.listen();
        root = Files.createDirectory(directory.resolve("www"));
        Files.writeString(root.resolve("index.html"), "home");
        Files.write(root.resolve("video.mp4"), new byte[SIZE]);
        php = PhpFpm.start(rig, directory);
        new Site(rig, directory).balancer(config -> {
            ObjectNode settings = config.putObject("load-balancer-config");
            settings.putObject("timeouts").put("client-idle", "1s");
            addApplication(settings.putArray("static-backends"), "local");
        });
        Waiting.routed(port, "local.test", "home");

        Socket paused = request("/video.mp4");
        // Each of these connections ends when the idle timeout has passed once more.
        for (int i = 0; i < 3; i++) {
            request("/").getInputStream().readAllBytes();
        }

        assertThat(paused.getInputStream().readNBytes(SIZE).length).isEqualTo(SIZE);
    }

    private Socket request(String path) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        rig.closing(socket);
        socket.setSoTimeout(30_000);
        String head = "GET " + path + " HTTP/1.1\r\nHost: local.test\r\n\r\n";
        socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private void startMachines() throws Exception {
        Site site = new Site(rig, directory);
        site.balancer(config -> addApplication(
                config.put("cluster-secret", secret)
                        .putObject("load-balancer-config")
                        .putArray("static-backends"),
                "local"));
        for (String tunnel : List.of("on", "off")) {
            site.embeddedBackend(site.backendFile(config -> addApplication(
                    config.put("cluster-secret", secret)
                            .putObject("backend-config")
                            .put("tunnel", tunnel)
                            .putArray("applications"),
                    "tunnel-" + tunnel)));
        }
        new Site(rig, Files.createDirectory(directory.resolve("child"))).balancer(config -> {
            ObjectNode settings = config.put("cluster-name", "child").putObject("load-balancer-config");
            addApplication(settings.putArray("static-backends"), "child");
            settings.putObject("parents")
                    .put("provider", "file")
                    .put("cluster-secret", secret)
                    .put("tunnel", "on")
                    .put("bind-address", "127.0.0.1")
                    .put("port", 0)
                    .putObject("provider-config")
                    .put("path", site.seedFile().toString());
        });
    }

    private void addApplication(ArrayNode applications, String name) {
        applications
                .addObject()
                .put("name", name)
                .put("domains", name + ".test")
                .put("listen-port", port)
                .putObject("files")
                .put("dir", root.toString())
                .put("php", php);
    }

    /** Starts curl from an address of its own. It stops reading as soon as the pipe for its output is full. */
    private Process download(String name, String protocol, String path) throws IOException {
        String client = "127.0.1." + ++clients;
        Process curl = new ProcessBuilder(
                        "curl",
                        "-s",
                        protocol,
                        "--interface",
                        client,
                        "-H",
                        "Host: " + name + ".test",
                        "http://127.0.0.1:" + port + path)
                .start();
        rig.closing((AutoCloseable) curl::destroy);
        return curl;
    }
}
