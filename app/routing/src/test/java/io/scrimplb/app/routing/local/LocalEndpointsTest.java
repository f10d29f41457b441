package io.scrimplb.app.routing.local;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static io.scrimplb.testing.Patience.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A real proxy in front of directories and Unix sockets. The directories echo their requests. */
final class LocalEndpointsTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);
    private static final Optional<LocalContent> CONTENT =
            Optional.of(new LocalContent("id", List.of(), Optional.empty(), false));
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final Semaphore disk = new Semaphore(0);
    private final LocalApplications local = applications(Optional.empty());
    private volatile RequestInfo received;
    private volatile int status = 200;
    private EndpointPolicy endpointPolicy = EndpointPolicy.DEFAULT;
    private ProxyEngine proxy;

    @AfterEach
    void close() throws Exception {
        disk.release(1_000);
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    private <T extends AutoCloseable> T closing(T resource) {
        opened.push(resource);
        return resource;
    }

    private LocalApplications applications(Optional<LocalApplications.Admission> admission) {
        var created = new LocalApplications(
                admission, Optional.empty(), state -> (name, target, held) -> new Echo(target.label()));
        opened.push(created::close);
        return created;
    }

    private static LocalTarget files(String path) {
        return new LocalTarget.Directory(
                Path.of(path),
                List.of("index.html"),
                Optional.empty(),
                false,
                Optional.empty(),
                AllowedDirs.ANY,
                SiteRules.NONE);
    }

    private LocalTarget.UnixSocket socket() {
        return new LocalTarget.UnixSocket(directory.resolve("s"), AllowedDirs.ANY);
    }

    private ServerSocketChannel listen() throws IOException {
        return closing(ServerSocketChannel.open(StandardProtocolFamily.UNIX))
                .bind(UnixDomainSocketAddress.of(socket().path()));
    }

    private EndpointSpec serve(LocalTarget target) {
        return new EndpointSpec(new InetSocketAddress("127.0.0.1", serve(local, target)), CONTENT);
    }

    private int proxyTo(EndpointSpec... endpoints) {
        return proxyTo(Transport.AUTO, EndpointProtocol.HTTP, endpoints);
    }

    private int proxyTo(Transport transport, EndpointProtocol protocol, EndpointSpec... endpoints) {
        proxy = closing(
                ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1).withTransport(transport)));
        proxy.addLocalEndpoints(local);
        return apply(protocol, endpoints);
    }

    private int apply(EndpointProtocol protocol, EndpointSpec... endpoints) {
        boolean raw = protocol == EndpointProtocol.RAW;
        assertThat(proxy.apply(new ProxySpec(
                        1,
                        List.of(raw ? new TcpListenerSpec("in", ANY_PORT, "a") : new HttpListenerSpec("in", ANY_PORT)),
                        raw ? List.of() : List.of(new RouteSpec("in", "site.test", "/", "a")),
                        List.of(new UpstreamSpec(
                                        "a", BalancePolicy.ROUND_ROBIN, List.of(endpoints), ConnectionSpec.of(protocol))
                                .with(endpointPolicy)
                                .with(QueueSpec.DEFAULT.withoutWaiting())),
                        LimitSpec.defaults(),
                        TestTimeouts.SPEC,
                        List.of())))
                .isEmpty();
        return proxy.boundListeners().get("in").getPort();
    }

    private static void answer(SocketChannel connection, String response) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            head.append(read(connection, 1).charAt(0));
        }
        connection.write(ISO_8859_1.encode(response));
    }

    private static String read(SocketChannel connection, int bytes) throws IOException {
        return new String(Channels.newInputStream(connection).readNBytes(bytes), ISO_8859_1);
    }

    private static int serve(LocalApplications local, LocalTarget target) {
        var served = new LocalApplications.Served("a", target);
        return local.serve(Set.of(served)).get(served);
    }

    @Test
    void aDirectoryIsReachedNeitherThroughAPortNorByNamingItsAddress() throws IOException {
        EndpointSpec endpoint = serve(files("/one"));
        assertThat(ask(proxyTo(endpoint), "GET /").body()).isEqualTo("/one");

        assertThatThrownBy(() -> ask(endpoint.address().getPort(), "GET /")).isInstanceOf(ConnectException.class);
        assertThat(ask(proxyTo(new EndpointSpec(endpoint.address())), "GET /").status())
                .isEqualTo(502);
    }

    @Test
    void aSocketIsNotReachedByNamingItsAddress() throws IOException {
        listen();
        EndpointSpec impostor = new EndpointSpec(serve(socket()).address());
        assertThat(ask(proxyTo(impostor), "GET /").status()).isEqualTo(502);
    }

    @Test
    void anAddressThatReplacesADirectoryInheritsNeitherItsRequestsNorItsChecks() throws IOException {
        EndpointSpec endpoint = serve(files("/one"));
        int port = proxyTo(endpoint);
        apply(EndpointProtocol.HTTP, new EndpointSpec(endpoint.address()));
        assertThat(ask(port, "GET /").status()).isEqualTo(502);

        endpointPolicy =
                endpointPolicy.with(Optional.of(new HealthCheckSpec("/up", Duration.ofMillis(100), PATIENCE, 1, 1)));
        proxyTo(new EndpointSpec(endpoint.address()));
        await().until(() -> !proxy.unhealthy().isEmpty());
        assertThat(received).isNull();
    }

    @Test
    void anOldRouteNeverReachesTheNewTarget() throws IOException {
        int old = proxyTo(serve(files("/public")));
        assertThat(ask(proxyTo(serve(files("/private"))), "GET /").body()).isEqualTo("/private");
        assertThat(ask(old, "GET /").body()).isEqualTo("/public");
    }

    @Test
    void aChunkedUploadMovesFromAMissingSocketToADirectory() throws IOException {
        RawHttp client = closing(new RawHttp(proxyTo(serve(socket()), serve(files("/one")))));
        for (int i = 0; i < 2; i++) {
            client.begin("POST /", "Transfer-Encoding: chunked");
            client.send("2\r\nab\r\n1\r");
            client.send("\nc\r\n0\r\n\r\n");
            assertThat(client.reply().body()).isEqualTo("/oneabc");
        }
    }

    @Test
    void healthChecksAskTheDirectory() {
        endpointPolicy =
                endpointPolicy.with(Optional.of(new HealthCheckSpec("/up", Duration.ofMillis(100), PATIENCE, 1, 1)));
        status = 503;
        proxyTo(serve(files("/one")));
        await().untilAsserted(() -> assertThat(proxy.unhealthy())
                .anyMatch(endpoint -> endpoint.reason().contains("GET /up returned 503")));
        status = 200;
        await().until(() -> proxy.unhealthy().isEmpty());
    }

    @Test
    void aBackendBelievesItsLoadBalancerAndLeavesTheRequestUnchanged() throws IOException {
        int port = serve(applications(Optional.of((from, to) -> true)), files("/one"));
        String chain = "X-Forwarded-For: 192.0.2.1, 192.0.2.2, 192.0.2.3";

        ask(port, "GET //a/../b", chain, "X-Real-IP: 192.0.2.2", "X-Forwarded-Proto: https", "Remote-User: anna");
        assertThat(received.client().getHostAddress()).isEqualTo("192.0.2.2");
        assertThat(received.secure()).isTrue();
        assertThat(received.target()).isEqualTo("//a/../b");
        assertThat(received.header("Remote-User")).contains("anna");
        assertThat(received.headers()).hasSize(5);

        ask(port, "GET /", chain);
        assertThat(received.client().getHostAddress()).isEqualTo("192.0.2.3");
    }

    @Test
    void aDirectoryWhoseDiskHangsHoldsUpNothingElse() throws IOException {
        serve(files("/hung"));
        await().until(disk::hasQueuedThreads);

        serve(socket());
        await().until(() -> !local.failing().isEmpty());
        listen();
        await().until(() -> local.failing().isEmpty());
        assertThat(ask(proxyTo(serve(files("/moved"))), "GET /").body()).isEqualTo("/moved");
    }

    @Test
    void aSocketWhoseDiskHangsHoldsUpNeitherItsOpenConnectionsNorOtherSockets() throws IOException {
        ServerSocketChannel application = listen();
        BlockingQueue<Runnable> lookups = new LinkedBlockingQueue<>();
        LocalEndpoint slow = new SocketEndpoint(
                socket(),
                new ApplicationProblem("slow", () -> false),
                lookups::add,
                closing(Worker.named("timer")),
                () -> {});
        int port = proxyTo(Transport.AUTO, EndpointProtocol.RAW);
        proxy.addLocalEndpoints(address -> Optional.of(slow));
        apply(EndpointProtocol.RAW, new EndpointSpec(new InetSocketAddress("127.0.0.1", 1), CONTENT));
        RawHttp open = closing(new RawHttp(port));
        await().until(lookups::poll, Objects::nonNull).run();
        SocketChannel accepted = closing(application.accept());

        closing(new RawHttp(port));
        closing(new RawHttp(port));
        await().until(() -> !lookups.isEmpty());
        accepted.write(ISO_8859_1.encode("later"));
        assertThat(open.bytes(5)).isEqualTo("later");
        RawHttp other = closing(new RawHttp(proxyTo(Transport.AUTO, EndpointProtocol.RAW, serve(socket()))));
        closing(application.accept()).write(ISO_8859_1.encode("other"));
        assertThat(other.bytes(5)).isEqualTo("other");
        assertThat(lookups).as("the threads that wait for the disk").hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void aConnectionToASocketIsReusedAndUpgraded(Transport transport) throws IOException {
        ServerSocketChannel application = listen();
        RawHttp client = closing(new RawHttp(proxyTo(transport, EndpointProtocol.HTTP, serve(socket()))));
        client.begin("GET /");
        SocketChannel accepted = closing(application.accept());
        answer(accepted, OK);
        assertThat(client.reply().body()).isEqualTo("ok");

        client.begin("GET /", "Connection: Upgrade", "Upgrade: websocket");
        answer(accepted, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nping");
        assertThat(client.head().status()).isEqualTo(101);
        assertThat(client.bytes(4)).isEqualTo("ping");
        client.send("pong");
        assertThat(read(accepted, 4)).isEqualTo("pong");
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void aTcpSessionWithASocketSurvivesAHalfClose(Transport transport) throws IOException {
        ServerSocketChannel application = listen();
        var address = new InetSocketAddress("127.0.0.1", proxyTo(transport, EndpointProtocol.RAW, serve(socket())));
        // With NIO, Netty closes a Unix socket at the end of its input, so only the client can finish first.
        boolean epoll = transport == Transport.AUTO && SocketApi.EPOLL.missing() == null;
        for (int first : epoll ? List.of(0, 1) : List.of(0)) {
            SocketChannel[] sides = {closing(SocketChannel.open(address)), closing(application.accept())};
            for (int side : List.of(first, 1 - first)) {
                sides[side].write(ISO_8859_1.encode("bye"));
                sides[side].shutdownOutput();
                assertThat(read(sides[1 - side], 4)).isEqualTo("bye");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void aSocketMaySpeakHttp2(Transport transport) throws IOException {
        ServerSocketChannel application = listen();
        SocketChannel origin =
                closing(SocketChannel.open(new InetSocketAddress("127.0.0.1", proxyTo(serve(files("/one"))))));
        RawHttp client = closing(new RawHttp(proxyTo(transport, EndpointProtocol.H2C, serve(socket()))));
        client.begin("POST /", "Transfer-Encoding: chunked");
        client.send("2\r\nab\r\n0\r\n\r\n");
        SocketChannel accepted = closing(application.accept());
        copy(accepted, origin);
        copy(origin, accepted);
        assertThat(client.reply().body()).isEqualTo("/oneab");
    }

    private static void copy(SocketChannel from, SocketChannel to) {
        var unused = Worker.callOnce("copy", () -> {
            for (ByteBuffer bytes = ByteBuffer.allocate(1024); from.read(bytes) > 0; bytes.clear()) {
                to.write(bytes.flip());
            }
            return true;
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void healthChecksDialTheSocket(Transport transport) throws IOException {
        ServerSocketChannel application = listen();
        endpointPolicy =
                endpointPolicy.with(Optional.of(new HealthCheckSpec("/up", Duration.ofMillis(100), PATIENCE, 1, 1)));
        proxyTo(transport, EndpointProtocol.HTTP, serve(socket()));
        answer(closing(application.accept()), OK.replace("200", "503"));
        await().untilAsserted(() -> assertThat(proxy.unhealthy())
                .anyMatch(endpoint -> endpoint.reason().contains("returned 503")));
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "NIO"})
    void aLinkOutOfTheAllowedDirectoriesIsNotDialled(Transport transport) throws IOException {
        ServerSocketChannel foreign = listen();
        Path allowed = Files.createDirectory(directory.resolve("allowed"));
        var link = new LocalTarget.UnixSocket(
                Files.createSymbolicLink(allowed.resolve("s"), socket().path()), AllowedDirs.of(List.of(allowed)));

        assertThat(ask(proxyTo(transport, EndpointProtocol.HTTP, serve(link)), "GET /")
                        .status())
                .isEqualTo(502);
        foreign.configureBlocking(false);
        assertThat(foreign.accept()).isNull();
    }

    /** Answers with the path of its directory, followed by the request body. */
    private final class Echo implements DirectoryServer {
        private final String path;

        Echo(String path) {
            this.path = path;
        }

        @Override
        public String label() {
            return path;
        }

        @Override
        public void respond(Call call) {
            received = call.request();
            collect(call, path);
        }

        private void collect(Call call, String text) {
            call.read(part -> {
                if (part.hasRemaining()) {
                    collect(call, text + ISO_8859_1.decode(part));
                } else {
                    call.sendHead(status, List.of(), text.length());
                    call.write(ISO_8859_1.encode(text));
                }
            });
        }

        @Override
        public Optional<Problem> checkPaths() {
            if (path.equals("/hung")) {
                disk.acquireUninterruptibly();
            }
            return Optional.empty();
        }

        @Override
        public boolean isFailing() {
            return false;
        }

        @Override
        public Optional<Problem> problem() {
            return Optional.empty();
        }

        @Override
        public void close() {}
    }
}
