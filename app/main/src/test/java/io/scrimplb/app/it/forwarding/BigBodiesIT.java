package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.BigBodyEndpoint;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Bodies far bigger than the memory of the load balancer: they pass, and they wait where they must. */
@Tag(Part.FLOODS)
class BigBodiesIT {
    private static final long MEGABYTE = 1L << 20;

    /** More than the load balancer may hold, in either size. */
    private static final long BODY = TestSize.of(256, 1_024) * MEGABYTE;

    private static final long HTTP2_UPLOAD = TestSize.of(256, 512) * MEGABYTE;

    /** In the full size, the memory of the optimising compiler counts, too. */
    private static final String COMPILERS = "-XX:TieredStopAtLevel=" + TestSize.of(1, 4);

    /** Heap and direct memory are 80 MB, the JVM itself needs the rest. */
    private static final long MOST_KIB = 200 * 1024;

    private static final long GROWTH_KIB = 60 * 1024;
    /** Socket buffers on the way are the system's and the proxy's own are small. */
    private static final long HELD_ON_THE_WAY = 96 * MEGABYTE;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;
    private BigBodyEndpoint origin;
    private Site.Balancer balancer;
    private ResidentMemory memory;

    @BeforeEach
    void start() throws Exception {
        origin = rig.closing(new BigBodyEndpoint());
        port = Ports.listen();
        int originPort = origin.port();
        balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            ObjectNode big = config.putObject("load-balancer-config")
                                    .putArray("static-backends")
                                    .addObject();
                            big.put("name", "big").put("listen-port", port);
                            big.putArray("address").add("127.0.0.1:" + originPort);
                        },
                        Rig.smallJvmWith("-Xmx48m", "-XX:MaxDirectMemorySize=32m", Rig.WARM_UP, COMPILERS));
        // A first exchange, so that what is loaded once is not counted as growth.
        assertThat(download(MEGABYTE)).isEqualTo(origin.checksum(MEGABYTE));
        memory = rig.closing(new ResidentMemory(balancer.process().pid()));
    }

    @Test
    void aLargeBodyPassesBothWaysInFlatMemory() throws Exception {
        long before = memory.nowKiB();
        long expected = origin.checksum(BODY);
        long start = System.nanoTime();
        assertThat(download(BODY)).isEqualTo(expected);
        Duration down = Figures.since(start);

        start = System.nanoTime();
        try (Socket socket = connect()) {
            BigBodyEndpoint.head(socket, "PUT /upload HTTP/1.1\r\nHost: big.test\r\nContent-Length: " + BODY);
            long sent = origin.send(socket.getOutputStream(), BODY, new AtomicLong());
            assertThat(sent).isEqualTo(expected);
            Map<String, String> head = head(socket.getInputStream());
            byte[] body = socket.getInputStream().readNBytes(Integer.parseInt(head.get("content-length")));
            assertThat(new String(body)).isEqualTo(Long.toHexString(expected));
        }
        Duration up = Figures.since(start);

        Figures.tell("download of " + BODY / MEGABYTE + " MB", down);
        Figures.tell("upload of " + BODY / MEGABYTE + " MB", up);
        Figures.tell(
                "resident memory with -Xmx48m -XX:MaxDirectMemorySize=32m",
                before / 1024 + " MB before, at most " + memory.mostKiB() / 1024 + " MB meanwhile");
        assertThat(memory.mostKiB()).isLessThan(MOST_KIB);
        assertThat(memory.mostKiB() - before).as("growth, KiB").isLessThan(GROWTH_KIB);
    }

    /**
     * In clear text, since it is the flow control of HTTP/2 that has to hold the upload back. Not with curl: version 7.88 takes a
     * whole processor while it waits for the window, and on a busy machine the load balancer then waits for that processor.
     */
    @Test
    void aLargeUploadByHttp2PassesInFlatMemoryToAnApplicationOfHttp1() throws Exception {
        Path body = directory.resolve("body");
        long expected;
        try (OutputStream out = Files.newOutputStream(body)) {
            expected = origin.send(out, HTTP2_UPLOAD, new AtomicLong());
        }
        long before = memory.nowKiB();
        long start = System.nanoTime();

        Process client = nghttp(
                "--data=" + body,
                "--header=:method: PUT",
                "--header=:authority: big.test",
                "http://127.0.0.1:" + port + "/upload");

        assertThat(new String(client.getInputStream().readAllBytes())).isEqualTo(Long.toHexString(expected));
        Figures.tell("upload of " + HTTP2_UPLOAD / MEGABYTE + " MB by HTTP/2", Figures.since(start));
        Figures.tell(
                "resident memory with -Xmx48m -XX:MaxDirectMemorySize=32m, HTTP/2",
                before / 1024 + " MB before, at most " + memory.mostKiB() / 1024 + " MB");
        assertThat(memory.mostKiB()).isLessThan(MOST_KIB);
        assertThat(memory.mostKiB() - before).as("growth, KiB").isLessThan(GROWTH_KIB);
    }

    @Test
    void aReaderThatStopsReadingStopsTheOrigin() throws Exception {
        long before = origin.written();
        try (Socket socket = connect()) {
            BigBodyEndpoint.head(socket, "GET /" + BODY + " HTTP/1.1\r\nHost: big.test");
            head(socket.getInputStream());
            AtomicLong last = new AtomicLong(-1);
            Awaitility.await("the origin cannot write on")
                    .pollInterval(Duration.ofSeconds(1))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> last.getAndSet(origin.written()) == origin.written());
            long held = origin.written() - before;
            Figures.tell("held on the way to a reader that stopped", held / MEGABYTE + " MB");
            assertThat(held).isLessThan(HELD_ON_THE_WAY);
            assertThat(memory.mostKiB()).isLessThan(MOST_KIB);

            // It was waiting, not broken.
            BigBodyEndpoint.checksumOf(socket.getInputStream(), held + 8 * MEGABYTE);
            assertThat(origin.written() - before).isGreaterThan(held);
        }
        assertThat(download(MEGABYTE)).isEqualTo(origin.checksum(MEGABYTE));
    }

    private Process nghttp(String... arguments) {
        List<String> command = new ArrayList<>(List.of("nghttp"));
        command.addAll(List.of(arguments));
        try {
            Process client =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            rig.closing((AutoCloseable) client::destroyForcibly);
            return client;
        } catch (IOException e) {
            String reason = "nghttp is missing: apt-get install nghttp2-client";
            return Prerequisite.missing(reason);
        }
    }

    private long download(long length) throws Exception {
        try (Socket socket = connect()) {
            BigBodyEndpoint.head(socket, "GET /" + length + " HTTP/1.1\r\nHost: big.test");
            InputStream in = socket.getInputStream();
            assertThat(head(in)).containsEntry("content-length", Long.toString(length));
            return BigBodyEndpoint.checksumOf(in, length);
        }
    }

    private static Map<String, String> head(InputStream in) throws Exception {
        assertThat(HttpClientConnection.line(in)).startsWith("HTTP/1.1 200");
        return HttpClientConnection.headers(in);
    }

    private Socket connect() throws Exception {
        Socket socket = new Socket();
        // Before it connects, or the window is the system's choice.
        socket.setReceiveBufferSize(256 * 1024);
        socket.setSoTimeout(60_000);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 10_000);
        return socket;
    }
}
