package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.Role;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A heap that is full: a load balancer gives things up and serves on, or it ends; it never lives on without serving. */
@Timeout(Rig.TEST_SECONDS)
class FullHeapIT {
    /** More than fit into the heap of the load balancer. */
    private static final int MANY = 12_000;

    /** So many idle connections leave room in the heap. */
    private static final int UNPACED = 3_500;

    /** The least time from one further connection to the next. The watchdog looks once a second; a flood that outruns it has its own test. */
    private static final Duration PERIOD = Duration.ofMillis(3);

    private static final String SMALL_HEAP = "-Xmx24m";
    private static final String FULL = "the heap is full: ";
    private static final String ENDING = "ending with exit code 1 to be started again";
    /** The watchdog counts checks. Five a second end in 9 s what would take 45 s. */
    private static final String FAST_CHECKS = "-Dscrimp.watchdog.period-millis=200";

    /** On a busy machine, a load balancer whose heap is nearly full may take seconds for an answer. */
    private static final Duration ANSWER = Duration.ofSeconds(15);

    private static final Duration SOON = Duration.ofSeconds(60);
    /** Twice what the watchdog allows, for a slow machine. */
    private static final Duration BOUND = Duration.ofSeconds(120);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Socket> flood = new ArrayList<>();
    private int web;
    private int raw;
    private Site site;
    private Site.Balancer balancer;

    private void start(String... jvm) throws IOException {
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, "served")));
        // Takes connections and says nothing.
        ServerSocket silent = rig.closing(new ServerSocket(0, 1024, InetAddress.getLoopbackAddress()));
        List<Socket> taken = new CopyOnWriteArrayList<>();
        Thread taking = new Thread(() -> take(silent, taken), "silent-origin");
        taking.setDaemon(true);
        taking.start();
        rig.closing((AutoCloseable) () -> closeAll(taken));
        rig.closing((AutoCloseable) () -> closeAll(flood));
        web = Ports.listen();
        raw = Ports.listen();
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
                            .putArray("addresses")
                            .add("127.0.0.1:" + origin.port());
                    backends.addObject()
                            .put("name", "raw")
                            .put("protocol", "tcp")
                            .put("listen-port", raw)
                            .putArray("addresses")
                            .add("127.0.0.1:" + silent.getLocalPort());
                },
                jvm);
        assertThat(served()).isTrue();
    }

    private static void take(ServerSocket from, List<Socket> taken) {
        try {
            while (true) {
                taken.add(from.accept());
            }
        } catch (IOException closed) {
            // The test is over.
        }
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
        try {
            fillHeap(port);
            balancer.process().awaitLog(FULL);
            assertThat(served()).isTrue();
        } catch (SocketException | EOFException refused) {
            // Its second step is accepted too. The watchdog begins with it if collections take all the time.
            balancer.process().awaitLog(FULL + "waiting connections and new ones are closed");
        }

        long megabytes = (residentKilobytes(balancer.process()) + residentKilobytes(backend)) / 1024;
        Figures.tell("memory of a load balancer with a full heap and a backend", megabytes + " MB");
        assertThat(megabytes).isLessThan(192);
        Socket first = flood.get(0);
        first.setSoTimeout((int) SOON.toMillis());
        first.getInputStream().readAllBytes();
        balancer.process().awaitLog("there is memory again");
        assertThat(served()).isTrue();
        assertThat(HttpClientConnection.get(port, "blog.test", "/").body()).isEqualTo("blog");
        assertThat(said("OutOfMemoryError")).isFalse();
        assertThat(backend.stderr()).noneMatch(line -> line.contains("OutOfMemoryError"));
        Figures.tell("idle connections in 24 MB of heap", flood.size() + "");
        Figures.tell("closing the idle ones was enough", !said(FULL + "waiting connections") + "");
    }

    /** Leaves connections idle after one request, and asks the backend's application now and then. */
    private void fillHeap(int port) throws IOException {
        byte[] request = "GET / HTTP/1.1\r\nHost: web.test\r\n\r\n".getBytes();
        long next = System.nanoTime();
        for (int i = 0; i < MANY && !said(FULL); i++) {
            if (i > UNPACED) {
                LockSupport.parkNanos(next - System.nanoTime());
            }
            next = System.nanoTime() + PERIOD.toNanos();
            Socket idle = connect(web);
            idle.getOutputStream().write(request);
            int first;
            try {
                first = idle.getInputStream().read();
            } catch (SocketException reset) {
                first = -1;
            }
            if (first < 0) {
                // Allowed only if the heap is full, which the caller checks.
                return;
            }
            assertThat(first).as("connection %d is served", i).isEqualTo('H');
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
                "all requests are answered",
                Scrimp.PATIENCE.plusSeconds(seconds),
                () -> load.answered() >= 2_000 * seconds);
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
    void afterAFloodThatFilledTheHeapItServesAgainOrHasEnded() throws Exception {
        start(Rig.smallJvmWith(SMALL_HEAP, FAST_CHECKS));
        try {
            for (int i = 0; i < MANY && !said(FULL + "waiting connections"); i++) {
                connect(raw);
            }
        } catch (IOException full) {
            // It has no room for more.
        }
        closeAll(flood);

        Duration until = Waiting.until(
                "it serves and is healthy, or has ended",
                BOUND,
                () -> !balancer.process().isAlive() || served() && healthy());

        if (balancer.process().isAlive()) {
            Figures.tell("served again after a flood of TCP sessions", until);
        } else {
            assertThat(balancer.process().awaitExit()).isEqualTo(1);
            assertThat(said(ENDING)).isTrue();
            Figures.tell("ended after a flood of TCP sessions", until);
        }
    }

    private boolean healthy() throws Exception {
        return balancer.admin().get("/healthz").status() == 200;
    }

    @Test
    void aProcessThatCannotServeAnyMoreEndsWithOneLine() throws Exception {
        long start = System.nanoTime();
        Scrimp process = rig.main(Glutton.class, "-Xmx16m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", FAST_CHECKS);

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
