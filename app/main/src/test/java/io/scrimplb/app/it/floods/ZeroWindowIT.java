package io.scrimplb.app.it.floods;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A client asks for large responses and does not take them. The kernel tells, through {@code ss}, what that costs. */
@Tag(Part.FLOODS)
class ZeroWindowIT {
    private static final long MB = 1_000_000;
    private static final long CONTAINER_BYTES = 256L << 20;

    private static final String CADDYFILE = """
            {
                admin off
                servers {
                    protocols h1 h2 h2c
                }
            }
            http://:%d {
                bind 127.0.0.1
                reverse_proxy 127.0.0.1:%d
            }
            """;

    private static final String HAPROXY = """
            listen web
                mode http
                bind 127.0.0.1:%d
                server origin 127.0.0.1:%d
            """;

    /** Long enough for an attack to be repeated after the client's throttling has ended. */
    private static final long REPEATED_NANOS = TimeUnit.SECONDS.toNanos(8);

    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int REQUESTS_PER_SAMPLE = 5;
    private static final int LARGE = 40 << 20;
    private static final int PICTURE = 500_000;
    private static final int SLOW_READ_BYTES = 32 * 1024;
    private static final byte[] LARGE_REQUEST = "GET /large HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII);

    /** The memory of the receive queue and of the send queue. */
    private static final Pattern QUEUES = Pattern.compile("skmem:\\(r(\\d+),.*?,w(\\d+),");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    /** Ways to get many responses under way. */
    enum Attack {
        AFTER_SMALL_RESPONSES,
        OPENED_WINDOW,
        /** Stalls only a few responses, after it has read them fast. */
        FEW_FAST_RESPONSES,
        LATE_FIRST_BYTE,
        NO_WINDOW,
        HTTP1_SLOW_READERS,
        TCP_SLOW_READERS,
        HTTP1,
        HTTP1_AFTER_SMALL_RESPONSES,
        TCP,
        /** Replaces its connections before a sweep can find them stalled. */
        HTTP1_ABANDONED,
        TCP_ABANDONED;

        long intervalMillis() {
            return switch (this) {
                case HTTP1_ABANDONED, TCP_ABANDONED -> 200;
                case HTTP1_SLOW_READERS, TCP_SLOW_READERS -> 100;
                default -> 1_000;
            };
        }
    }

    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private Scrimp balancer;
    private volatile boolean smallSendBuffers;
    private int port;
    private int tcpPort;
    private int originPort;
    private int asked;
    private int served;

    @ParameterizedTest
    @EnumSource
    void anAttackStaysNearTheTotalOfAContainer(Attack attack) throws Exception {
        MemoryPlan plan = MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.empty(), CONTAINER_BYTES);
        rig.confineNext(CONTAINER_BYTES);
        start(plan, false);

        long median = withstand(attack);

        // A container has half as much again for the sockets that the total does not count.
        assertThat(median).isLessThan(plan.socketBytes() * 3 / 2);
    }

    @Test
    void fiveVisitorsOfAGalleryFitIntoAContainer() throws Exception {
        MemoryPlan plan = MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.empty(), CONTAINER_BYTES);
        rig.confineNext(CONTAINER_BYTES);
        start(plan, false);
        for (int i = 0; i < 5; i++) {
            Socket visitor =
                    new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName("127.0.1." + (1 + i)), 0);
            sockets.add(visitor);
            visitor.setSoTimeout(PATIENCE_MILLIS);
            visitor.getOutputStream().write(Flood.prefaceWithWindow(6 << 20));
            visitor.getOutputStream().write(Flood.requests(0, 100, "/picture"));
        }

        awaitFullSockets();

        Figures.tell("five galleries", proxyBytes() / MB + " MB in sockets");
        assertThat(proxyBytes()).isLessThan(plan.socketBytes());
        for (Socket visitor : sockets) {
            readData(visitor, 100L * PICTURE);
        }
        assertThat(balancer.stderr()).noneMatch(line -> line.contains("exhausted"));
    }

    /** Reads HTTP/2 frames until their DATA amounts to so many bytes. */
    private static void readData(Socket socket, long bytes) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        for (long read = 0; read < bytes; ) {
            int lengthAndType = in.readInt();
            in.skipNBytes(Byte.BYTES + Integer.BYTES + (lengthAndType >>> 8));
            read += (lengthAndType & 0xff) == 0 ? lengthAndType >>> 8 : 0;
        }
    }

    @ParameterizedTest(name = "{0} with {1} MB, through a tunnel: {2}")
    @CsvSource({
        "NO_WINDOW,128,false",
        "NO_WINDOW,192,false",
        "HTTP1,192,false",
        "NO_WINDOW,128,true",
        "NO_WINDOW,192,true",
        "LATE_FIRST_BYTE,192,true",
        "HTTP1,192,true"
    })
    void anotherClientIsServedOnAMachine(Attack attack, long megabytes, boolean tunnel) throws Exception {
        start(machine(megabytes), tunnel);

        withstand(attack);
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP1", "FEW_FAST_RESPONSES"})
    void stalledResponsesCostNoMoreThanInCaddyAndHaproxy(Attack attack) throws Exception {
        start(machine(192), false);
        long own = settledBytes("Scrimp LB", attack);

        port = Ports.listen();
        Files.writeString(directory.resolve("Caddyfile"), CADDYFILE.formatted(port, originPort));
        Scrimp caddy = rig.installed("caddy", "caddy", directory, Map.of("HOME", directory.toString()), "run");
        assertThat(own).isLessThan(settledBytes("Caddy", attack));
        caddy.close();

        port = Ports.listen();
        Files.writeString(directory.resolve("haproxy.cfg"), HAPROXY.formatted(port, originPort));
        rig.installed("haproxy", "haproxy", directory, Map.of(), "-f", "haproxy.cfg");
        assertThat(own).isLessThan(settledBytes("HAProxy", attack));
    }

    /** Attacks once, and returns the memory in the sockets of the proxy and the application when it has stopped growing. */
    private long settledBytes(String proxy, Attack attack) throws Exception {
        Waiting.routed(port, "a", "served");
        launch(attack);
        long most = awaitFullSockets();
        Figures.tell(
                attack + " at " + proxy,
                "%d MB in its sockets, %d MB in the application's"
                        .formatted(proxyBytes() / MB, applicationBytes() / MB));
        closeSockets();
        Waiting.until("the application's sockets are empty", () -> applicationBytes() == 0);
        return most;
    }

    private long awaitFullSockets() {
        AtomicLong most = new AtomicLong();
        await().during(Duration.ofSeconds(2)).until(() -> {
            long bytes = proxyBytes() + applicationBytes();
            return bytes > 0 && bytes <= most.getAndAccumulate(bytes, Math::max);
        });
        return most.get();
    }

    private static MemoryPlan machine(long megabytes) {
        return MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(megabytes << 20), 0);
    }

    /**
     * Repeats an attack while another client makes requests and has paused a download. Returns the median memory in the
     * load balancer's sockets.
     */
    private long withstand(Attack attack) throws Exception {
        smallSendBuffers = true;
        Socket paused = rig.closing(new Socket(InetAddress.getLoopbackAddress(), port));
        paused.setSoTimeout(PATIENCE_MILLIS);
        paused.getOutputStream().write(LARGE_REQUEST);
        paused.getInputStream().skipNBytes(SLOW_READ_BYTES);
        ScheduledExecutorService attacker = Executors.newSingleThreadScheduledExecutor();
        rig.closing((AutoCloseable) attacker::shutdownNow);
        Future<?> attacking = attacker.scheduleWithFixedDelay(
                () -> launch(attack), 0, attack.intervalMillis(), TimeUnit.MILLISECONDS);

        List<Long> samples = new ArrayList<>();
        for (long begin = System.nanoTime();
                System.nanoTime() - begin < REPEATED_NANOS || Collections.max(samples) < MB; ) {
            assertThat(attacking).isNotDone();
            assertThat(Duration.ofNanos(System.nanoTime() - begin))
                    .as("the time until the attack fills sockets")
                    .isLessThan(Duration.ofMillis(PATIENCE_MILLIS));
            samples.add(proxyBytes());
            for (int i = 0; i < REQUESTS_PER_SAMPLE; i++) {
                ask();
            }
        }
        attacking.cancel(false);

        Collections.sort(samples);
        long median = samples.get(samples.size() / 2);
        Figures.tell(
                attack.toString(),
                "peak %d MB, median %d MB, %d of %d other requests served"
                        .formatted(Collections.max(samples) / MB, median / MB, served, asked));
        assertThat(served).isGreaterThanOrEqualTo(asked - asked / 100);
        assertThat(skips(paused, LARGE - SLOW_READ_BYTES))
                .as("the paused download continues")
                .isTrue();
        assertThat(balancer.stderr()).noneMatch(line -> line.contains("OutOf") || line.contains("out of memory"));
        return median;
    }

    /** Reads a little from each connection, and opens ten more that begin at full speed. */
    private void addSlowReaders(int to) {
        sockets.removeIf(socket -> !skips(socket, SLOW_READ_BYTES));
        try {
            for (int i = 0; i < 10; i++) {
                Socket socket = connect(to);
                socket.setReceiveBufferSize(SLOW_READ_BYTES * 2);
                socket.getOutputStream().write(LARGE_REQUEST);
                skips(socket, 1_000_000);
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
                case NO_WINDOW -> {
                    for (int i = 0; i < 6; i++) {
                        http2(0).getOutputStream().write(Flood.requests(0, 128, "/large"));
                    }
                }
                case HTTP1_SLOW_READERS -> addSlowReaders(port);
                case TCP_SLOW_READERS -> addSlowReaders(tcpPort);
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

    private void start(MemoryPlan plan, boolean tunnel) throws Exception {
        Prerequisite.program("ss");
        originPort = startApplication();
        port = Ports.listen();
        tcpPort = Ports.listen();
        rig.closing((AutoCloseable) this::closeSockets);
        String secret = ClusterSecret.generate().reveal();
        Site site = new Site(rig, directory);
        balancer = site.balancer(
                        config -> {
                            ArrayNode backends = config.put("cluster-secret", secret)
                                    .putObject("load-balancer-config")
                                    .putArray("static-backends");
                            if (!tunnel) {
                                backends.addObject()
                                        .put("name", "web")
                                        .put("listen-port", port)
                                        .putArray("address")
                                        .add("127.0.0.1:" + originPort);
                            }
                            backends.addObject()
                                    .put("name", "raw")
                                    .put("protocol", "tcp")
                                    .put("listen-port", tcpPort)
                                    .putArray("address")
                                    .add("127.0.0.1:" + originPort);
                        },
                        Rig.operatorsJvm(plan))
                .process();
        if (tunnel) {
            Path file = site.backendFile(config -> config.put("cluster-secret", secret));
            rig.scrimp("backend", "-c", file.toString(), "--tunnel=on", "--app", "web=" + originPort + ",a@" + port)
                    .jvm(Rig.operatorsJvm(Role.BACKEND, OptionalLong.empty()))
                    .start();
        }
        Waiting.routed(port, "a", "served");
    }

    private long proxyBytes() throws IOException, InterruptedException {
        return queuedBytes("sport = :%d or sport = :%d or dport = :%d".formatted(port, tcpPort, originPort));
    }

    private long applicationBytes() throws IOException, InterruptedException {
        return queuedBytes("sport = :" + originPort);
    }

    private void ask() {
        asked++;
        try {
            String body = HttpClientConnection.get(port, "a", "/").body();
            if (body.equals("served")) {
                served++;
            } else {
                Figures.tell("a failed request", body);
            }
        } catch (IOException e) {
            Figures.tell("a failed request", e.toString());
        }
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

    private int startApplication() throws InterruptedException {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        rig.closing((AutoCloseable)
                () -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
        Channel listener = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new Application())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** With a thread for each connection, the application would give way to an attack before the load balancer does. */
    @ChannelHandler.Sharable
    private final class Application extends SimpleChannelInboundHandler<ByteBuf> {
        private final ByteBuffer zeros = ByteBuffer.allocateDirect(LARGE);

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            if (smallSendBuffers) {
                ctx.channel().config().setOption(ChannelOption.SO_SNDBUF, 64 * 1024);
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf request) {
            switch (request.toString(US_ASCII).split(" ", 3)[1]) {
                case "/large" -> reply(ctx, zeros);
                case "/late" -> ctx.executor().schedule(() -> reply(ctx, zeros), LATE_NANOS, TimeUnit.NANOSECONDS);
                case "/picture" -> reply(ctx, zeros.slice(0, PICTURE));
                default -> reply(ctx, US_ASCII.encode("served"));
            }
        }

        private void reply(ChannelHandlerContext ctx, ByteBuffer body) {
            ctx.write(Unpooled.copiedBuffer(
                    "HTTP/1.1 200 OK\r\nContent-Length: " + body.remaining() + "\r\n\r\n", US_ASCII));
            ctx.writeAndFlush(Unpooled.wrappedBuffer(body));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
