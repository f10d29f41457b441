package io.scrimplb.app.it.setup;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A load balancer with applications of its own, and applications on the loopback address of its machine. */
@Tag(Part.NETWORK)
class OneMachineIT {
    private static final String SECRET = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";
    private static final String HOST = "blog.test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void applicationsOnLoopbackAreServedHereAndByASecondMachineThatNeverAsksItsOwnLoopback() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("first", 1);
        fabric.server("second", 2);
        rig.applications(fabric, "first", "blog=127.0.0.1:3000", "shop=127.0.0.1:3001");
        rig.applications(fabric, "second", "wrong=127.0.0.1:3000", "wrong=127.0.0.1:3001");

        start(fabric, "first", "lb", "--app", "blog=3000," + HOST).awaitLog("load balancer ready");
        Waiting.until("the own application", () -> get(fabric, "first", HOST).equals("blog"));

        start(fabric, "first", "backend", "--tunnel=off", "--join", fabric.address(1), "--app", "shop=3001,shop.test");
        Waiting.until(
                "the application of the backend",
                () -> get(fabric, "first", "shop.test").equals("shop"));

        start(fabric, "second", "lb", "--join", fabric.address(1)).awaitLog("load balancer ready");
        Waiting.until(
                "the application at the second machine",
                () -> get(fabric, "second", HOST).equals("blog"));
        Waiting.until(
                "the advice for the backend",
                () -> fabric.api("second", "/api/v1/status").contains("set 'tunnel' to 'auto'"));
        assertThat(get(fabric, "second", "shop.test")).isNotEqualTo("wrong");
    }

    private Scrimp start(Fabric fabric, String host, String... line) throws IOException {
        return rig.scrimp(line)
                .environment("SCRIMP_CLUSTER_SECRET", SECRET)
                .under(fabric.on(host))
                .in(directory)
                .start();
    }

    private static String get(Fabric fabric, String host, String domain) throws Exception {
        return fabric.output(host, "curl", "-s", "-m", "30", "-H", "Host: " + domain, "http://127.0.0.1/");
    }

    @Test
    void aReplacementAndAStopCutNoRequestOfTheSecondLoadBalancer() throws Exception {
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> stopping = new CompletableFuture<>();
        TestEndpoint blog = rig.closing(TestEndpoint.of((request, in, out) -> {
            if (request.target().equals("/slow")) {
                begun.complete(true);
                stopping.join();
            }
            TestEndpoint.reply(out, "blog");
        }));
        rig.closing(() -> stopping.complete(true));
        int port = Ports.listen();
        Site site = new Site(rig, directory);
        Site.Balancer first = site.balancer(config -> {
            patient(config, "first");
            config.putObject("backend-config")
                    .put("tunnel", "on")
                    .putArray("applications")
                    .addObject()
                    .put("name", "blog")
                    .put("port", blog.port())
                    .put("domains", HOST);
        });
        ObjectNode other = site.member(0);
        patient(other, "second");
        LoadBalancer second = rig.closing(LoadBalancer.start(
                Site.load(site.write("second.json", other), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0)));
        Waiting.routed(port, HOST, "blog");
        Waiting.until(
                "the status has it",
                () -> !second.status()
                        .registry()
                        .applications()
                        .get(0)
                        .endpoints()
                        .isEmpty());
        assertThat(second.status().registry().applications().get(0).endpoints())
                .singleElement()
                .matches(endpoint -> endpoint.address().startsWith("[100:"));

        Load load = rig.closing(new Load(port, HOST, 50));
        Scrimp next =
                rig.scrimp("lb", "--replace", "-c", first.file().toString()).start();
        assertThat(first.process().awaitExit()).isZero();
        long answered = load.answered();
        Waiting.until("answers through the new process", () -> load.answered() > answered + 10);
        load.close();
        assertThat(load.failures()).isEmpty();

        FutureTask<HttpClientConnection.Reply> slow =
                new FutureTask<>(() -> HttpClientConnection.get(port, HOST, "/slow"));
        new Thread(slow, "client").start();
        begun.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        next.term();
        next.awaitLog("draining");
        stopping.complete(true);
        assertThat(slow.get().body()).isEqualTo("blog");
        assertThat(next.awaitExit()).isZero();
    }

    private void patient(ObjectNode config, String state) {
        ObjectNode settings = config.put("cluster-secret", SECRET).putObject("load-balancer-config");
        settings.put("state-dir", directory.resolve(state).toString()).put("queue-timeout", "1m");
        settings.putObject("timeouts").put("drain", "2m");
    }
}
