package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The only agent and the only load balancer end and start again, while the application, which lives in this JVM, goes on. */
@Timeout(Rig.TEST_SECONDS)
class RestartIT {
    private static final int REQUESTS_PER_SECOND = TestSize.of(50, 200);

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
    void aRestartOfTheOnlyAgentFailsNoRequest() throws Exception {
        Site.Balancer balancer = site.balancer();
        Scrimp agent = site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        Load load = rig.closing(new Load(port, "web.test", REQUESTS_PER_SECOND));

        agent.term();
        assertThat(agent.awaitExit()).isZero();
        Waiting.until("it is out of sight", () -> backends(balancer).equals(List.of("away")));
        Scrimp next = site.backend("web", application.port(), "web.test", port);
        Waiting.until("the next one is there", () -> backends(balancer).equals(List.of("confirmed")));

        next.kill();
        Waiting.until("it is out of sight", () -> backends(balancer).equals(List.of("away")));
        site.backend("web", application.port(), "web.test", port);
        Waiting.until("the last one is there", () -> backends(balancer).equals(List.of("confirmed")));
        load.close();

        Figures.tell("requests over a restart and a kill of the only agent", Long.toString(load.answered()));
        assertThat(load.failures()).isEmpty();
    }

    @Test
    void anApplicationThatEndsBesideItsAgentIsAProblemUntilItIsBack() throws Exception {
        Site.Balancer balancer = impatientBalancer();
        site.embeddedBackend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");

        application.close();
        assertThat(HttpClientConnection.get(port, "web.test", "/").status()).isEqualTo(503);
        balancer.process().awaitLog("of web: connection refused");
        Waiting.until(
                "it is a problem",
                () -> problems(balancer).contains("127.0.0.1:" + application.port() + " accepts no connections"));

        rig.closing(TestEndpoint.at(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), application.port()),
                (request, in, out) -> TestEndpoint.reply(out, "again")));
        Waiting.until(
                "it is no problem any more, though nobody asks for it",
                () -> !problems(balancer).contains("accepts no connections"));
    }

    private static String problems(Site.Balancer balancer) throws IOException {
        return balancer.admin().status().path("problems").toString();
    }

    @Test
    void anApplicationThatEndsWithItsAgentIsOutSoon() throws Exception {
        Site.Balancer balancer = impatientBalancer();
        Scrimp agent = site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        Waiting.until(
                "it is in the status", () -> !balancer.admin().endpoints("web").isEmpty());

        agent.kill();
        application.close();
        Waiting.until(
                "it is out of the table",
                () -> balancer.admin().endpoints("web").isEmpty());
        HttpClientConnection.Reply reply = HttpClientConnection.get(port, "web.test", "/");
        assertThat(reply.status()).isEqualTo(503);
        Waiting.until(
                "it is not ready",
                () -> balancer.admin().get("/readyz").body().contains("no application can be reached"));
    }

    @Test
    void aLoadBalancerThatStartsAgainAnswersItsFirstRequest() throws Exception {
        Path state = directory.resolve("state");
        Site.Balancer first =
                site.balancer(config -> config.putObject("load-balancer-config").put("state-dir", state.toString()));
        site.backend("web", application.port(), "web.test", port);
        Waiting.routed(port, "web.test", "web");
        Waiting.until(
                "it is on disk",
                () -> state.resolve("cluster/backends.json").toFile().exists());

        for (boolean clean : List.of(true, false)) {
            if (clean) {
                first.process().term();
            } else {
                first.process().kill();
            }
            first.process().awaitExit();
            first = site.again(first);
            assertThat(firstAnswer().status()).isEqualTo(200);
        }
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
