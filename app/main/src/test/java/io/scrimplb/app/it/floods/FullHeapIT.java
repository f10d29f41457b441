package io.scrimplb.app.it.floods;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The smallest heap: a load balancer closes idle connections and serves on. A process whose heap is full nevertheless ends. */
@Tag(Part.FLOODS)
class FullHeapIT {
    /** More than fit into the heap of the load balancer. */
    private static final int MANY = 12_000;

    private static final String SMALL_HEAP = "-Xmx24m";
    private static final String FULL = "the memory for connections is exhausted";
    private static final String ENDING = "exiting with code 1 so that the process can be restarted";

    /** On a busy machine, a load balancer whose heap is nearly full may take seconds for an answer. */
    private static final Duration ANSWER = Duration.ofSeconds(15);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Socket> flood = new ArrayList<>();
    private int web;

    private Site site;
    private Site.Balancer balancer;

    private void start(String... jvm) throws IOException {
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, "served")));

        rig.closing((AutoCloseable) () -> closeAll(flood));
        web = Ports.listen();

        site = new Site(rig, directory);
        balancer = site.balancer(
                config -> {
                    ObjectNode settings = config.putObject("load-balancer-config");
                    settings.putObject("limits").put("connections-per-client", MANY);
                    // On a busy machine, the usual timeout would close idle connections as fast as they come.
                    settings.putObject("timeouts").put("client-idle", "1h");
                    ArrayNode backends = settings.putArray("static-backends");
                    backends.addObject()
                            .put("name", "web")
                            .put("listen-port", web)
                            .putArray("address")
                            .add("127.0.0.1:" + origin.port());
                },
                jvm);
        assertThat(served()).isTrue();
    }

    private static void closeAll(List<Socket> sockets) throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    private boolean served() throws IOException {
        return HttpClientConnection.get(web, "web.test", "/").body().equals("served");
    }

    private boolean said(String words) {
        return balancer.process().stderr().stream().anyMatch(line -> line.contains(words));
    }

    private Socket connect(int port) throws IOException {
        Socket socket = new Socket();
        flood.add(socket);
        socket.setSoTimeout((int) ANSWER.toMillis());
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 2_000);
        return socket;
    }

    @Test
    void aLoadBalancerAndABackendIn192MegabytesServeWhileIdleConnectionsAreClosed() throws Exception {
        start(Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(104 << 20)));
        int port = Ports.listen();
        Scrimp backend = rig.scrimp(
                        "backend",
                        "-c",
                        site.backendFile().toString(),
                        "--app",
                        "blog=" + rig.closing(TestEndpoint.named("blog")).port() + ",blog.test@" + port)
                .jvm(Rig.operatorsJvm(Role.BACKEND, OptionalLong.empty()))
                .start();
        Waiting.routed(port, "blog.test", "blog");
        serveSteadily(port, backend);
        fillHeap(port);
        balancer.process().awaitLog(FULL);

        long megabytes = (residentKilobytes(balancer.process()) + residentKilobytes(backend)) / 1024;
        Figures.tell("memory of a load balancer with a full heap and a backend", megabytes + " MB");
        assertThat(megabytes).isLessThan(192);

        assertThat(served()).isTrue();
        assertThat(HttpClientConnection.get(port, "blog.test", "/").body()).isEqualTo("blog");
        assertThat(said("OutOfMemoryError")).isFalse();
        assertThat(backend.stderr()).noneMatch(line -> line.contains("OutOfMemoryError"));
        Figures.tell("idle connections in 24 MB of heap", flood.size() + "");
    }

    /** Leaves connections idle after one request, and asks the backend's application now and then. */
    private void fillHeap(int port) throws IOException {
        byte[] request = "GET / HTTP/1.1\r\nHost: web.test\r\n\r\n".getBytes();

        for (int i = 0; i < MANY && !said(FULL); i++) {

            Socket idle = connect(web);
            idle.getOutputStream().write(request);
            assertThat(idle.getInputStream().read())
                    .as("connection %d is served", i)
                    .isEqualTo('H');
            if (i % 20 == 0) {
                assertThat(HttpClientConnection.get(port, "blog.test", "/").body())
                        .isEqualTo("blog");
            }
        }
    }

    /** 2,000 requests a second. For a whole minute: {@code -Dscrimp.test.steady-seconds=60}. */
    private void serveSteadily(int port, Scrimp backend) throws Exception {
        long seconds = Long.getLong("scrimp.test.steady-seconds", 2);
        Load load = rig.closing(new Load(port, "blog.test", 2_000));
        Waiting.until(
                "all requests are answered", PATIENCE.plusSeconds(seconds), () -> load.answered() >= 2_000 * seconds);
        long rate = load.rate();
        load.close();

        long megabytes = (residentKilobytes(balancer.process()) + residentKilobytes(backend)) / 1024;
        Figures.tell(
                "a load balancer and a backend after " + seconds + " s", rate + " requests/s, " + megabytes + " MB");
        assertThat(load.failures()).isEmpty();
        assertThat(megabytes).isLessThan(192);
        assertThat(said(FULL)).isFalse();
    }

    /** What processes share is divided among them. */
    private static long residentKilobytes(Scrimp process) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid() + "/smaps_rollup")).stream()
                .filter(line -> line.startsWith("Pss:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    @Test
    @JarOnly
    void aProcessThatCannotServeAnyMoreEndsWithOneLine() throws Exception {
        long start = System.nanoTime();
        Scrimp process = rig.main(Glutton.class, "-Xmx16m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

        assertThat(process.awaitExit(Duration.ofSeconds(60))).isEqualTo(1);

        Figures.tell("from a full heap to the end", Figures.since(start));
        assertThat(process.stderr()).filteredOn(line -> line.contains(ENDING)).hasSize(1);
    }

    @Test
    void aProcessThatWasStoppedForAWhileGoesOn() throws Exception {
        start(Rig.smallJvmWith(SMALL_HEAP, Rig.WARM_UP));
        balancer.process().signal("STOP");
        assertLivesFor(Duration.ofSeconds(6));
        balancer.process().signal("CONT");

        Waiting.until("it serves", this::served);
        assertLivesFor(Duration.ofSeconds(3));
        assertThat(served()).isTrue();
        assertThat(said(FULL)).isFalse();
    }

    private void assertLivesFor(Duration time) throws Exception {
        ProcessHandle process = ProcessHandle.of(balancer.process().pid()).orElseThrow();
        try {
            process.onExit().get(time.toMillis(), TimeUnit.MILLISECONDS);
            throw new AssertionError("it has ended");
        } catch (TimeoutException lives) {
            assertThat(process.isAlive()).isTrue();
        }
    }
}
