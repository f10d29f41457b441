package io.scrimplb.app.it.floods;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Thousands of clients that do nothing, are slow or come in a flood: the memory stays bounded, and a polite client is served. */
@Tag(Part.FLOODS)
class StrangersIT {
    private static final int IDLE = TestSize.of(2_000, 10_000);
    private static final int PER_CLIENT = 1_000;
    private static final int SLOW = TestSize.of(20, 100);
    private static final long STEP_NANOS = 100_000_000;

    /**
     * At each step, which makes a fifth of the least rate. A reader sees the end only after all that its own kernel holds, about 8 KB, so
     * the test would wait long for a much slower one.
     */
    private static final int SLOW_READ_BYTES = 200;

    private static final int BIG_BYTES = 32 * 1024 * 1024;
    private static final long MAX_RESIDENT_MIB = 350;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Socket> strangers = new ArrayList<>();
    private int web;

    @Test
    void thousandsOfStrangersDoNotDisturbAPoliteClient() throws Exception {
        TestEndpoint application = rig.closing(TestEndpoint.of(StrangersIT::answer));
        rig.closing((AutoCloseable) this::leave);
        web = Ports.listen();
        Site.Balancer balancer = new Site(rig, directory).balancer(config -> configure(config, application.port()));
        Waiting.routed(web, "web.test", "served");

        try (ResidentMemory memory = new ResidentMemory(balancer.process().pid())) {
            long before = memory.nowKiB();
            Polite polite = new Polite(web);
            polite.start();

            List<SlowOnes> slow = List.of(
                    new SlowOnes("slow header", "GET / HTTP/1.1\r\nHost: we"),
                    new SlowOnes(
                            "slow body", "POST / HTTP/1.1\r\nHost: web.test\r\nContent-Length: 1000000\r\n\r\nslow"),
                    new SlowOnes("slow reader", "GET /big HTTP/1.1\r\nHost: web.test\r\n\r\n"));
            slow.forEach(Thread::start);

            for (int i = 0; i < IDLE; i++) {
                Socket idle = connect(2 + i % (2 * IDLE / PER_CLIENT));
                write(idle, "GET / HTTP/1.1\r\nHost: web.test\r\n\r\n");
                assertThat(idle.getInputStream().read())
                        .as("connection %d is served", i)
                        .isEqualTo('H');
            }
            Figures.tell(
                    "resident memory for " + IDLE + " idle connections",
                    (memory.nowKiB() - before) / 1024 + " MB more");

            for (SlowOnes kind : slow) {
                kind.awaitEnd();
            }
            assertThat(openAfterFlood()).isLessThanOrEqualTo(PER_CLIENT);

            polite.finish();
            long most = memory.mostKiB() / 1024;
            Figures.tell("most resident memory with all strangers", most + " MB");
            Figures.tell("slowest answer for a polite client", polite.slowest);
            assertThat(polite.failure).isNull();
            assertThat(polite.served).isPositive();
            assertThat(most).isLessThan(MAX_RESIDENT_MIB);
        }
    }

    private void configure(ObjectNode config, int port) {
        ObjectNode settings = config.putObject("load-balancer-config");
        settings.putObject("limits").put("connections-per-client", PER_CLIENT).put("min-data-rate", "10k");
        settings.putObject("timeouts")
                .put("client-header", "2s")
                .put("data-rate-grace", "2s")
                .put("client-idle", "20s");
        settings.putArray("static-backends")
                .addObject()
                .put("name", "web")
                .put("listen-port", web)
                .putArray("address")
                .add("127.0.0.1:" + port);
    }

    private static void answer(TestEndpoint.Request request, InputStream in, OutputStream out) throws IOException {
        if (request.target().equals("/big")) {
            out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + BIG_BYTES + "\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            byte[] part = new byte[64 * 1024];
            for (int sent = 0; sent < BIG_BYTES; sent += part.length) {
                out.write(part);
            }
            return;
        }
        in.readNBytes(Integer.parseInt(request.headers().getOrDefault("content-length", "0")));
        TestEndpoint.reply(out, "served");
    }

    /** Clients that go on as slowly as they can. */
    private final class SlowOnes extends Thread {
        private final String kind;
        private final List<Socket> open = new ArrayList<>();
        private final long startNanos = System.nanoTime();

        /** @param beginning what each of them sends at first */
        SlowOnes(String kind, String beginning) throws IOException {
            super(kind);
            this.kind = kind;
            setDaemon(true);
            for (int i = 0; i < SLOW; i++) {
                Socket socket = connect(100);
                socket.setSoTimeout(1);
                write(socket, beginning);
                open.add(socket);
            }
        }

        @Override
        public void run() {
            while (!open.isEmpty()) {
                open.removeIf(this::hasEnded);
                LockSupport.parkNanos(STEP_NANOS);
            }
            Figures.tell("until the last " + kind + " had to go", Figures.since(startNanos));
        }

        private boolean hasEnded(Socket socket) {
            try {
                if (kind.equals("slow reader")) {
                    return socket.getInputStream().read(new byte[SLOW_READ_BYTES]) < 0;
                }
                socket.getOutputStream().write('x');
                return socket.getInputStream().read() >= 0 || socket.isClosed();
            } catch (SocketTimeoutException open) {
                return false;
            } catch (IOException ended) {
                return true;
            }
        }

        void awaitEnd() throws InterruptedException {
            join(60_000);
            assertThat(isAlive()).as(kind + " is still connected").isFalse();
        }
    }

    /** Number of connections that stay open when one address makes twice as many as it may. */
    private int openAfterFlood() throws IOException {
        List<Socket> served = new ArrayList<>();
        for (int i = 0; i < 2 * PER_CLIENT; i++) {
            try {
                // Only an answer tells an open connection from one that the load balancer has not looked at yet.
                Socket socket = connect(101);
                write(socket, "GET / HTTP/1.1\r\nHost: web.test\r\n\r\n");
                if (socket.getInputStream().read() >= 0) {
                    served.add(socket);
                }
            } catch (SocketException reset) {
                // It was refused.
            }
        }
        // On a busy machine the first ones are idle for too long, and make room for later ones.
        served.removeIf(StrangersIT::isClosed);
        return served.size();
    }

    private static boolean isClosed(Socket socket) {
        try {
            socket.setSoTimeout(1);
            socket.getInputStream().readAllBytes();
            return true;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    /** @param host last part of the client's address, 127.0.0.x */
    private Socket connect(int host) throws IOException {
        Socket socket = new Socket();
        strangers.add(socket);
        socket.setSoTimeout(30_000);
        socket.setReceiveBufferSize(4 * 1024);
        socket.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host}), 0));
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), web), 30_000);
        return socket;
    }

    private static void write(Socket to, String text) throws IOException {
        to.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private void leave() throws IOException {
        for (Socket socket : strangers) {
            socket.close();
        }
    }

    /** Makes a request on a new connection every 50 ms. */
    private static final class Polite extends Thread {
        private static final long PAUSE_NANOS = 50_000_000;

        private final int port;
        private final AtomicBoolean over = new AtomicBoolean();
        private volatile Duration slowest = Duration.ZERO;
        private volatile int served;
        private volatile Throwable failure;

        Polite(int port) {
            super("polite-client");
            this.port = port;
            setDaemon(true);
        }

        @Override
        public void run() {
            try {
                while (!over.get()) {
                    long start = System.nanoTime();
                    assertThat(HttpClientConnection.get(port, "web.test", "/").body())
                            .isEqualTo("served");
                    Duration took = Figures.since(start);
                    slowest = took.compareTo(slowest) > 0 ? took : slowest;
                    served++;
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            } catch (IOException | AssertionError e) {
                failure = e;
            }
        }

        void finish() throws InterruptedException {
            over.set(true);
            join(60_000);
            assertThat(isAlive()).isFalse();
        }
    }
}
