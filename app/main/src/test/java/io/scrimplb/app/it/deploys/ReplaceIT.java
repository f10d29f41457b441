package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.WebSocketClient;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The only load balancer is replaced by a new process, while each client comes with a new connection. */
class ReplaceIT {
    private static final int ROUNDS = Integer.getInteger("scrimp.replace.rounds", TestSize.of(2, 3));
    private static final int REQUESTS_PER_SECOND = Integer.getInteger("scrimp.replace.rate", TestSize.of(50, 250));
    /** A handshake costs the client more than the load balancer. */
    private static final int HANDSHAKES_PER_SECOND = Integer.getInteger("scrimp.replace.tls-rate", TestSize.of(10, 50));

    /** Requests on connections that are kept open. */
    private static final int KEPT_PER_SECOND = TestSize.of(20, 50);

    private static final String HOST = "web.test";
    /** The running process must notice the end of a new one, not wait until its time is over. */
    private static final String BY_TIMEOUT = "has not responded";

    private static final int FAILED = 1;
    private static final int PORT_TAKEN = 4;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;
    private int tlsPort;
    private Site site;
    private Site.Balancer balancer;
    private SSLContext trust;
    private final AtomicInteger triedBefore = new AtomicInteger();

    @BeforeEach
    void startTheOnlyLoadBalancer() throws Exception {
        port = Ports.listen();
        tlsPort = Ports.listen();
        TestCertificateAuthority authority = TestCertificateAuthority.root("root");
        trust = Trust.in(authority);
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue(HOST).write(chain, key);
        TestEndpoint application =
                rig.closing(TestEndpoint.of((request, in, out) -> SessionHost.answer("web", request, in, out)));
        site = new Site(rig, directory);
        balancer = site.balancer(config -> {
            config.put("port", Ports.any());
            ObjectNode own = config.putObject("load-balancer-config");
            own.put("state-dir", directory.resolve("state").toString());
            own.put("tls-chain-location", chain.toString()).put("tls-key-location", key.toString());
            own.putObject("timeouts").put("drain", NEVER.toSeconds() + "s");
            own.putArray("plain-ports").add(port);
        });
        site.backend("web", application.port(), HOST, port);
        site.embeddedBackend("secure", application.port(), HOST, tlsPort);
        Waiting.routed(port, HOST, "web");
        Waiting.until("https is routed", () -> {
            triedBefore.incrementAndGet();
            return secure().get(HOST, "/").status() == 200;
        });
    }

    private HttpClientConnection secure() throws IOException {
        return HttpClientConnection.tls(tlsPort, HOST, trust);
    }

    private Scrimp replacement(Path file) throws IOException {
        return rig.scrimp("lb", "--replace", "-c", file.toString()).start();
    }

    @Test
    @Tag(Part.SLOW)
    void noConnectionIsLostAndWebSocketsGoOn() throws Exception {
        FreshConnections plain =
                rig.closing(new FreshConnections(HOST, REQUESTS_PER_SECOND, () -> new HttpClientConnection(port)));
        FreshConnections secure = rig.closing(new FreshConnections(HOST, HANDSHAKES_PER_SECOND, this::secure));
        Load kept = rig.closing(new Load(port, HOST, KEPT_PER_SECOND));

        Scrimp running = balancer.process();
        for (int i = 0; i < ROUNDS; i++) {
            try (WebSocketClient session = new WebSocketClient(port, HOST);
                    HttpClientConnection probe = new HttpClientConnection(port)) {
                assertThat(isKeptOpen(probe)).isTrue();
                Scrimp next = replacement(balancer.file());
                Waiting.until("the old process drains", () -> !next.isAlive() || !isKeptOpen(probe));
                assertThat(next.isAlive()).as(next::report).isTrue();
                assertThat(session.echoes()).isTrue();
                assertThat(running.isAlive()).isTrue();
                session.close();
                assertThat(running.awaitExit()).isZero();
                running = next;
            }
        }
        plain.close();
        secure.close();
        kept.close();

        Figures.tell("connections over " + ROUNDS + " replacements", plain.toString());
        Figures.tell("the same by TLS", secure.toString());
        assertThat(plain.failures()).isEmpty();
        assertThat(secure.failures()).isEmpty();
        assertThat(kept.failures()).isEmpty();
        // On a busy disk a process gives up saving after two seconds, so only SavedHistoryTest can demand that nothing
        // is lost.
        assertThat(countedByTls()).as("counted twice").isLessThanOrEqualTo(secure.answered() + triedBefore.get());
    }

    /** A draining process closes its keep-alive connections, either after a response or while they are idle. */
    private static boolean isKeptOpen(HttpClientConnection connection) {
        try {
            return !"close".equals(connection.get(HOST, "/").headers().get("connection"));
        } catch (IOException closed) {
            return false;
        }
    }

    private long countedByTls() throws IOException {
        return new ObjectMapper()
                .readTree(balancer.admin().get("/api/v1/applications/secure").body())
                .requiredAt("/total/requests")
                .asLong();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aNewProcessThatFailsLeavesTheRunningOneServing() throws Exception {
        FreshConnections load =
                rig.closing(new FreshConnections(HOST, REQUESTS_PER_SECOND, () -> new HttpClientConnection(port)));

        Scrimp running = balancer.process();
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ObjectNode wrong = (ObjectNode) Site.read(balancer.file());
            wrong.put("admin-address", "127.0.0.1:" + taken.getLocalPort());
            Scrimp refused = replacement(site.write("wrong.json", wrong));
            assertThat(refused.awaitExit()).isEqualTo(PORT_TAKEN);
            assertThat(running.awaitLog("did not take over")).doesNotContain(BY_TIMEOUT);
        }
        awaitReplaceable(running, 1);
        assertThat(balancer.admin().get("/healthz").status()).isEqualTo(200);

        Waiting.until(
                "both backends have joined a second time",
                () -> running.stderr().stream()
                                .filter(line -> line.matches(".* backend \\S+: join"))
                                .count()
                        >= 4);

        // It starts without an error, and finds nobody there. Its static application must not hide that.
        ObjectNode elsewhere = (ObjectNode) Site.read(balancer.file());
        elsewhere.put("cluster-name", "elsewhere");
        ObjectNode own = elsewhere
                .withObject("/load-balancer-config")
                .putArray("static-backends")
                .addObject();
        own.put("name", "own").put("listen-port", port).putArray("address").add("127.0.0.1:9");
        own.putArray("domains").add("own.test");
        Scrimp useless = replacement(site.write("elsewhere.json", elsewhere));
        useless.awaitLog("listening for commands");
        String file = balancer.file().toString();
        Scrimp ban = rig.scrimp("ban", "192.0.2.99", "-c", file).start();
        assertThat(useless.awaitExit()).isEqualTo(FAILED);
        useless.awaitLog("no other cluster member, while the running process has 2");
        awaitReplaceable(running, 2);
        boolean acknowledged = ban.awaitExit() == 0;
        assertThat(balancer.admin().get("/api/v1/bans").body().contains("192.0.2.99"))
                .as("a change during the failed replacement holds if it was acknowledged")
                .isEqualTo(acknowledged);

        Scrimp killed = replacement(balancer.file());
        // By now it has the ports.
        killed.awaitLog("using epoll");
        killed.kill();
        assertThat(running.awaitLog("process " + killed.pid() + " did not take over"))
                .doesNotContain(BY_TIMEOUT);
        Waiting.until("it has found its backends again", () -> backends().equals(List.of("confirmed", "confirmed")));

        awaitReplaceable(running, 3);
        Scrimp last = replacement(balancer.file());
        assertThat(running.awaitExit()).isZero();
        assertThat(last.isAlive()).isTrue();
        load.close();

        Figures.tell("connections over three failures and a replacement", load.toString());
        assertThat(load.failures()).isEmpty();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aChangeThatNeedsARestartLeavesAMarkerBesideThePidFile() throws Exception {
        ObjectNode config = (ObjectNode) Site.read(balancer.file());
        config.withObject("/load-balancer-config").put("transport", "nio");

        Scrimp refused = rig.scrimp(
                        "lb", "--replace", "-c", site.write("nio.json", config).toString())
                .environment("PIDFILE", directory.resolve("pid").toString())
                .start();

        assertThat(refused.awaitExit()).as(refused::report).isEqualTo(FAILED);
        assertThat(directory.resolve("pid.needs-restart")).exists();
    }

    static void awaitReplaceable(Scrimp running, int failures) throws Exception {
        Waiting.until(
                "it can be replaced again",
                () -> running.stderr().stream()
                                .filter(line -> line.contains("can be replaced again"))
                                .count()
                        == failures);
    }

    private List<String> backends() throws IOException {
        return balancer.admin().status().path("members").findParents("role").stream()
                .filter(member -> member.path("role").asText().equals("backend"))
                .map(member -> member.path("state").asText())
                .toList();
    }
}
