package io.scrimplb.app.it.files;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static io.scrimplb.testing.Patience.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Directories and Unix sockets, on a backend and on a load balancer. */
class FilesIT {

    private static final int SLOW_DOWNLOADS = 1_100;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;
    private TestSite files;
    private Site site;

    @BeforeEach
    void create() throws IOException {
        port = Ports.listen();
        files = rig.closing(new TestSite(directory));
        site = new Site(rig, directory);
    }

    @Test
    @Tag(Part.SLOW)
    void aBackendServesASinglePageApplicationAndItsApiThroughATunnelOrDirectly() throws Exception {
        String secret = ClusterSecret.generate().reveal();
        Admin admin =
                site.balancer(config -> config.put("cluster-secret", secret)).admin();
        Path apps = Files.createDirectory(directory.resolve("apps"));
        String spa = """
                [ { "name": "web", "domains": "site.test", "listen-port": %1$d, "health": { "path": "/a.txt" },
                    "files": { "dir": "%2$s", "fallback": "/index.html" } },
                  { "name": "api", "domains": "site.test", "listen-port": %1$d, "paths": "/api", "address": "unix:%3$s" } ]
                """;
        Path socket = answerAt(files.root().resolve("api.sock"));
        Site.replace(apps.resolve("spa.scrimp.json"), spa.formatted(port, files.root(), socket));
        Path file = site.backendFile(config -> config.put("cluster-secret", secret)
                .putObject("backend-config")
                .put("tunnel", "on")
                .put("application-config-dir", apps.toString())
                .put("allowed-dirs", files.root().toString()));
        Scrimp backend = rig.scrimp("backend", "-c", file.toString()).start();

        Waiting.routed(port, "site.test", "home");
        assertThat(ask(port, "GET /users/7").body()).isEqualTo("home");
        assertThat(ask(port, "GET /a.txt", "Range: bytes=10-12").body()).isEqualTo("abc");
        files.write("app.js", "let a = 1;\n".repeat(200));
        Waiting.until(
                "the script is compressed",
                () -> ask(port, "GET /app.js", "Accept-Encoding: gzip")
                        .header("content-encoding")
                        .equals("gzip"));
        String tag = ask(port, "GET /app.js", "Accept-Encoding: gzip").header("etag");
        assertThat(ask(port, "GET /app.js", "Accept-Encoding: gzip", "If-None-Match: " + tag)
                        .status())
                .isEqualTo(304);
        Waiting.until(
                "the API serves", () -> ask(port, "GET /api/users/7").body().equals("GET /api/users/7 HTTP/1.1"));
        assertThat(admin.endpoints("web")).noneMatch(address -> address.startsWith("127."));
        assertNothingListens(portOf(admin, "web"));

        Site.replace(
                apps.resolve("spa.scrimp.json"),
                spa.formatted(port, files.root().resolve("docs"), socket).replace("/a.txt", "/"));
        Waiting.routed(port, "site.test", "docs");
        Site.replace(apps.resolve("spa.scrimp.json"), spa.formatted(port, directory, socket));
        Waiting.until("the file is refused", () -> admin.status().toString().contains("allowed-dirs"));
        assertThat(ask(port, "GET /outside.txt").status()).isEqualTo(404);
        assertThat(ask(port, "GET /outside").body()).isEqualTo("docs");

        site.embeddedBackend(site.backendFile(config -> config.put("cluster-secret", secret)
                .putObject("backend-config")
                .put("tunnel", "off")
                .putArray("applications")
                .addObject()
                .put("name", "direct")
                .put("domains", "direct.test")
                .put("listen-port", port)
                .put("files", files.root().toString())));
        Waiting.routed(port, "direct.test", "home");
        assertRefusesOthers(portOf(admin, "direct"), "127.0.0.77");

        Path moved = Files.move(files.root(), directory.resolve("moved"));
        Waiting.until(
                "the load balancer knows that the directory is missing",
                () -> state(admin, "direct").equals("unhealthy"));
        assertThat(ask(port, "GET /", "Host: direct.test").header("server"))
                .as("the only endpoint is still asked")
                .isEqualTo("scrimp-files");
        Files.move(moved, files.root());
        Waiting.until(
                "it knows that the directory is back",
                () -> state(admin, "direct").equals("fit"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aLoadBalancerServesItsOwnApplicationsWithoutAPort() throws Exception {
        Path socket = answerAt(directory.resolve("api.sock"));
        Path apps = Files.createDirectory(directory.resolve("apps"));
        String common = "listen-port: " + port + "\ndomains: site.test\nhealth: { path: /a.txt }\n";
        Files.writeString(apps.resolve("web.yaml"), common + "files: " + files.root());
        Files.writeString(apps.resolve("api.yaml"), common + "paths: /api\naddress: unix:" + socket);
        // The replacement would fail if a parallel test took port 80 at the wrong moment.
        String[] jvm = Rig.smallJvmWith("-D" + ListenDefaults.HTTP_PORT_PROPERTY + "=" + port);
        Site.Balancer balancer = site.balancer(
                config -> {
                    config.put("cluster-secret", ClusterSecret.generate().reveal());
                    config.putObject("load-balancer-config")
                            .put("state-dir", directory.resolve("state").toString());
                    config.putObject("backend-config")
                            .put("application-config-dir", apps.toString())
                            .put("allowed-dirs", directory.toString());
                },
                jvm);
        Admin admin = balancer.admin();

        Waiting.routed(port, "site.test", "home");
        Waiting.until("the API serves", () -> ask(port, "GET /api/x").body().equals("GET /api/x HTTP/1.1"));
        String metrics = admin.get("/metrics").body();
        String doctor = admin.get("/api/v1/doctor").body();
        assertThat(metrics).contains("backend=\"" + files.root(), "backend=\"unix:" + socket);
        assertThat(doctor).contains("2 of 2");
        for (String application : List.of("web", "api")) {
            assertNothingListens(portOf(admin, application));
            assertThat(metrics + doctor).doesNotContain(admin.endpoints(application));
        }

        String file = balancer.file().toString();
        Path release = files.write("docs/a.txt", "healthy").getParent();
        Scrimp deploy = rig.scrimp("deploy", "web", "--to", release.toString(), "-c", file)
                .start();
        assertThat(deploy.awaitExit()).as(deploy.report()).isZero();
        assertThat(ask(port, "GET /").body()).isEqualTo("docs");

        Waiting.until("it can be replaced", () -> Files.exists(directory.resolve("state/handover/running")));
        rig.scrimp("lb", "--replace", "-c", file).jvm(jvm).start();
        assertThat(balancer.process().awaitExit()).isZero();
        assertThat(ask(port, "GET /").body()).isEqualTo("docs");
        assertThat(ask(port, "GET /api/x").status()).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"on, 300", "off, 1000"})
    @Tag(Part.FLOODS)
    void aBackendServesManySlowClientsWithItsDefaultMemory(String tunnel, int clients) throws Exception {
        int size = 4 << 20;
        files.write("big.png", "x".repeat(size));
        String secret = ClusterSecret.generate().reveal();
        site.balancer(
                config -> {
                    ObjectNode settings = config.put("cluster-secret", secret).putObject("load-balancer-config");
                    settings.putObject("timeouts").put("client-idle", "10m");
                    settings.putObject("limits").put("min-data-rate", 0);
                },
                Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(1L << 30)));
        Path file = site.backendFile(config -> config.put("cluster-secret", secret)
                .putObject("backend-config")
                .put("tunnel", tunnel)
                .putArray("applications")
                .addObject()
                .put("name", "web")
                .put("listen-port", port)
                .put("files", files.root().toString()));
        Scrimp backend = rig.scrimp("backend", "-c", file.toString())
                .jvm(Rig.operatorsJvm(Role.BACKEND, OptionalLong.empty()))
                .start();
        Waiting.routed(port, "site.test", "home");
        ResidentMemory memory = rig.closing(new ResidentMemory(backend.pid()));

        List<Download> downloads = beginDownloads(clients);
        assertThat(ask(port, "GET /").body()).isEqualTo("home");
        for (Download download : downloads.subList(0, 10)) {
            download.channel.config().setAutoRead(true);
            Waiting.until("a download has ended", () -> download.bytes.get() > size || !download.channel.isActive());
            assertThat(download.bytes).hasValueGreaterThan(size);
        }
        Figures.tell(
                "a backend with " + clients + " paused downloads, tunnel " + tunnel,
                memory.mostKiB() / 1024 + " MB resident");
    }

    @Test
    @Tag(Part.FLOODS)
    void aFloodOnOneSiteOfABackendDoesNotAbortTheUploadsOfAnother() throws Exception {
        String secret = ClusterSecret.generate().reveal();
        site.balancer(
                config -> {
                    ObjectNode settings = config.put("cluster-secret", secret).putObject("load-balancer-config");
                    settings.putObject("timeouts").put("client-idle", "10m");
                    settings.putObject("limits").put("min-data-rate", 0);
                },
                Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(1L << 30)));
        files.write("upload.php", "received");
        String php = PhpFpm.start(rig, directory);
        Path file = site.backendFile(config -> {
            ArrayNode applications = config.put("cluster-secret", secret)
                    .putObject("backend-config")
                    .put("tunnel", "on")
                    .putArray("applications");
            for (String name : List.of("site", "flooded")) {
                applications
                        .addObject()
                        .put("name", name)
                        .put("domains", name + ".test")
                        .put("listen-port", port)
                        .putObject("files")
                        .put("dir", files.root().toString())
                        .put("php", php);
            }
        });
        Scrimp backend = rig.scrimp("backend", "-c", file.toString())
                .jvm(Rig.operatorsJvm(Role.BACKEND, OptionalLong.empty()))
                .start();
        Waiting.routed(port, "site.test", "home");
        Waiting.routed(port, "flooded.test", "home");
        RawHttp upload = rig.closing(new RawHttp(port));
        upload.begin("POST /upload.php", "Content-Length: 60001");
        upload.send("x".repeat(60_000));

        String unfinished = "POST /upload.php HTTP/1.1\r\nHost: flooded.test\r\nContent-Length: 9\r\nPadding: "
                + "x".repeat(7_000) + "\r\n\r\nx";
        for (int i = 0; i < 1_000; i++) {
            InetAddress from = InetAddress.getByName("127.0." + (1 + i / 250) + "." + (1 + i % 250));
            rig.closing(new Socket("127.0.0.1", port, from, 0))
                    .getOutputStream()
                    .write(unfinished.getBytes(ISO_8859_1));
        }
        assertThat(backend.awaitLog("the memory for connections is exhausted"))
                .containsPattern("such as 127\\.0\\.[1-4]\\.");

        upload.send("x");
        assertThat(upload.reply().body()).isEqualTo("received");
        assertThat(ask(port, "GET /").body()).isEqualTo("home");
    }

    @Test
    @Tag(Part.FLOODS)
    void aLoadBalancerServesItsOwnFilesToAThousandSlowClientsWithin128m() throws Exception {
        int size = 4 << 20;
        files.write("big.png", "x".repeat(size));
        Path socket = answerAt(directory.resolve("api.sock"));
        Site.Balancer balancer = site.balancer(
                config -> {
                    ObjectNode settings = config.putObject("load-balancer-config");
                    settings.putObject("timeouts").put("client-idle", "10m");
                    settings.putObject("limits").put("min-data-rate", 0);
                    ArrayNode backends = settings.putArray("static-backends");
                    backends.addObject()
                            .put("name", "web")
                            .put("listen-port", port)
                            .put("files", files.root().toString());
                    backends.addObject()
                            .put("name", "api")
                            .put("listen-port", port)
                            .put("paths", "/api")
                            .put("address", "unix:" + socket);
                },
                Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(128L << 20)));
        assertThat(ask(port, "GET /api/x").body()).isEqualTo("GET /api/x HTTP/1.1");
        assertNothingListens(portOf(balancer.admin(), "web"));
        String explain = "/api/v1/explain?url=http://localhost:" + port;
        assertThat(balancer.admin().get(explain + "/").body())
                .contains("to web at " + files.root(), "\"target\":\"" + files.root());
        assertThat(balancer.admin().get(explain + "/api").body()).contains("to api at unix:" + socket);

        site.embeddedBackend("thief", portOf(balancer.admin(), "web"), "thief.test", port);
        balancer.process()
                .awaitLog(
                        line -> line.contains("thief") && line.contains("to serve a directory or socket"),
                        "the refusal");

        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        List<Download> downloads = beginDownloads(SLOW_DOWNLOADS);
        Site.replace(
                balancer.file(),
                Files.readString(balancer.file()).replace(files.root().toString(), files.root() + "/docs"));
        balancer.process().signal("USR1");
        Waiting.routed(port, "site.test", "docs");

        Waiting.until(
                "the budget has counted their sockets",
                () -> balancer.admin().metric("scrimp_memory_budget_used_ratio ") > 0.75);
        for (Download download : downloads.subList(0, 10)) {
            download.channel.config().setAutoRead(true);
            Waiting.until("a download is complete", () -> download.bytes.get() > size);
        }
        assertThat(balancer.admin().metric("scrimp_stalled_connections_closed_total "))
                .isZero();
        assertThat(balancer.admin().metric("scrimp_buffer_memory_bytes "))
                .as("what waits for them")
                .isGreaterThan(SLOW_DOWNLOADS * 1024);
        Figures.tell("with " + SLOW_DOWNLOADS + " paused downloads", memory.mostKiB() / 1024 + " MB resident");
    }

    @Test
    @Tag(Part.FLOODS)
    void aDownloadGoesOnWhenTheProcessCannotOpenAnotherFile() throws Exception {
        int size = 32 << 20;
        files.write("big.png", "x".repeat(size));
        Site.Balancer balancer = site.balancer(config -> config.putObject("load-balancer-config")
                .putArray("static-backends")
                .addObject()
                .put("name", "web")
                .put("listen-port", port)
                .put("files", files.root().toString()));
        Download download = beginDownloads(1).get(0);

        Process limit =
                new ProcessBuilder("prlimit", "--pid=" + balancer.process().pid(), "--nofile=3:").start();
        assertThat(limit.waitFor()).isZero();
        download.channel.config().setAutoRead(true);

        Waiting.until("the download has ended", () -> download.bytes.get() > size || !download.channel.isActive());
        assertThat(download.bytes).hasValueGreaterThan(size);
    }

    /** Each reads the beginning of its response, and then nothing. */
    private List<Download> beginDownloads(int count) throws InterruptedException {
        if (!Epoll.isAvailable()) {
            Prerequisite.missing("this test needs epoll");
        }
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        rig.closing((AutoCloseable)
                () -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
        Bootstrap clients = new Bootstrap()
                .group(loop)
                .channel(EpollSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.SO_RCVBUF, 16 * 1024)
                // Loopback has segments of 64 KB, so the kernel would hold megabytes for each client.
                .option(Fabric.TCP_MAXSEG, 1400);
        List<Download> downloads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Download download = new Download();
            clients.handler(download)
                    .connect(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                            new InetSocketAddress("127.0." + (1 + i / 250) + "." + (1 + i % 250), 0))
                    .sync();
            assertThat(download.beginning)
                    .as("download %d", i)
                    .succeedsWithin(PATIENCE)
                    .isEqualTo("HTTP/1.1 200");
            downloads.add(download);
        }
        return downloads;
    }

    private static final class Download extends SimpleChannelInboundHandler<ByteBuf> {
        final CompletableFuture<String> beginning = new CompletableFuture<>();
        final AtomicLong bytes = new AtomicLong();
        volatile Channel channel;

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            channel = ctx.channel();
            ctx.writeAndFlush(
                    Unpooled.copiedBuffer("GET /big.png HTTP/1.1\r\nHost: site.test\r\n\r\n", ISO_8859_1),
                    ctx.voidPromise());
            ctx.read();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf in) {
            bytes.addAndGet(in.readableBytes());
            beginning.complete(in.toString(0, Math.min(12, in.readableBytes()), ISO_8859_1));
        }
    }

    private static String state(Admin admin, String application) throws IOException {
        return new ObjectMapper()
                .readTree(admin.get("/api/v1/applications/" + application).body())
                .findPath("endpoints")
                .path(0)
                .path("state")
                .asText();
    }

    private static int portOf(Admin admin, String application) throws IOException {
        // The status is told after the swap, so an answer may have been quicker.
        Waiting.until("the status has it", () -> !admin.endpoints(application).isEmpty());
        String address = admin.endpoints(application).get(0);
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }

    private static void assertNothingListens(int port) {
        assertThatThrownBy(() -> ask(port, "GET /")).isInstanceOf(ConnectException.class);
    }

    private static void assertRefusesOthers(int port, String from) throws IOException {
        try (Socket stranger = new Socket(InetAddress.getByName("127.0.0.1"), port, InetAddress.getByName(from), 0)) {
            stranger.getOutputStream().write("GET / HTTP/1.1\r\nHost: site.test\r\n\r\n".getBytes(ISO_8859_1));

            assertThatThrownBy(() -> HttpClientConnection.line(stranger.getInputStream()))
                    .isInstanceOf(IOException.class);
        }
    }

    /** An application on a Unix socket. It answers with the first line of the request. */
    private Path answerAt(Path socket) throws IOException {
        ServerSocketChannel server = rig.closing(ServerSocketChannel.open(StandardProtocolFamily.UNIX));
        server.bind(UnixDomainSocketAddress.of(socket));
        Future<?> unused = Worker.runOnce("api", () -> {
            while (server.isOpen()) {
                try (SocketChannel connection = server.accept()) {
                    InputStream in = Channels.newInputStream(connection);
                    String request = HttpClientConnection.line(in);
                    HttpClientConnection.headers(in);
                    connection.write(ISO_8859_1.encode("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: "
                            + request.length() + "\r\n\r\n" + request));
                } catch (IOException onlyAProbe) {
                    // The next connection may have a request.
                }
            }
        });
        return socket;
    }
}
