package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Fabric;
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
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The only backend and the only load balancer end and start again, while the application, which lives in this JVM, goes on. */
@Tag(Part.TIMING)
class RestartIT {
    private static final int REQUESTS_PER_SECOND = TestSize.of(50, 200);
    private static final Duration WAIT_FOR_ROUTES = Duration.ofSeconds(3);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;
    private TestEndpoint application;
    private Site site;

    @BeforeEach
    void startApplication() throws Exception {
        application = rig.closing(TestEndpoint.named("web"));
        port = Ports.listen();
        site = new Site(rig, directory);
    }

    /** Requests hardly wait for an application that restarts. */
    private Site.Balancer impatientBalancer() throws IOException {
        return site.balancer(
                config -> config.withObject("/load-balancer-config").put("queue-timeout", "100ms"));
    }

    @Test
    void aRestartOfTheOnlyBackendFailsNoRequest() throws Exception {
        Site.Balancer balancer = site.balancer();
        Scrimp backend = site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        Load load = rig.closing(new Load(port, "web.test", REQUESTS_PER_SECOND));

        backend.term();
        assertThat(backend.awaitExit()).isZero();
        Waiting.until("it is out of sight", () -> backends(balancer).equals(List.of("away")));
        Scrimp next = site.backend("web", application.port(), "web.test", port);
        Waiting.until("the next one is there", () -> backends(balancer).equals(List.of("confirmed")));

        next.kill();
        Waiting.until("it is out of sight", () -> backends(balancer).equals(List.of("away")));
        site.backend("web", application.port(), "web.test", port);
        Waiting.until("the last one is there", () -> backends(balancer).equals(List.of("confirmed")));
        load.close();

        Figures.tell("requests over a restart and a kill of the only backend", Long.toString(load.answered()));
        assertThat(load.failures()).isEmpty();
    }

    @Test
    void anApplicationThatEndsBesideItsBackendIsAProblemUntilItIsBack() throws Exception {
        Site.Balancer balancer = impatientBalancer();
        site.embeddedBackend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");

        application.close();
        assertThat(HttpClientConnection.get(port, "web.test", "/").status()).isEqualTo(503);
        balancer.process().awaitLog("of web: connection refused");
        Waiting.until(
                "it is a problem",
                () -> problems(balancer).matches(".*Nothing is listening on \\S+:" + application.port() + "\\..*"));

        rig.closing(TestEndpoint.at(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), application.port()),
                (request, in, out) -> TestEndpoint.reply(out, "again")));
        Waiting.until(
                "it is no problem any more, though nobody asks for it",
                () -> !problems(balancer).contains("Nothing is listening"));
    }

    private static String problems(Site.Balancer balancer) throws IOException {
        return balancer.admin().status().path("problems").toString();
    }

    @Test
    void anApplicationThatEndsWithItsBackendIsOutSoon() throws Exception {
        Site.Balancer balancer = impatientBalancer();
        Scrimp backend = site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        Waiting.until(
                "it is in the status", () -> !balancer.admin().endpoints("web").isEmpty());

        backend.kill();
        application.close();
        Waiting.until(
                "it is out of the table",
                () -> balancer.admin().endpoints("web").isEmpty());
        HttpClientConnection.Reply reply = HttpClientConnection.get(port, "web.test", "/");
        assertThat(reply.status()).isEqualTo(503);
        Waiting.until(
                "it is not ready",
                () -> balancer.admin().get("/readyz").body().contains("no announced application can be reached"));
    }

    @Test
    void aLoadBalancerThatStartsAgainAnswersItsFirstRequest() throws Exception {
        Path state = directory.resolve("state");
        Site.Balancer first =
                site.balancer(config -> config.putObject("load-balancer-config").put("state-dir", state.toString()));
        Scrimp backend = site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        FreshConnections load = rig.closing(
                new FreshConnections("web.test", REQUESTS_PER_SECOND, () -> new HttpClientConnection(port)));

        awaitAnswers(load);
        Waiting.until(
                "it is on disk before the end",
                () -> Files.readString(state.resolve("cluster/backends.json")).contains("web.test"));
        first.process().term();
        first.process().awaitExit();
        Site.Balancer second = site.again(first);
        assertThat(firstAnswer().status()).isEqualTo(200);

        awaitAnswers(load);
        second.process().kill();
        second.process().awaitExit();
        // Now only the disk can tell the routes.
        backend.signal("STOP");
        site.again(second);
        assertThat(firstAnswer().status()).isEqualTo(200);
        awaitAnswers(load);
        load.close();

        Figures.tell("requests over a restart and a kill of the only load balancer", load.toString());
        assertThat(load.failures()).as("answers with an error").noneMatch(failure -> failure.matches("\\d{3} .*"));
    }

    private static void awaitAnswers(FreshConnections load) {
        long before = load.answered();
        Waiting.until("the load is answered", () -> load.answered() > before + REQUESTS_PER_SECOND / 2);
    }

    @Test
    void aLoadBalancerThatRemembersNothingLetsClientsWaitForTheBackends() throws Exception {
        ObjectNode config = site.member(0);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        // In this JVM, because only there the default port can be chosen.
        ListenDefaults listen = new ListenDefaults(InetAddress.getLoopbackAddress(), port, Ports.listen());
        LoadedConfig loaded = Site.load(site.write("lb.json", config), Role.LOAD_BALANCER);
        long start = System.nanoTime();
        rig.closing(LoadBalancer.start(loaded, listen));
        FutureTask<Boolean> noEarlyError = new FutureTask<>(
                () -> firstAnswer().status() == 200 || Figures.since(start).compareTo(WAIT_FOR_ROUTES) >= 0);
        new Thread(noEarlyError, "client").start();

        site.embeddedBackend("web", application.port(), "web.test", port);

        assertThat(noEarlyError.get())
                .as("200, or an error only after the wait")
                .isTrue();
        Waiting.routed(port, "web.test", "web");
    }

    @Test
    void aLoadBalancerWhoseOnlyHostFallsSilentAnswersSoonAndIsNotReady() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb", 1);
        fabric.host("web", 2);
        // These keep their connections, so a request can be on its way to the silent host.
        rig.applications(SessionHost.class, fabric, "web", "web=8081");
        rig.scrimp("lb", "--join", fabric.address(1))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .environment("SCRIMP_TIMEOUTS_FIRST_BYTE", "1h")
                .under(fabric.on("lb"))
                .start();
        rig.scrimp("backend", "--join", fabric.address(1), "--app", "web=8081")
                .under(fabric.on("web"))
                .start();
        Waiting.until("it serves", () -> status(fabric, "http://127.0.0.1/").equals("200"));
        // Each event loop has its own connections.
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            assertThat(status(fabric, "http://127.0.0.1/")).isEqualTo("200");
        }

        fabric.isolate("web");
        long start = System.nanoTime();
        // 503 if the machine is so slow that the host is out before the request comes.
        assertThat(status(fabric, "http://127.0.0.1/")).isIn("504", "503");
        Figures.tell("a request to the only host, which has fallen silent", Figures.since(start));
        Waiting.promptly(
                "it is not ready",
                () -> status(fabric, "http://127.0.0.1:9494/readyz").equals("503"));
        start = System.nanoTime();
        assertThat(status(fabric, "http://127.0.0.1/")).isEqualTo("503");
        Figures.tell("a request when that is known", Figures.since(start));

        fabric.reconnect("web");
        Waiting.until(
                "it serves again", () -> status(fabric, "http://127.0.0.1/").equals("200"));
    }

    /** The status of an answer at the load balancer's host; 000 if none comes. */
    private static String status(Fabric fabric, String url) throws Exception {
        return fabric.output("lb", "sh", "-c", "curl -s -m 40 -o /dev/null -w '%{http_code}' " + url + " || true");
    }

    /** What the first connection that is accepted brings. */
    private HttpClientConnection.Reply firstAnswer() {
        HttpClientConnection.Reply[] reply = new HttpClientConnection.Reply[1];
        Waiting.until("the port is open", () -> {
            try (HttpClientConnection exchange = new HttpClientConnection(port)) {
                reply[0] = exchange.get("web.test", "/");
                return true;
            }
        });
        return reply[0];
    }

    private static List<String> backends(Site.Balancer balancer) throws IOException {
        return balancer.admin().status().path("members").findParents("role").stream()
                .filter(member -> member.path("role").asText().equals("backend"))
                .map(member -> member.path("state").asText())
                .toList();
    }
}
