package io.scrimplb.app.it.forwarding;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Provokes every value of {@code X-Scrimp-Error}. */
@Tag(Part.SCENARIOS)
class ErrorHeaderIT {
    /** These end a connection or a response that has begun, so there is no header in which to name them. */
    private static final Set<ErrorCause> WITHOUT_RESPONSE = Set.of(
            ErrorCause.BAD_PROXY_HEADER,
            ErrorCause.CLIENT_ABORTED,
            ErrorCause.CLIENT_CONNECTIONS,
            ErrorCause.CONNECTION_LIMIT,
            ErrorCause.GRPC_ERROR,
            ErrorCause.NO_ANSWER,
            ErrorCause.RESPONSE_CUT,
            ErrorCause.TUNNEL_IDLE);

    private static final String HASH = "$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Set<String> provoked = new TreeSet<>();
    private final SoftAssertions softly = new SoftAssertions();
    private final Semaphore stalled = new Semaphore(0);
    private int port = Ports.listen();
    private TestEndpoint origin;

    @Test
    void everyErrorNamesItsCauseAndIsOnTheTroubleshootingPage() throws Exception {
        origin = rig.closing(TestEndpoint.of((request, in, out) -> {
            switch (request.target()) {
                case "/reset" -> out.close();
                case "/garbage" -> out.write("garbage\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                case "/stall" -> {
                    stalled.release();
                    var unused = in.readAllBytes();
                }
                case "/missing" ->
                    out.write(
                            "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                default -> TestEndpoint.reply(out, "hello");
            }
        }));
        Site.Balancer balancer = startBalancer();
        provokeWithInvalidRequests();
        provokeFilters(balancer);
        provokeEndpoints();
        provokeFileServer();
        provokeEmbeddedProxy();

        softly.assertAll();
        assertThat(provoked)
                .containsAll(Stream.of(ErrorCause.values())
                        .filter(cause -> !WITHOUT_RESPONSE.contains(cause))
                        .map(ErrorCause::label)
                        .toList());
        assertThat(Files.readString(Path.of("docs/how-to/troubleshooting.md")))
                .contains(provoked.stream().map(cause -> "`" + cause + "`").toList());
    }

    private Site.Balancer startBalancer() throws IOException {
        Path files = Files.createDirectory(directory.resolve("www"));
        Files.writeString(files.resolve("a.txt"), "a");
        Files.writeString(files.resolve(".env"), "secret");
        Files.writeString(Files.createDirectory(files.resolve("denied")).resolve(".htaccess"), "Require all denied");
        String app = "port: " + origin.port();
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        List<String> applications = List.of(
                "app, " + app,
                "divided, paths: /admin, password: 'anna:" + HASH + "', " + app,
                "small, body-bytes: 1k, " + app,
                "limited, filters: [{rate-limit: {requests: 1, per: 1h}}], " + app,
                "lan, allow: 192.0.2.0/24, " + app,
                "sso, login: sso, " + app,
                "hidden, filters: [{respond: 404}], " + app,
                "gone, filters: [{respond: 410}], " + app,
                "paused, " + app,
                "slow, timeouts: {first-byte: 200ms}, " + app,
                "busy, max-in-flight: 1, queue-size: 0, " + app,
                "empty, weight: 0, queue-size: 0, " + app,
                "down, port: " + RefusingAddress.portForLater(),
                "silent, timeouts: {connect: 200ms}, port: " + silentPort(),
                "tls, protocol: https, port: " + plainTextPort(),
                "files, files: " + files);
        StringBuilder yaml = new StringBuilder();
        for (String application : applications) {
            String host = application.split(",", -1)[0].replace("divided", "app");
            yaml.append("- {name: %s, domains: %s.test, listen-port: %d}\n".formatted(application, host, port));
        }
        Files.writeString(apps.resolve("all.yaml"), yaml);
        Site.Balancer balancer = new Site(rig, directory).balancer(config -> {
            var own = config.putObject("load-balancer-config")
                    .put("state-dir", directory.resolve("state").toString())
                    .put("allowed-listen-ports", Integer.toString(port))
                    .put("trusted-proxies", "127.0.0.9");
            own.putObject("timeouts").put("client-header", "1s").put("client-idle", "1s");
            config.putObject("backend-config")
                    .put("application-config-dir", apps.toString())
                    .put("allowed-dirs", directory.toString());
        });
        Waiting.routed(port, "app.test", "hello");
        return balancer;
    }

    /** Returns a port whose backlog is full, so that the kernel ignores further connections. */
    private int silentPort() throws IOException {
        ServerSocket server = rig.closing(new ServerSocket(0, 1, LOOPBACK));
        try {
            while (true) {
                rig.closing(new Socket()).connect(server.getLocalSocketAddress(), 200);
            }
        } catch (SocketTimeoutException full) {
            return server.getLocalPort();
        }
    }

    /** Returns a port that greets each connection in plain text. */
    private int plainTextPort() throws IOException {
        ServerSocket server = rig.closing(new ServerSocket(0, 50, LOOPBACK));
        var greeter = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket socket = server.accept()) {
                    TestEndpoint.reply(socket.getOutputStream(), "hello");
                    var unused = socket.getInputStream().readAllBytes();
                } catch (IOException ended) {
                    // The load balancer has given up, or the test is over.
                }
            }
        });
        greeter.setDaemon(true);
        greeter.start();
        return server.getLocalPort();
    }

    private void provokeWithInvalidRequests() throws IOException {
        expect("400 bad-request", send("GET / HTTP/1.1\r\n\r\n"));
        expect("417 bad-request", ask("GET /", "app", "Expect: nothing"));
        expect("400 ambiguous-path", ask("GET /public/..;/admin", "app"));
        expect("404 unknown-host", ask("GET /", "unknown"));
        expect("414 target-too-long", ask("GET /" + "a".repeat(33_000), "app"));
        expect("431 head-too-large", ask("GET /", "app", "Cookie: " + "a".repeat(33_000)));
        expect("421 misdirected", ask("GET https://app.test/", "app"));
        expect("505 version-not-supported", send("GET / HTTP/4.0\r\nHost: app.test\r\n\r\n"));
        expect("508 loop-detected", ask("GET /", "app", "CDN-Loop: scrimp" + ", scrimp".repeat(30)));
        expect("408 header-timeout", send("GET / HTTP/1.1\r\nHost: "));
        expect("408 client-timeout", ask("POST /stall", "app", "Content-Length: 1"));
    }

    private void provokeFilters(Site.Balancer balancer) throws Exception {
        expect("401 unauthorized", ask("GET /admin", "app"));
        expect("403 not-allowed", ask("GET /", "lan"));
        expect("413 body-too-large", ask("POST /", "small", "Content-Length: 2000"));
        expect("200 null", ask("GET /", "limited"));
        expect("429 rate-limit", ask("GET /", "limited"));
        expect("503 login-unavailable", ask("GET /", "sso"));
        expect("404 not-found", ask("GET /", "hidden"));
        expect("410 refused", ask("GET /", "gone"));

        command(balancer, "maintenance", "paused", "on");
        expect("503 maintenance", ask("GET /", "paused"));
        command(balancer, "remove", "lan");
        expect("503 closed", ask("GET /", "lan"));
        command(balancer, "ban", "203.0.113.7");
        Socket proxy = rig.closing(new Socket(LOOPBACK, port, InetAddress.getByName("127.0.0.9"), 0));
        expect("403 banned", write(proxy, head("GET /", "app", "X-Forwarded-For: 203.0.113.7")));
    }

    private void command(Site.Balancer balancer, String... arguments) throws Exception {
        Scrimp command = rig.scrimp(Stream.concat(
                                Stream.of(arguments),
                                Stream.of("-c", balancer.file().toString()))
                        .toArray(String[]::new))
                .start();
        assertThat(command.awaitExit()).as(command::report).isZero();
    }

    private void provokeEndpoints() throws Exception {
        expect("404 null", ask("GET /missing", "app"));
        expect("502 upstream-reset", ask("POST /reset", "app"));
        expect("502 bad-response", ask("POST /garbage", "app"));
        expect("502 connect-failed", ask("GET /", "down"));
        expect("502 upstream-tls", ask("GET /", "tls"));
        expect("504 connect-timeout", ask("GET /", "silent"));
        expect("504 upstream-timeout", ask("GET /stall", "slow"));
        expect("503 no-endpoint", ask("GET /", "empty"));
        stall("busy");
        expect("503 overloaded", ask("GET /", "busy"));
    }

    /** Sends a request, and waits until it has reached the origin, which does not answer it. */
    private Socket stall(String host, String... headers) throws IOException {
        stalled.drainPermits();
        Socket socket = ask("GET /stall", host, headers);
        Waiting.until("the request has arrived", stalled::tryAcquire);
        return socket;
    }

    private void provokeFileServer() throws IOException {
        var missing = expect("404 not-found", ask("GET /missing", "files"));
        var hidden = expect("404 not-found", ask("GET /.env", "files"));
        assertThat(hidden.headers().keySet()).isEqualTo(missing.headers().keySet());
        assertThat(hidden.body()).isEqualTo(missing.body());
        expect("403 refused", ask("GET /denied/", "files"));
        expect("405 refused", ask("DELETE /a.txt", "files"));
        expect("412 refused", ask("GET /a.txt", "files", "If-Match: \"other\""));
        expect("416 refused", ask("GET /a.txt", "files", "Range: bytes=5-"));
        Files.move(directory.resolve("www"), directory.resolve("moved"));
        expect("503 file-unavailable", ask("GET /other", "files"));
    }

    /** No configuration leads to these causes, or only for a moment. */
    private void provokeEmbeddedProxy() throws IOException {
        ProxyEngine proxy = rig.closing(ProxyEngine.create(ProxyOptions.defaults()));
        List<ListenerSpec> listeners = List.of(new HttpListenerSpec("web", new InetSocketAddress(LOOPBACK, 0)));
        assertThat(proxy.apply(ProxySpec.of(listeners, List.of(), List.of()))).isEmpty();
        port = proxy.boundListeners().get("web").getPort();
        expect("503 no-applications", ask("GET /", "app"));

        RequestFilter failing = request -> {
            throw new IllegalStateException("this filter fails on purpose");
        };
        var endpoint = new EndpointSpec(new InetSocketAddress(LOOPBACK, origin.port()));
        List<UpstreamSpec> upstreams = List.of(
                new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoint)),
                UpstreamSpec.local("failing", failing),
                UpstreamSpec.local("invalid", new AllowSpec(List.of("no network"))));
        List<RouteSpec> routes = upstreams.stream()
                .map(upstream -> new RouteSpec("web", upstream.name() + ".test", "/", upstream.name()))
                .toList();
        var patient = new TimeoutSpec(PATIENCE, PATIENCE, PATIENCE, PATIENCE, PATIENCE, PATIENCE, PATIENCE);
        var unused =
                proxy.apply(new ProxySpec(0, listeners, routes, upstreams, LimitSpec.defaults(), patient, List.of()));
        expect("500 internal", ask("GET /", "failing"));
        expect("503 bad-filter", ask("GET /", "invalid"));

        Socket large = stall("app", "Cookie: " + "a".repeat(30_000));
        long all = proxy.memory().limit(Area.HEAP) - 20_000;
        proxy.memory().reserveHeap(all);
        expect("503 memory-limit", large);
        proxy.memory().reserveHeap(0);

        // The routes of a closed port are kept for a while, and each attempt uses up one unfinished request.
        Deque<Socket> unfinished = new ArrayDeque<>();
        for (int i = 0; i < 100; i++) {
            unfinished.add(send("GET / HTTP/1.1\r\nHost: app.test\r\n"));
        }
        expect("200 null", ask("GET /", "app"));
        await().pollInterval(Duration.ofMillis(250)).until(() -> {
            assertThat(proxy.apply(new ProxySpec(
                            0,
                            List.of(),
                            List.of(),
                            upstreams.subList(0, 1),
                            LimitSpec.defaults(),
                            patient,
                            List.of())))
                    .isEmpty();
            return HttpClientConnection.receive(
                                    write(unfinished.remove(), "\r\n").getInputStream())
                            .status()
                    != 200;
        });
        expect("503 listener-gone", write(unfinished.remove(), "\r\n"));
    }

    private static String head(String request, String host, String... headers) {
        List<String> lines = new ArrayList<>(List.of(request + " HTTP/1.1", "Host: " + host + ".test"));
        lines.addAll(List.of(headers));
        return String.join("\r\n", lines) + "\r\n\r\n";
    }

    private Socket ask(String request, String host, String... headers) throws IOException {
        return send(head(request, host, headers));
    }

    private Socket send(String text) throws IOException {
        return write(rig.closing(new Socket(LOOPBACK, port)), text);
    }

    private static Socket write(Socket socket, String text) throws IOException {
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private HttpClientConnection.Reply expect(String statusAndCause, Socket socket) throws IOException {
        HttpClientConnection.Reply reply = HttpClientConnection.receive(socket.getInputStream());
        String cause = reply.headers().get("x-scrimp-error");
        softly.assertThat(reply.status() + " " + cause).isEqualTo(statusAndCause);
        if (cause != null) {
            provoked.add(cause);
        }
        return reply;
    }
}
