package io.scrimplb.app.it.floods;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.MemoryMode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Strangers flood a load balancer that has the packaged options of a {@link MemoryMode}. It keeps within its memory and serves another client. Each
 * flood opens its connections once. With {@code -Dscrimp.test.flood-seconds=20} it goes on replacing them.
 */
@Tag(Part.FLOODS)
class MemoryBudgetIT {
    private static final long FLOOD_NANOS = TimeUnit.SECONDS.toNanos(Long.getLong("scrimp.test.flood-seconds", 0));
    private static final long PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final String EXHAUSTED = "the memory for connections is exhausted";
    private static final int LEAST_REQUESTS = 20;
    private static final String PICTURE = "p".repeat(500_000);

    /** Together, they are larger than the whole heap. */
    private static final int PICTURES = 200;

    /** One address would be stopped by limits.connections-per-client. */
    private static final int ADDRESSES = 3;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("floods");
    private final SSLContext trust = Trust.in(authority);
    private final Deque<Socket> open = new ArrayDeque<>();
    private boolean isCaching;

    @ParameterizedTest
    @EnumSource
    void anotherClientIsServedDuringAFlood(Flood flood) throws Exception {
        Site.Balancer balancer = withstand(MemoryMode.SMALL, flood);

        // A flood that drops its connections may be stopped before it fills the memory.
        if (flood != Flood.RESET_STREAMS && FLOOD_NANOS == 0) {
            balancer.process().awaitLog(EXHAUSTED);
        }
    }

    /** One process takes all floods, so that whatever each flood leaves behind adds up. */
    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "SHIPPED", "WHOLE_CONTAINER"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void theShippedSettingsWithstandOneFloodAfterAnother(MemoryMode mode) throws Exception {
        withstand(mode, Flood.values()).process().awaitLog(EXHAUSTED);
    }

    /** The cache is filled again before each flood, and has to give way to its connections. */
    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void theShippedSettingsWithstandTheFloodsWithAFullCache() throws Exception {
        isCaching = true;
        withstand(MemoryMode.SHIPPED, Flood.values()).process().awaitLog(EXHAUSTED);
    }

    /** The pages are generated after a timeout, so no read gives the load balancer a reason to check its budget. */
    @Test
    void errorPagesThatNobodyReadsStayWithinTheBudget() throws Exception {
        ServerSocket silent = rig.closing(new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress()));
        int web = Ports.listen();
        String page = "<p>" + "x".repeat(15_000);
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            ObjectNode settings = config.putObject("load-balancer-config");
                            settings.putObject("timeouts").put("first-byte", "3s");
                            ObjectNode application = settings.putArray("static-backends")
                                    .addObject()
                                    .put("name", "silent")
                                    .put("listen-port", web);
                            application.putArray("address").add("127.0.0.1:" + silent.getLocalPort());
                            application.putObject("error-pages").put("500-599", page);
                        },
                        Rig.operatorsJvm(MemoryMode.SMALL.prepare(rig)));
        Waiting.routed(web, "a", page);
        rig.closing((AutoCloseable) () -> closeAllBut(0));

        for (int i = 0; i < 16; i++) {
            InetAddress client = InetAddress.getByName("127.0.0." + (2 + i));
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), web, client, 0);
            open.add(socket);
            socket.getOutputStream().write(Flood.prefaceWithWindow(0));
            socket.getOutputStream().write(Flood.requests(0, 120, "/"));
        }

        HttpClientConnection.get(web, "a", "/");
        closeAllBut(0);
        Waiting.routed(web, "a", page);
        assertThat(balancer.process().stderr())
                .noneMatch(line -> line.contains("OutOf") || line.contains("out of memory"));
    }

    private Site.Balancer withstand(MemoryMode mode, Flood... floods) throws Exception {
        Map<Flood.Port, Integer> ports = Map.of(
                Flood.Port.HTTP, Ports.listen(), Flood.Port.HTTPS, Ports.listen(), Flood.Port.TCP, Ports.listen());
        Site.Balancer balancer = start(mode, ports);
        int web = ports.get(Flood.Port.HTTP);
        Waiting.routed(web, "a", "served");
        rig.closing((AutoCloseable) () -> closeAllBut(0));
        for (Flood flood : floods) {
            closeAllBut(0);
            if (isCaching) {
                fillCache(web);
                stallOnEveryPicture(web);
            }
            assertServedDuring(flood, mode, balancer, ports);
        }
        return balancer;
    }

    /** Also shows that the cache gets its memory back after a flood. */
    private static void fillCache(int web) {
        await().untilAsserted(() -> {
            int hits = 0;
            for (int request = 0; request < 2 * PICTURES; request++) {
                var response = HttpClientConnection.get(web, "a", "/picture/" + request % PICTURES);
                assertThat(response.body()).hasSameSizeAs(PICTURE);
                hits += response.headers().get("cache-status").contains("hit") ? 1 : 0;
            }
            Figures.tell("hits among " + 2 * PICTURES + " requests for pictures", "" + hits);
            assertThat(hits).isGreaterThan(PICTURES / 10);
        });
    }

    /** These clients read nothing, so they hold their pictures even after the cache has evicted them. */
    private void stallOnEveryPicture(int web) throws IOException {
        for (int picture = 0; picture < PICTURES; picture++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), web, InetAddress.getByName("127.0.0.9"), 0);
            open.add(socket);
            socket.getOutputStream().write(Flood.prefaceWithWindow(0));
            socket.getOutputStream().write(Flood.requests(0, 1, "/picture/" + picture));
        }
    }

    private void assertServedDuring(
            Flood flood, MemoryMode mode, Site.Balancer balancer, Map<Flood.Port, Integer> ports) throws Exception {
        int web = ports.get(Flood.Port.HTTP);
        ResidentMemory resident =
                rig.closing(new ResidentMemory(balancer.process().pid()));

        FutureTask<Void> flooding = new FutureTask<>(() -> send(flood, flood.connections(mode), ports.get(flood.port)));
        new Thread(flooding, "flood").start();
        List<String> failures = new ArrayList<>();
        int requests = 0;
        long slowestNanos = 0;
        for (int afterwards = 0; afterwards < LEAST_REQUESTS; requests++) {
            afterwards += flooding.isDone() ? 1 : 0;
            long begin = System.nanoTime();
            ask(web, failures);
            slowestNanos = Math.max(slowestNanos, System.nanoTime() - begin);
            LockSupport.parkNanos(PACE_NANOS);
        }
        flooding.get();

        Figures.tell(
                "during " + flood,
                failures.size() + " of " + requests + " requests failed, the slowest took " + slowestNanos / 1_000_000
                        + " ms, " + resident.mostKiB() / 1024 + " MB resident, "
                        + resident.mostAnonymousKiB() / 1024 + " MB of it anonymous");
        assertThat(resident.mostAnonymousKiB() * 1024).isLessThan(mode.bytes);
        assertThat(balancer.process().stderr())
                .noneMatch(line -> line.contains("OutOf") || line.contains("out of memory"));
        assertThat(failures).hasSizeLessThanOrEqualTo(requests / 100);
        resident.close();
    }

    private static void ask(int port, List<String> failures) {
        try {
            String body = HttpClientConnection.get(port, "a", "/").body();
            if (!body.equals("served")) {
                failures.add(body);
            }
        } catch (IOException e) {
            failures.add(e.toString());
        }
    }

    private Void send(Flood flood, int connections, int port) throws IOException {
        byte[] bytes = flood.bytes();
        long begin = System.nanoTime();
        for (int i = 0; i < connections || System.nanoTime() - begin < FLOOD_NANOS; i++) {
            Socket socket = new Socket();
            open.add(socket);
            socket.setSoLinger(true, 0);
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.bind(new InetSocketAddress("127.0.0." + (2 + flood.ordinal() * ADDRESSES + i % ADDRESSES), 0));
            try {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
                (flood.port == Flood.Port.HTTPS ? encrypt(socket) : socket)
                        .getOutputStream()
                        .write(bytes);
            } catch (IOException evicted) {
                socket.close();
            }
            closeAllBut(connections);
        }
        return null;
    }

    private Socket encrypt(Socket plain) throws IOException {
        SSLSocket secure = (SSLSocket) trust.getSocketFactory().createSocket(plain, "a", plain.getPort(), false);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        secure.setSSLParameters(parameters);
        return secure;
    }

    private void closeAllBut(int count) throws IOException {
        while (open.size() > count) {
            open.remove().close();
        }
    }

    private Site.Balancer start(MemoryMode mode, Map<Flood.Port, Integer> ports) throws Exception {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        rig.closing((AutoCloseable)
                () -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
        InetSocketAddress origin = (InetSocketAddress) new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new Application())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel()
                .localAddress();
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue("a").write(chain, key);
        return new Site(rig, directory)
                .balancer(
                        config -> {
                            ObjectNode settings = config.putObject("load-balancer-config")
                                    .put("https-redirect-port", "off")
                                    .put("tls-chain-location", chain.toString())
                                    .put("tls-key-location", key.toString());
                            settings.putArray("plain-ports").add(ports.get(Flood.Port.HTTP));
                            // On a busy machine, the usual timeouts would end a flood before it is complete.
                            settings.putObject("timeouts")
                                    .put("client-header", "5m")
                                    .put("client-idle", "5m");
                            ArrayNode backends = settings.putArray("static-backends");
                            ports.forEach((kind, port) -> backends.addObject()
                                    .put("name", "at-" + port)
                                    .put("protocol", kind == Flood.Port.TCP ? "tcp" : "http")
                                    .put("listen-port", port)
                                    .putArray("address")
                                    .add("127.0.0.1:" + origin.getPort()));
                            if (isCaching) {
                                backends.valueStream()
                                        .filter(backend ->
                                                backend.get("protocol").asText().equals("http"))
                                        .forEach(backend -> ((ObjectNode) backend).put("cache", "1h"));
                            }
                        },
                        Rig.operatorsJvm(mode.prepare(rig)));
    }

    /** Answers GET, and lets everything else wait. It needs no thread for each of thousands of connections. */
    @ChannelHandler.Sharable
    private static final class Application extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf in) {
            if (in.readableBytes() > 4 && in.toString(0, 4, US_ASCII).equals("GET ")) {
                String body = in.toString(US_ASCII).startsWith("GET /picture/") ? PICTURE : "served";
                ctx.writeAndFlush(Unpooled.copiedBuffer(
                        "HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body, US_ASCII));
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
