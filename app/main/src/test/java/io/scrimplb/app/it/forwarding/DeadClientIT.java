package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two hosts pause their downloads, and one of them then vanishes without closing its connections. */
@Tag(Part.NETWORK)
class DeadClientIT {
    private static final int SIZE = 24 << 20;

    private static final String CONFIG = """
            load-balancer-config:
              timeouts: {client-idle: 1s}
              static-backends:
                - {name: videos, domains: videos.test, listen-port: 8080, files: '%s'}
            """;

    private static final String NGHTTP = "nghttp --window-bits=14 -H :authority:videos.test";

    /** curl fills the TCP window. With nghttp's small HTTP/2 window, the TCP connection is idle instead. */
    private static final List<String> CLIENTS = List.of(
            "curl -s --noproxy * --http1.1 -H Host:videos.test",
            "curl -s --noproxy * --http2-prior-knowledge -H Host:videos.test",
            NGHTTP,
            NGHTTP);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void aDeadClientReleasesItsSocketsAndFilesWhileALiveClientKeepsThem() throws Exception {
        Rig.find("nghttp", "nghttp2-client");
        Rig.find("nft", "nftables");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb", 1);
        fabric.host("live", 2);
        fabric.host("dead", 3);
        Path root = Files.createDirectory(directory.resolve("www"));
        Path config = Files.writeString(directory.resolve("lb.yaml"), CONFIG.formatted(root));
        rig.scrimp("lb", "-c", config.toString()).under(fabric.on("lb")).start().awaitLog("load balancer ready");
        Waiting.until("the port is open", () -> !sockets("sport", "8080").isBlank());
        List<Process> live = pauseDownloads("live", Files.write(root.resolve("live.mp4"), new byte[SIZE]));
        Path abandoned = Files.write(root.resolve("dead.mp4"), new byte[SIZE]);
        List<Process> dead = pauseDownloads("dead", abandoned);
        Waiting.until(
                "a long pause has begun",
                () -> sockets("dst", fabric.address(3))
                                .lines()
                                .filter(line -> line.contains("keepalive"))
                                .count()
                        >= 2);
        assertThat(descriptors(abandoned)).isEqualTo(CLIENTS.size());

        // TCP keepalive closes an idle connection, but not one with unacknowledged data. To test both cases, the last
        // client asks for more data, which never reaches it.
        fabric.dropFrom("dead", 1);
        InputStream resumed = dead.get(dead.size() - 1).getInputStream();
        resumed.readNBytes(resumed.available());
        Waiting.until(
                "data is being retransmitted",
                () -> sockets("dst", fabric.address(3)).contains("timer:(on,"));
        fabric.isolate("dead");

        Duration noticed = Waiting.until(
                "a file is closed", Duration.ofSeconds(90), () -> descriptors(abandoned) < CLIENTS.size());
        assertThat(noticed).as("a short outage is tolerated").isGreaterThan(Duration.ofSeconds(20));
        Waiting.until("all files are closed", () -> descriptors(abandoned) == 0);
        Waiting.until(
                "the kernel has freed the sockets",
                Duration.ofSeconds(5),
                () -> sockets("dst", fabric.address(3)).isBlank());
        for (Process download : live) {
            assertThat(download.getInputStream().transferTo(OutputStream.nullOutputStream()))
                    .isEqualTo(SIZE);
        }
    }

    /** Starts the clients, which stop reading as soon as the pipes for their output are full. */
    private List<Process> pauseDownloads(String host, Path file) throws IOException {
        List<Process> downloads = new ArrayList<>();
        for (String client : CLIENTS) {
            List<String> command = new ArrayList<>(fabric.on(host));
            command.addAll(List.of(client.split(" ")));
            command.add("http://" + fabric.address(1) + ":8080/" + file.getFileName());
            Process download = new ProcessBuilder(command).start();
            rig.closing((AutoCloseable) download::destroy);
            Waiting.until(
                    client + " receives data", () -> download.getInputStream().available() > 0);
            downloads.add(download);
        }
        return downloads;
    }

    private String sockets(String filter, String value) throws Exception {
        return fabric.output("lb", "ss", "-Htano", filter, value);
    }

    private long descriptors(Path file) throws Exception {
        return fabric.output("lb", "sh", "-c", "ls -l /proc/[0-9]*/fd || true")
                .lines()
                .filter(line -> line.endsWith(file.toString()))
                .count();
    }
}
