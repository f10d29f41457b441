package io.scrimplb.app.it.fleet;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.platform.process.handover.HandoverState;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Trees of load balancers in this process. Applications announce themselves at the admin address of a leaf. */
@Tag(Part.SCENARIOS)
class TreeIT {

    private static final String CLIENT = "X-Forwarded-For: 198.51.100.1, 203.0.113.9\r\n";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final String leafSecret = ClusterSecret.generate().reveal();
    private int started;

    private record Level(LoadBalancer balancer, InetSocketAddress address, Admin admin) {
        int port() {
            return address.getPort();
        }
    }

    /** The second leaf is always reached directly, so that each kind of child stands beside the other. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void threeLevelsServeAsOneLoadBalancerDoes(boolean tunnels) throws Exception {
        String secret = ClusterSecret.generate().reveal();
        Consumer<ObjectNode> secured = config -> {
            if (tunnels) {
                config.put("cluster-secret", secret);
            }
        };
        Function<String, Consumer<ObjectNode>> tunnel = mode -> config -> {
            if (tunnels) {
                settings(config)
                        .withObjectProperty("parents")
                        .put("cluster-secret", secret)
                        .put("tunnel", mode);
            }
        };
        Consumer<ObjectNode> behindAProxy = secured.andThen(
                config -> settings(config).putArray("trusted-proxies").add("127.0.0.1/32"));
        Level top = start("top", null, behindAProxy);
        Level secondTop = start("top", null, behindAProxy);
        start("middle", "top", secured.andThen(tunnel.apply("auto")));
        Level leaf =
                start("leaf", "middle", tunnel.apply("on").andThen(config -> config.put("cluster-secret", leafSecret)));
        Level secondLeaf = start("second-leaf", "middle", tunnel.apply("off"));

        oneClientAndOneRequest(top, leaf);
        Waiting.until(
                "the status has it", () -> !top.admin().endpoints("mirror").isEmpty());
        assertThat(top.admin().endpoints("mirror")).singleElement().matches(at -> at.startsWith("[100:") == tunnels);
        limitsCountAtTheTopOnly(top, secondTop, leaf);
        strangersCannotUseThePortsForParents(leaf, tunnels ? "127.0.0.1" : "127.0.0.9");
        theTopDecidesAboutVersions(top, leaf, secondLeaf);
        aClientStaysAtItsEndpoint(top, leaf, secondLeaf);
        rawTcpKnowsItsClient(top, leaf);
        rawTcpAndWebSocketsPassUnchanged(top, leaf);
        theTopLearnsThatAnApplicationHasStopped(top, leaf);
        aSlowClientSlowsTheApplication(top, leaf);
        applicationsThatSpeakHttp2OrTls(top, leaf);
        anApplicationBehindATunnel(top, leaf);
        aPurgeAtTheTopNamesTheChild(top, leaf);
        aChildDrainsWithoutALostRequest(top, leaf, secondLeaf);
    }

    private void aPurgeAtTheTopNamesTheChild(Level top, Level leaf) throws Exception {
        announce(leaf, "cached", named("page"), "\"cache\": \"1h\"");
        Waiting.until(
                "routed",
                () -> request(top.address(), "GET", "cached.test", CLIENT).status() == 200);

        HttpResponse<String> refusal = Operator.send(HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + top.admin().port() + "/api/v1/cache/cached/purge"))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build());

        assertThat(refusal.statusCode()).isEqualTo(409);
        assertThat(refusal.body()).contains("cached is served through ", "run 'scrimp cache purge cached' there");
        admin(leaf, "POST", "cache/cached/purge", "");
    }

    @Test
    void onlyTheLeafCachesAndItsLastCopiesReachTheTop() throws Exception {
        Level top = start("top", null, config -> settings(config).put("cache", "1h"));
        start("leaf", "top", config -> config.put("cluster-secret", leafSecret));
        TestEndpoint blog = rig.closing(TestEndpoint.named("blog"));
        TestEndpoint shop = rig.closing(TestEndpoint.named("shop"));
        Path file = new Site(rig, directory.resolve("leaf")).backendFile(config -> {
            config.put("cluster-name", "leaf").put("cluster-secret", leafSecret).put("tunnel", "on");
            var applications = config.putArray("applications");
            applications
                    .addObject()
                    .put("name", "blog")
                    .put("port", blog.port())
                    .put("domains", "blog.test")
                    .put("cache", "1h");
            applications
                    .addObject()
                    .put("name", "shop")
                    .put("port", shop.port())
                    .put("domains", "shop.test");
        });
        Scrimp backend = rig.scrimp("backend", "-c", file.toString()).start();
        Waiting.routed(top.port(), "blog.test", "blog");
        Waiting.routed(top.port(), "shop.test", "shop");
        assertThat(request(top.address(), "GET", "shop.test", "").headers()).doesNotContainKey("cache-status");

        backend.kill();
        Waiting.until("the top has noticed", () -> top.admin().endpoints("shop").isEmpty());
        Waiting.until(
                "the top says that it is down",
                () -> top.admin()
                        .status()
                        .path("problems")
                        .valueStream()
                        .map(Object::toString)
                        .anyMatch(problem -> problem.contains("application-down") && problem.contains("blog")));

        HttpClientConnection.Reply copy = request(top.address(), "GET", "blog.test", "");
        assertThat(copy.body()).isEqualTo("blog");
        assertThat(copy.headers().get("cache-status")).containsOnlyOnce("hit");
    }

    private void oneClientAndOneRequest(Level top, Level leaf) throws Exception {
        TestEndpoint mirror = rig.closing(TestEndpoint.of(
                (request, in, out) -> TestEndpoint.reply(out, new TreeMap<>(request.headers()).toString())));
        announce(leaf, "mirror", mirror.port(), """
                "traceparent": true,
                "filters": [{"allow": ["203.0.113.0/24"]}, {"headers": {"response": {"add": {"X-Once": "1"}}}}]""");
        Waiting.until(
                "routed",
                () -> request(top.address(), "GET", "mirror.test", CLIENT).status() == 200);

        String trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        HttpClientConnection.Reply reply = request(
                top.address(),
                "GET",
                "mirror.test",
                CLIENT + "X-Forwarded-Proto: https\r\nX-Request-Id: mine\r\ntraceparent: " + trace + "\r\n");
        assertThat(reply.body())
                .contains(
                        "x-forwarded-for=203.0.113.9,",
                        "x-forwarded-proto=https",
                        "x-forwarded-port=443",
                        "x-request-id=mine",
                        "traceparent=" + trace,
                        "cdn-loop=scrimp, scrimp-child, scrimp-child");
        assertThat(reply.headers()).containsEntry("x-once", "1");
        assertThat(request(top.address(), "GET", "mirror.test", "").status())
                .as("another client")
                .isEqualTo(403);
    }

    /** The leaf is a cluster of its own, so it knows nothing of what a client has used at the top. */
    private void limitsCountAtTheTopOnly(Level top, Level secondTop, Level leaf) throws Exception {
        announce(leaf, "limited", named("limited"), "\"rate-limit\": {\"requests\": 2, \"per\": \"1h\"}");
        assertTwoRequestsPass(top, "");
        assertTwoRequestsPass(leaf, "");
        // Another client, because the two at the top count together.
        assertTwoRequestsPass(secondTop, CLIENT);
    }

    private void assertTwoRequestsPass(Level at, String headers) throws Exception {
        Waiting.until("routed", () -> !at.admin().endpoints("limited").isEmpty());
        for (int status : List.of(200, 200, 429)) {
            assertThat(request(at.address(), "GET", "limited.test", headers).status())
                    .isEqualTo(status);
        }
    }

    private void strangersCannotUseThePortsForParents(Level leaf, String from) throws Exception {
        int port = leaf.balancer().listeners().entrySet().stream()
                .filter(entry -> entry.getKey().startsWith("parents-"))
                .findFirst()
                .orElseThrow()
                .getValue()
                .getPort();
        try (Socket stranger = new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName(from), 0)) {
            stranger.setSoTimeout(30_000);
            assertThat(stranger.getInputStream().read()).isEqualTo(-1);
        }
        assertThat(request(leaf.address(), "GET", "mirror.test", CLIENT).status())
                .as("a parent's address is not trusted at the ports for clients")
                .isEqualTo(403);
    }

    private void theTopDecidesAboutVersions(Level top, Level leaf, Level secondLeaf) throws Exception {
        announce(leaf, "catalog-1.0.0", named("1"), "");
        Waiting.routed(top.port(), "catalog.test", "1");
        announce(leaf, "catalog-2.0.0", named("2"), "");
        announce(secondLeaf, "catalog-2.0.0", named("2"), "");
        Waiting.until(
                "both versions are at the top",
                () -> top.admin().endpoints("catalog").size() == 2);
        assertThat(answers(top, "catalog.test", "")).containsOnly("1");

        admin(top, "POST", "applications/catalog/promote?version=2.0.0", "");
        Waiting.routed(top.port(), "catalog.test", "2");
        assertThat(answers(top, "catalog.test", "")).containsOnly("2");
        assertThat(answers(leaf, "catalog.test", ""))
                .as("the leaf's own clients")
                .containsOnly("1");
    }

    private void aClientStaysAtItsEndpoint(Level top, Level leaf, Level secondLeaf) throws Exception {
        String sticky = "\"balance\": \"round-robin\", \"sticky\": true";
        announce(leaf, "cart-1.0.0", named("a"), sticky);
        announce(secondLeaf, "cart-1.0.0", named("b"), sticky);
        Waiting.until("both are used", () -> answers(top, "cart.test", "").equals(Set.of("a", "b")));
        List<String> set = request(top.address(), "GET", "cart.test", "")
                .headers()
                .getOrDefault("set-cookie", "")
                .lines()
                .map(line -> line.substring(0, line.indexOf(';')))
                .toList();
        assertThat(set)
                .extracting(cookie -> cookie.substring(0, cookie.indexOf('=')))
                .containsOnly("scrimp-cart", "scrimp-cart~1", "scrimp-cart~2");
        assertThat(answers(top, "cart.test", "Cookie: " + String.join("; ", set) + "\r\n"))
                .hasSize(1);
    }

    /** All levels open the listen port, so each has another address for it. */
    private void rawTcpKnowsItsClient(Level top, Level leaf) throws Exception {
        ServerSocket server = rig.closing(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        int port = Ports.listen();
        admin(
                leaf,
                "PUT",
                "announcements/db?lease=10m",
                "{\"application-port\": " + server.getLocalPort()
                        + ", \"protocol\": \"tcp\", \"proxy-protocol\": \"v1\", \"listen-port\": " + port + "}");
        Waiting.until("the top listens", () -> top.balancer().listeners().containsKey("" + port));
        try (Socket client =
                new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName("127.0.0.77"), 0)) {
            client.setSoTimeout(30_000);
            server.setSoTimeout(30_000);
            String header = "";
            // The health checks of each level connect too, and some close at once.
            while (!header.contains("127.0.0.77")) {
                try (Socket accepted = server.accept()) {
                    header = HttpClientConnection.line(accepted.getInputStream());
                    accepted.getOutputStream().write('!');
                } catch (SocketException | EOFException check) {
                    header = "";
                }
            }
            assertThat(header).isEqualTo("PROXY TCP4 127.0.0.77 127.0.0.1 " + client.getLocalPort() + " " + port);
            assertThat(client.getInputStream().read()).isEqualTo('!');
        }
    }

    private void rawTcpAndWebSocketsPassUnchanged(Level top, Level leaf) throws Exception {
        int echo = rig.closing(TestEndpoint.of((request, in, out) -> {
                    out.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
                    out.write(request.method().equals("GET") ? in.read() : 0);
                }))
                .port();
        int raw = Ports.listen();
        announce(leaf, "echo", echo, "");
        admin(
                leaf,
                "PUT",
                "announcements/raw?lease=10m",
                "{\"application-port\": " + echo + ", \"protocol\": \"tcp\", \"listen-port\": " + raw + "}");
        Waiting.until("the top listens", () -> top.balancer().listeners().containsKey("" + raw));
        for (int port : List.of(top.port(), raw)) {
            try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
                client.setSoTimeout(30_000);
                client.getOutputStream()
                        .write("GET / HTTP/1.1\r\nHost: echo.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
                assertThat(HttpClientConnection.line(client.getInputStream())).contains("101");
                HttpClientConnection.headers(client.getInputStream());
                client.getOutputStream().write('!');
                assertThat(client.getInputStream().read()).isEqualTo('!');
            }
        }
    }

    private void theTopLearnsThatAnApplicationHasStopped(Level top, Level leaf) throws Exception {
        admin(
                leaf,
                "PUT",
                "announcements/dead?lease=10m",
                "{\"application-port\": " + Ports.any()
                        + ", \"domains\": [\"dead.test\"], \"health\": {\"interval\": \"1s\", \"down\": 1}}");
        Waiting.until(
                "it is unhealthy at the top",
                () -> top.admin().get("/api/v1/applications/dead").body().contains("\"unhealthy\""));
        assertThat(request(top.address(), "GET", "mirror.test", CLIENT).status())
                .as("the child's other applications")
                .isEqualTo(200);
    }

    private void aSlowClientSlowsTheApplication(Level top, Level leaf) throws Exception {
        int size = 80 << 20;
        AtomicLong written = new AtomicLong();
        announce(
                leaf,
                "big",
                rig.closing(TestEndpoint.of((request, in, out) -> {
                            if (!request.target().equals("/download")) {
                                // A load balancer checks an endpoint that answers slowly.
                                TestEndpoint.reply(out, "checked");
                                return;
                            }
                            out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n")
                                    .getBytes(StandardCharsets.US_ASCII));
                            for (byte[] piece = new byte[1 << 16];
                                    written.get() < size;
                                    written.addAndGet(piece.length)) {
                                out.write(piece);
                            }
                        }))
                        .port(),
                "");
        Waiting.until("routed", () -> !top.admin().endpoints("big").isEmpty());
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), top.port())) {
            client.setSoTimeout(30_000);
            client.getOutputStream()
                    .write("GET /download HTTP/1.0\r\nHost: big.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            AtomicLong seen = new AtomicLong();
            Awaitility.await()
                    .atMost(PATIENCE)
                    .during(Duration.ofMillis(300))
                    .until(() -> written.get() > 0 && seen.getAndSet(written.get()) == written.get());
            Figures.tell("bytes on the way through three levels to a client that reads nothing", "" + written.get());
            assertThat(written.get()).isLessThan(size);
            assertThat(client.getInputStream().transferTo(OutputStream.nullOutputStream()))
                    .isGreaterThan(size);
        }
    }

    /** A further load balancer plays the application, since it speaks both. */
    private void applicationsThatSpeakHttp2OrTls(Level top, Level leaf) throws Exception {
        int plain = Ports.listen();
        int secure = Ports.listen();
        InetAddress here = InetAddress.getLoopbackAddress();
        rig.closing(ProxyEngine.create(ProxyOptions.defaults()))
                .apply(new ProxySpec(
                        1,
                        List.of(
                                new HttpListenerSpec("h2c", new InetSocketAddress(here, plain)),
                                new HttpListenerSpec(
                                        "https", new InetSocketAddress(here, secure), true, OptionalInt.empty())),
                        List.of(new RouteSpec("h2c", "*", "/", "app"), new RouteSpec("https", "*", "/", "app")),
                        List.of(new UpstreamSpec(
                                "app",
                                BalancePolicy.P2C,
                                List.of(new EndpointSpec(
                                        "app", new InetSocketAddress(here, named("modern")), 1, false)))),
                        new TlsSpec(
                                List.of(TestCluster.NO_CERTIFICATES.fallback().get()), List.of(), List.of()),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of()));
        announce(leaf, "h2c", plain, "\"protocol\": \"h2c\"");
        announce(leaf, "https", secure, "\"protocol\": \"https\", \"backend-tls\": {\"insecure\": true}");

        Waiting.routed(top.port(), "h2c.test", "modern");
        Waiting.routed(top.port(), "https.test", "modern");
    }

    private void anApplicationBehindATunnel(Level top, Level leaf) throws Exception {
        TestEndpoint mirror = rig.closing(TestEndpoint.of(
                (request, in, out) -> TestEndpoint.reply(out, request.headers().getOrDefault("x-forwarded-for", ""))));
        Site site = new Site(rig, directory.resolve("leaf"));
        ObjectNode config = site.member(0)
                .put("cluster-name", "leaf")
                .put("cluster-secret", leafSecret)
                .put("admin-address", "off");
        ObjectNode home = config.putObject("backend-config")
                .put("tunnel", "on")
                .putArray("applications")
                .addObject()
                .put("name", "home")
                .put("application-port", mirror.port());
        home.putArray("domains").add("home.test");
        site.embeddedBackend(site.write("home.json", config));

        Waiting.until(
                "served",
                () -> request(top.address(), "POST", "home.test", CLIENT).body().equals("203.0.113.9"));
        Waiting.until("the status has it", () -> !leaf.admin().endpoints("home").isEmpty());
        assertThat(leaf.admin().endpoints("home")).singleElement().asString().startsWith("[100:");
        mirror.close();
        Waiting.until(
                "the top hears that it has stopped",
                () -> request(top.address(), "GET", "home.test", "").status() != 200
                        && top.admin().get("/api/v1/applications/home").body().contains("\"unhealthy\""));
    }

    private void aChildDrainsWithoutALostRequest(Level top, Level leaf, Level secondLeaf) throws Exception {
        announce(leaf, "shop", named("a"), "\"balance\": \"round-robin\"");
        announce(secondLeaf, "shop", named("b"), "\"balance\": \"round-robin\"");
        Waiting.until("both are used", () -> answers(top, "shop.test", "").equals(Set.of("a", "b")));
        try (Load load = new Load(top.port(), "shop.test", 200)) {
            Waiting.until("the load runs", () -> load.answered() > 20);
            assertThat(leaf.balancer().drain()).isTrue();
            long before = load.answered();
            Waiting.until("the load goes on", () -> load.answered() > before + 20);
            assertThat(load.failures()).isEmpty();
        }
    }

    @Test
    void aChildThatHasJoinedASiblingTakesRequestsFromItsParentsOnlyAfterItsStart() throws Exception {
        int shop = named("shop");
        Consumer<ObjectNode> serving = config -> {
            ObjectNode own =
                    settings(config).withArray("static-backends").addObject().put("name", "shop");
            own.putArray("domains").add("shop.test");
            own.putArray("address").add("127.0.0.1:" + shop);
        };
        Level top = start("top", null, config -> {});
        Level first = start("leaf", "top", serving);
        Waiting.routed(top.port(), "shop.test", "shop");

        start("leaf", "top", serving, proxy -> {
            assertThat(proxy.boundListeners()).isEmpty();
            Waiting.until(
                    "the top sees both",
                    () -> top.admin().status().path("members").size() == 3);
            Waiting.routed(top.port(), "shop.test", "shop");
        });

        Waiting.until("both are announced", () -> top.admin().endpoints("shop").size() == 2);
        assertThat(first.balancer().drain()).isTrue();
        assertThat(answers(top, "shop.test", "")).containsExactly("shop");
    }

    @Test
    void aChildGetsWhatItsTokenAllowsAndNothingMore() throws Exception {
        ClusterSecret secret = ClusterSecret.generate();
        int port = Ports.listen();
        int otherPort = Ports.listen();
        int bank = named("bank");
        Level top = start("top", null, config -> {
            config.put("cluster-secret", secret.reveal());
            ObjectNode own = settings(config)
                    .withArray("static-backends")
                    .addObject()
                    .put("name", "bank")
                    .put("listen-port", port);
            own.putArray("domains").add("bank.shop.test");
            own.putArray("address").add("127.0.0.1:" + bank);
        });
        String token = JoinToken.create(
                        secret,
                        Role.BACKEND,
                        new Claims(List.of("*.shop.test"), List.of(PortRange.of(port))),
                        Instant.now().plusSeconds(600))
                .reveal();
        Level child = start(
                "child",
                "top",
                config -> settings(config).withObjectProperty("parents").put("join-token", token));
        int evil = named("child");
        String at = ", \"listen-port\": " + port;
        announce(child, "foreign", evil, "\"weight\": 1" + at);
        announce(child, "port", evil, "\"domains\": [\"port.shop.test\"], \"listen-port\": " + otherPort);
        announce(child, "bank", evil, "\"domains\": [\"mine.shop.test\"], \"weight\": 1000" + at);
        announce(child, "login", evil, "\"domains\": [\"bank.shop.test\"], \"paths\": [\"/login\"]" + at);
        announce(child, "allowed", evil, "\"domains\": [\"www.shop.test\"]" + at);

        Waiting.routed(port, "www.shop.test", "child");
        Waiting.until(
                "the status has it", () -> !top.admin().endpoints("allowed").isEmpty());
        assertThat(HttpClientConnection.get(port, "foreign.test", "/").status()).isEqualTo(404);
        assertThat(HttpClientConnection.get(port, "bank.shop.test", "/").body()).isEqualTo("bank");
        assertThat(HttpClientConnection.get(port, "bank.shop.test", "/login").body())
                .as("a token grants all paths of its domains")
                .isEqualTo("child");
        assertThat(top.admin().endpoints("bank")).containsExactly("127.0.0.1:" + bank);
        assertThat(HttpClientConnection.get(port, "mine.shop.test", "/").status())
                .isEqualTo(404);
        assertThat(top.balancer().listeners()).doesNotContainKey("" + otherPort);
        assertThat(top.admin().status().path("members"))
                .extracting(member -> member.path("role").asText())
                .containsOnlyOnce("backend")
                .hasSize(2);
        assertThat(child.admin().status().toString())
                .as("it learns nothing of the parent's endpoints")
                .doesNotContain(":" + bank + "\"")
                .doesNotContain(token);
        Waiting.until("the child shows what is refused", () -> {
            String problems = child.admin().status().path("problems").toString();
            return Stream.of(
                            "foreign.test, which its join token does not allow",
                            "port " + otherPort + ", which its join token",
                            "because it has the same name as")
                    .allMatch(problems::contains);
        });
    }

    @Test
    void theProtectionOfTheTopCoversRewritesAndFallbacksOfAllLevels() throws Exception {
        assumeModules(FILES);
        Path files = Files.createDirectories(directory.resolve("site/assets")).getParent();
        Files.writeString(files.resolve("assets/a.css"), "style");
        Files.writeString(files.resolve("index.html"), "private");
        Level top = start("top", null, config -> {});
        Level middle = start("middle", "top", config -> {});
        Level leaf = start("leaf", "middle", config -> {});
        Site below = new Site(rig, directory.resolve("leaf"));
        below.embeddedBackend(below.backendFile(config -> {
            ObjectNode site = config.put("cluster-name", "leaf")
                    .putObject("backend-config")
                    .putArray("applications")
                    .addObject();
            site.put("name", "site").put("domains", "site.test");
            site.putObject("files").put("dir", files.toString()).put("fallback", "/index.html");
        }));
        TestEndpoint program =
                rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, request.target())));
        String nobody = "\"allow\": [\"192.0.2.0/24\"]";
        filters(top, "shop", "{\"when\": {\"paths\": [\"/admin\", \"/old/secret\"]}, " + nobody + "}");
        filters(top, "site", "{\"unless\": {\"paths\": \"/assets\"}, " + nobody + "}");
        filters(top, "moved", "{\"unless\": {\"paths\": \"/app/public\"}, " + nobody + "}");
        filters(top, "two-closed", "{" + nobody + "}");
        filters(middle, "chain", "{\"when\": {\"paths\": \"/x\"}, \"rewrite\": {\"path\": \"/admin\"}}");
        filters(top, "chain", "{\"when\": {\"paths\": \"/admin/users\"}, " + nobody + "}");
        announce(leaf, "shop", program.port(), """
                "filters": [{"when": {"paths": "/x"}, "rewrite": {"path": "/admin"}},
                            {"when": {"paths": "/old"}, "rewrite": {"path": "/new"}},
                            {"when": {"paths": "/y", "methods": "DELETE", "headers": {"X-Way": "in"}}, "rewrite": {"path": "/admin"}}]""");
        announce(leaf, "moved", program.port(), "\"paths\": \"/app\", \"filters\": [{\"rewrite\": {\"path\": \"/\"}}]");
        announce(
                leaf,
                "chain",
                program.port(),
                "\"filters\": [{\"when\": {\"suffixes\": \".do\"}, \"rewrite\": {\"path\": \"/run\"}}]");
        announce(leaf, "two-closed", program.port(), "");
        announce(
                leaf,
                "two-open",
                program.port(),
                "\"public\": true, \"paths\": \"/open\",  \"filters\": [{\"when\": {\"paths\": \"/open/x\"}, \"rewrite\": {\"path\": \"/admin\"}}]");
        announce(
                leaf,
                "two-other",
                named("other"),
                "\"public\": true, \"paths\": \"/other\",  \"filters\": [{\"rewrite\": {\"path\": \"/\"}}]");

        announce(
                leaf,
                "low-open",
                program.port(),
                "\"filters\": [{\"when\": {\"paths\": \"/x\"}, \"rewrite\": {\"path\": \"/admin\"}}]");
        announce(leaf, "low-closed", program.port(), "\"paths\": \"/admin\", \"filters\": [{" + nobody + "}]");

        filters(top, "steps", "{\"when\": {\"paths\": \"/a/secret\"}, " + nobody + "}");
        filters(middle, "steps", rewrite("/a", "/b"));
        announce(leaf, "steps", program.port(), "\"filters\": [" + rewrite("/b", "/c") + "]");

        // The leaf cannot describe this rewrite to its parents, so the top cannot tell which paths to protect.
        String from = "/" + "f".repeat(600);
        String to = "/" + "t".repeat(600);
        filters(top, "long", "{\"when\": {\"paths\": \"" + from + "/secret\"}, " + nobody + "}");
        announce(leaf, "long", program.port(), "\"filters\": [" + rewrite(from, to) + "]");
        announce(leaf, "plain", program.port(), "\"filters\": [" + rewrite(from, to) + "]");

        Map<String, String> expected = new TreeMap<>();
        expected.put("steps.test GET /a/page", "/c/page");
        expected.put("steps.test GET /b/secret", "403");
        expected.put("steps.test GET /c/secret", "403");
        expected.put("long.test GET " + to + "/secret", "503");
        expected.put("plain.test GET " + from, to);
        expected.put("low.test GET /page", "/page");
        expected.put("low.test GET /x", "403");
        expected.put("low.test GET /ADMIN", "403");
        expected.put("shop.test GET /plain", "/plain");
        expected.put("shop.test GET /admin", "403");
        expected.put("shop.test GET /x", "403");
        expected.put("shop.test POST /old/page", "/new/page");
        expected.put("shop.test GET /new/secret", "403");
        expected.put("shop.test GET /y", "/y");
        expected.put("shop.test DELETE /y", "403");
        expected.put("site.test GET /assets/a.css", "style");
        expected.put("site.test GET /assets/none", "403");
        expected.put("site.test GET /assets/none.css", "404");
        expected.put("moved.test GET /app/public/a", "/public/a");
        expected.put("moved.test GET /app/private", "403");
        expected.put("chain.test GET /x/list.do", "/run/admin/list.do");
        expected.put("chain.test GET /x/users/list.do", "403");
        expected.put("two.test GET /open/page", "/open/page");
        expected.put("two.test GET /open/x", "403");
        expected.put("two.test GET /other/page", "other");
        Awaitility.await().atMost(Patience.PATIENCE).untilAsserted(() -> {
            Map<String, String> outcomes = new TreeMap<>();
            for (String request : expected.keySet()) {
                String[] words = request.split(" ");
                HttpClientConnection.Reply reply =
                        request(top.address(), words[1], words[2], words[0], "X-Way: in\r\nScrimp-File: /admin\r\n");
                outcomes.put(request, reply.status() == 200 ? reply.body() : Integer.toString(reply.status()));
            }
            assertThat(outcomes).isEqualTo(expected);
        });
    }

    private static String rewrite(String from, String to) {
        return "{\"when\": {\"paths\": \"" + from + "\"}, \"rewrite\": {\"path\": \"" + to + "\"}}";
    }

    private void filters(Level at, String application, String filter) throws Exception {
        admin(at, "PUT", "config/applications/" + application, "{\"filters\": [" + filter + "]}");
    }

    /**
     * Starts a load balancer. The first one listens for clients at 127.0.0.1, the others at further addresses of this host.
     *
     * @param cluster name of its cluster
     * @param parents name of theirs; null for none
     */
    private Level start(String cluster, @Nullable String parents, Consumer<ObjectNode> change) throws Exception {
        return start(cluster, parents, change, proxy -> {});
    }

    /** @param warmUp runs after the first routes are applied, and before the start ends */
    private Level start(
            String cluster, @Nullable String parents, Consumer<ObjectNode> change, Consumer<ProxyEngine> warmUp)
            throws Exception {
        Site site = new Site(rig, Files.createDirectories(directory.resolve(cluster)));
        ObjectNode config = site.member(0).put("cluster-name", cluster);
        String name = "lb" + ++started;
        settings(config).put("state-dir", directory.resolve(name).toString());
        if (parents != null) {
            settings(config)
                    .putObject("parents")
                    .put("provider", "file")
                    .put("cluster-name", parents)
                    .put("bind-address", "127.0.0.1")
                    .put("port", 0)
                    // All levels are on one host, and would try the same ports.
                    .put("ports", (20_000 + 1_000 * started) + "-" + (20_999 + 1_000 * started))
                    .putObject("provider-config")
                    .put(
                            "path",
                            directory.resolve(parents).resolve("seeds.json").toString());
        }
        change.accept(config);
        int port = Ports.listen();
        InetAddress address = InetAddress.getByName("127.0.0." + started);
        LoadBalancer balancer = rig.closing(LoadBalancer.start(
                Site.load(site.write(name + ".json", config), Role.LOAD_BALANCER),
                new ListenDefaults(address, port, ListenerTlsPolicy.HTTPS_PORT),
                HandoverState.NONE,
                false,
                warmUp));
        Waiting.until("it can be found", () -> Files.exists(site.seedFile()));
        return new Level(
                balancer,
                new InetSocketAddress(address, port),
                new Admin(balancer.adminAddress().orElseThrow().getPort()));
    }

    private static ObjectNode settings(ObjectNode config) {
        return config.withObjectProperty("load-balancer-config");
    }

    private int named(String answer) throws IOException {
        return rig.closing(TestEndpoint.named(answer)).port();
    }

    /** @param keys further ones, as JSON; the domain is NAME.test unless they name others */
    private void announce(Level at, String name, int port, String keys) throws Exception {
        String domains = keys.contains("domains") ? "" : ", \"domains\": [\"" + name.replaceAll("-.*", "") + ".test\"]";
        admin(
                at,
                "PUT",
                "announcements/" + name + "?lease=10m",
                "{\"application-port\": " + port + domains + ", \"health\": {\"down\": 100}"
                        + (keys.isEmpty() ? "" : ", " + keys) + "}");
    }

    private void admin(Level at, String method, String path, String body) throws Exception {
        HttpResponse<String> response = Operator.send(HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + at.admin().port() + "/api/v1/" + path))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build());
        assertThat(response.statusCode()).as(response.body()).isLessThan(300);
    }

    private static Set<String> answers(Level at, String host, String headers) throws IOException {
        Set<String> answers = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            answers.add(request(at.address(), "GET", host, headers).body());
        }
        return answers;
    }

    /** A request without a body, from 127.0.0.1. */
    static HttpClientConnection.Reply request(InetSocketAddress to, String method, String host, String headers)
            throws IOException {
        return request(to, method, "/", host, headers);
    }

    static HttpClientConnection.Reply request(
            InetSocketAddress to, String method, String target, String host, String headers) throws IOException {
        InetAddress here = InetAddress.getLoopbackAddress();
        try (Socket socket = new Socket(to.getAddress(), to.getPort(), here, 0)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write((method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n" + headers + "\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            InputStream in = new BufferedInputStream(socket.getInputStream());
            int status = Integer.parseInt(HttpClientConnection.line(in).substring(9, 12));
            Map<String, String> fields = new HashMap<>();
            for (String line = HttpClientConnection.line(in); !line.isEmpty(); line = HttpClientConnection.line(in)) {
                int colon = line.indexOf(':');
                fields.merge(
                        line.substring(0, colon).toLowerCase(Locale.ROOT),
                        line.substring(colon + 1).strip(),
                        (first, second) -> first + "\n" + second);
            }
            return new HttpClientConnection.Reply(
                    status,
                    fields,
                    new String(
                            in.readNBytes(Integer.parseInt(fields.getOrDefault("content-length", "0"))),
                            StandardCharsets.UTF_8));
        }
    }
}
