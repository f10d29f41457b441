package io.scrimplb.app.it;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A client asks for large responses and does not take them. The kernel tells, through {@code ss}, what that costs. */
@Tag(Part.FLOODS)
class ZeroWindowIT {
    private static final long MAX_KERNEL_BYTES = 16_000_000;
    private static final long CEILING_BYTES = 32_000_000;

    /** The ceiling is enforced within two sweeps. */
    private static final long MAX_EXCESS_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** The documented maximum of one client. */
    private static final long MAX_PEAK_BYTES = 88L << 20;

    /** Long enough for an attack to be repeated after the client's refusal has ended. */
    private static final long REPEATED_NANOS = TimeUnit.SECONDS.toNanos(8);

    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int LARGE = 40 << 20;
    private static final int SLOW_READ_BYTES = 32 * 1024;
    private static final byte[] LARGE_REQUEST = "GET /large HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII);

    /** The sockets are measured from the start, until the attack has lasted this long and the other client has made so many requests. */
    private static final long ATTACK_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final int REQUESTS = 200;
    private static final int REQUESTS_PER_SAMPLE = 10;

    /** The memory of the receive queue and of the send queue. */
    private static final Pattern QUEUES = Pattern.compile("skmem:\\(r(\\d+),.*?,w(\\d+),");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    /** Ways to get many responses under way, which the pacing of requests cannot tell from honest use. */
    enum Attack {
        AFTER_SMALL_RESPONSES,
        OPENED_WINDOW,
        /** Stalls only a few responses, after it has taken enough of them to make their buffers grow. */
        FEW_FAST_RESPONSES,
        LATE_FIRST_BYTE,
        HTTP1,
        HTTP1_AFTER_SMALL_RESPONSES,
        TCP,
        /** Replaces its connections before a sweep can find them stalled. */
        HTTP1_ABANDONED,
        TCP_ABANDONED;

        long intervalMillis() {
            return switch (this) {
                case HTTP1_ABANDONED, TCP_ABANDONED -> 200;
                case FEW_FAST_RESPONSES -> 6_500;
                default -> 1_000;
            };
        }
    }

    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private int port;
    private int tcpPort;
    private int originPort;
    private int asked;
    private int served;

    @ParameterizedTest(name = "{0} connections with {1} requests, {2} MB")
    @CsvSource({"1,64,512", "6,128,512", "1,64,128", "6,128,128"})
    void theAttackerPinsLittleAndAnotherClientIsServed(int connections, int requests, long megabytes) throws Exception {
        start(megabytes);
        for (int i = 0; i < connections; i++) {
            http2(0).getOutputStream().write(Flood.requests(0, requests, "/large"));
        }
        long ofProxy = 0;
        long ofApplication = 0;
        for (long begin = System.nanoTime(); asked < REQUESTS || System.nanoTime() - begin < ATTACK_NANOS; ) {
            ofProxy = Math.max(ofProxy, queuedBytes("sport = :" + port + " or dport = :" + originPort));
            ofApplication = Math.max(ofApplication, queuedBytes("sport = :" + originPort));
            for (int i = 0; i < REQUESTS_PER_SAMPLE; i++) {
                ask();
            }
        }

        Figures.tell(
                connections + " x " + requests + " requests without a window",
                ofProxy / 1024 + " KiB in the load balancer's sockets, " + ofApplication / 1024
                        + " KiB in the application's, " + served + " of " + asked + " other requests served");
        assertThat(ofProxy + ofApplication).isLessThan(MAX_KERNEL_BYTES);
        assertThat(served).isGreaterThanOrEqualTo(asked - asked / 100);
    }

    @ParameterizedTest
    @EnumSource
    void anAttackThatIsRepeatedIsCutDownAtOnce(Attack attack) throws Exception {
        start(192);
        ScheduledExecutorService attacker = Executors.newSingleThreadScheduledExecutor();
        rig.closing((AutoCloseable) attacker::shutdownNow);
        Future<?> attacking = attacker.scheduleWithFixedDelay(
                () -> launch(attack), 0, attack.intervalMillis(), TimeUnit.MILLISECONDS);

        List<Long> samples = new ArrayList<>();
        long begin = System.nanoTime();
        long belowNanos = begin;
        long excessNanos = 0;
        while (System.nanoTime() - begin < REPEATED_NANOS) {
            long bytes = queuedBytes();
            samples.add(bytes);
            long now = System.nanoTime();
            belowNanos = bytes < CEILING_BYTES ? now : belowNanos;
            excessNanos = Math.max(excessNanos, now - belowNanos);
            ask();
        }

        assertThat(attacking).isNotDone();
        Collections.sort(samples);
        long peak = samples.get(samples.size() - 1);
        long median = samples.get(samples.size() / 2);
        Figures.tell(
                attack.toString(),
                "peak %d MB, median %d MB, above the ceiling for up to %d ms, %d of %d other requests served"
                        .formatted(peak / 1_000_000, median / 1_000_000, excessNanos / 1_000_000, served, asked));
        assertThat(peak).as("the attack has reached the application").isGreaterThan(MAX_KERNEL_BYTES / 4);
        assertThat(peak).isLessThan(MAX_PEAK_BYTES);
        assertThat(median).isLessThan(CEILING_BYTES);
        assertThat(excessNanos).isLessThan(MAX_EXCESS_NANOS);
        assertThat(served).isGreaterThanOrEqualTo(asked - asked / 100);
    }

    /** To the load balancer this looks like many downloads on a slow line, so only the client's maximum applies. */
    @ParameterizedTest(name = "by TCP: {0}, after {1} bytes at full speed")
    @CsvSource({"false,0", "true,0", "false,1000000", "true,1000000"})
    void aClientThatKeepsReadingSlowlyStaysBelowItsMaximum(boolean raw, int fastBytes) throws Exception {
        start(192);
        ScheduledExecutorService attacker = Executors.newSingleThreadScheduledExecutor();
        rig.closing((AutoCloseable) attacker::shutdownNow);
        Future<?> attacking = attacker.scheduleWithFixedDelay(
                () -> addSlowReaders(raw ? tcpPort : port, fastBytes), 0, 100, TimeUnit.MILLISECONDS);

        long peak = 0;
        for (long begin = System.nanoTime(); System.nanoTime() - begin < ATTACK_NANOS; ) {
            peak = Math.max(peak, queuedBytes());
            ask();
        }

        assertThat(attacking).isNotDone();
        Figures.tell(
                "slow readers",
                "peak %d MB, %d of %d other requests served".formatted(peak / 1_000_000, served, asked));
        assertThat(peak).isBetween(MAX_KERNEL_BYTES, MAX_PEAK_BYTES);
        assertThat(served).isGreaterThanOrEqualTo(asked - asked / 100);
    }

    /** Reads a little from each connection, and opens ten more. */
    private void addSlowReaders(int to, int fastBytes) {
        sockets.removeIf(socket -> !skips(socket, SLOW_READ_BYTES));
        try {
            for (int i = 0; i < 10; i++) {
                Socket socket = connect(to);
                socket.setReceiveBufferSize(SLOW_READ_BYTES * 2);
                socket.getOutputStream().write(LARGE_REQUEST);
                skips(socket, fastBytes);
            }
        } catch (IOException refused) {
            // The load balancer need not wait for the end of the attack.
        }
    }

    private static boolean skips(Socket socket, int bytes) {
        try {
            socket.getInputStream().skipNBytes(bytes);
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    private void launch(Attack attack) {
        try {
            switch (attack) {
                case AFTER_SMALL_RESPONSES -> stallAfterSmallResponses();
                case OPENED_WINDOW -> stallAfterFastStart(100);
                case FEW_FAST_RESPONSES -> stallAfterFastStart(16);
                case LATE_FIRST_BYTE -> {
                    for (int i = 0; i < 4; i++) {
                        http2(2_000).getOutputStream().write(Flood.requests(0, 100, "/late"));
                    }
                }
                case HTTP1 -> stallConnections(port, 150);
                case HTTP1_AFTER_SMALL_RESPONSES -> stallUsedConnections(150);
                case TCP -> stallConnections(tcpPort, 150);
                case HTTP1_ABANDONED, TCP_ABANDONED -> {
                    closeSockets();
                    stallConnections(attack == Attack.TCP_ABANDONED ? tcpPort : port, 100);
                }
            }
        } catch (IOException closed) {
            // The load balancer need not wait for the end of the attack.
        }
    }

    private void stallAfterFastStart(int requests) throws IOException {
        Socket socket = http2(2 << 20);
        socket.getOutputStream().write(Flood.requests(0, requests, "/large"));
        new Thread(() -> drain(socket), "attacker").start();
    }

    private void stallConnections(int to, int connections) throws IOException {
        for (int i = 0; i < connections; i++) {
            connect(to).getOutputStream().write(LARGE_REQUEST);
        }
    }

    private void stallUsedConnections(int connections) throws IOException {
        List<Socket> used = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            Socket socket = connect(port);
            socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));
            socket.getInputStream().read(new byte[1024]);
            used.add(socket);
        }
        for (Socket socket : used) {
            socket.getOutputStream().write(LARGE_REQUEST);
        }
    }

    private void closeSockets() throws IOException {
        for (Socket socket = sockets.poll(); socket != null; socket = sockets.poll()) {
            socket.close();
        }
    }

    private void stallAfterSmallResponses() throws IOException {
        Socket socket = http2(1_000);
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        int small = 2_000;
        int atOnce = 100;
        for (int sent = 0; sent < small; sent += atOnce) {
            socket.getOutputStream().write(Flood.requests(sent, atOnce, "/"));
            for (int ended = 0; ended < atOnce; ) {
                int lengthAndType = in.readInt();
                int flags = in.readByte();
                int stream = in.readInt();
                in.skipNBytes(lengthAndType >>> 8);
                boolean isReset = (lengthAndType & 0xff) == 3;
                ended += stream != 0 && (isReset || (flags & 1) != 0) ? 1 : 0;
            }
        }
        socket.getOutputStream().write(Flood.requests(small, atOnce, "/large"));
    }

    private static void drain(Socket socket) {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException closed) {
            // The load balancer or the end of the test closes it.
        }
    }

    private Socket http2(int windowBytes) throws IOException {
        Socket socket = connect(port);
        socket.getOutputStream().write(Flood.prefaceWithWindow(windowBytes));
        return socket;
    }

    private Socket connect(int to) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), to, InetAddress.getByName("127.0.0.2"), 0);
        sockets.add(socket);
        return socket;
    }

    private void start(long megabytes) throws Exception {
        Prerequisite.program("ss");
        originPort = rig.closing(TestEndpoint.of((request, in, out) -> answer(request.target(), out)))
                .port();
        port = Ports.listen();
        tcpPort = Ports.listen();
        rig.closing((AutoCloseable) this::closeSockets);
        if (megabytes << 20 == MemoryMode.SHIPPED.bytes) {
            // The options stay those of a machine, so that only the limits of one client stop the attack.
            rig.confineNext(MemoryMode.SHIPPED.bytes);
        }
        new Site(rig, directory)
                .balancer(
                        config -> {
                            ArrayNode backends =
                                    config.putObject("load-balancer-config").putArray("static-backends");
                            backends.addObject()
                                    .put("name", "web")
                                    .put("listen-port", port)
                                    .putArray("addresses")
                                    .add("127.0.0.1:" + originPort);
                            backends.addObject()
                                    .put("name", "raw")
                                    .put("protocol", "tcp")
                                    .put("listen-port", tcpPort)
                                    .putArray("addresses")
                                    .add("127.0.0.1:" + originPort);
                        },
                        Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(megabytes << 20)));
        Waiting.routed(port, "a", "served");
    }

    private void ask() {
        asked++;
        try {
            served += HttpClientConnection.get(port, "a", "/").body().equals("served") ? 1 : 0;
        } catch (IOException e) {
            Figures.tell("a failed request", e.toString());
        }
    }

    /** The memory in the sockets of the load balancer and of the application. */
    private long queuedBytes() throws IOException, InterruptedException {
        return queuedBytes(
                "sport = :%d or sport = :%d or sport = :%d or dport = :%3$d".formatted(port, tcpPort, originPort));
    }

    private static long queuedBytes(String filter) throws IOException, InterruptedException {
        Process ss = new ProcessBuilder("ss", "-tmnH", filter).start();
        String sockets = new String(ss.getInputStream().readAllBytes(), US_ASCII);
        assertThat(ss.waitFor()).isZero();
        return QUEUES.matcher(sockets)
                .results()
                .mapToLong(queues -> Long.parseLong(queues.group(1)) + Long.parseLong(queues.group(2)))
                .sum();
    }

    private static void answer(String target, OutputStream out) throws IOException {
        if (target.equals("/")) {
            TestEndpoint.reply(out, "served");
            return;
        }
        if (target.equals("/late")) {
            LockSupport.parkNanos(LATE_NANOS);
        }
        out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n").getBytes(US_ASCII));
        byte[] part = new byte[64 * 1024];
        for (int sent = 0; sent < LARGE; sent += part.length) {
            out.write(part);
        }
    }
}
