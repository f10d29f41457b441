package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An orchestrator scales the backends of an application, in a cluster with a secret and without a database. */
@Tag(Part.SCENARIOS)
class OrchestratorIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void backendsJoinWithTokensAndAreDrainedWhenTheLoadFalls() throws Exception {
        AtomicInteger load = new AtomicInteger(90);
        LocalHttp prometheus = rig.closing(new LocalHttp(exchange -> LocalHttp.text(
                exchange, 200, "{\"data\":{\"resultType\":\"scalar\",\"result\":[1,\"" + load.get() + "\"]}}")));
        int listen = Ports.listen();
        int admin = Ports.any();
        int older = rig.closing(TestEndpoint.named("older")).port();
        int newer = rig.closing(TestEndpoint.named("newer")).port();
        Path start = Files.writeString(directory.resolve("start"), """
                port=%d; mkdir '%s' 2>/dev/null && port=%d
                export SCRIMP_BIND_ADDRESS=127.0.0.1 SCRIMP_PORT=0
                exec '%s' $JOIN --admin-address off --app shop=$port@%d,shop.test
                """.formatted(
                        newer,
                        directory.resolve("first"),
                        older,
                        String.join("' '", rig.scrimp("backend").command()),
                        listen));
        Path file = Files.writeString(directory.resolve("orchestrator.json"), """
                {"bind-address": "127.0.0.1", "port": %d, "admin-address": "127.0.0.1:%d",
                 "load-balancer-config": {"allowed-listen-ports": [%d], "orchestrator": {
                   "primary": "lb1", "prometheus": "%s", "applications": [{
                     "name": "shop", "domains": ["shop.test"], "max": 2,
                     "rules": [{"query": "load", "above": 70, "below": 30}, {"metric": "p99", "above": 900000, "below": 800000}],
                     "sustain": "1s", "cool-down": "1s", "drain-time": "1s",
                     "actuator": {"type": "process", "start": "exec sh %s"}}]}}}
                """.formatted(
                        Ports.any(), admin, listen, prometheus.url(), start));
        String secret = ClusterSecret.generate().reveal();
        Scrimp orchestrator = rig.scrimp("lb", "-c", file.toString())
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .environment("HOSTNAME", "lb1")
                .start();

        orchestrator.awaitLog("is the master");
        HttpRequest forget = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + admin + "/api/v1/orchestrator/forget"))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        assertThat(Operator.send(forget).statusCode()).isEqualTo(202);
        orchestrator.awaitLog("the machine count is 0, and 'min' is 1");
        orchestrator.awaitLog("load is 90, above 70");
        orchestrator.awaitLog("but max is reached");
        Waiting.routed(listen, "shop.test", "newer");
        assertThat(new Admin(admin).get("/api/v1/status").body())
                .as("the limits of the token")
                .contains("65535");

        load.set(10);
        List<String> answers = new ArrayList<>();
        Waiting.promptly("it is removed", () -> {
            answers.add(HttpClientConnection.get(listen, "shop.test", "/").body());
            return orchestrator.stderr().stream().anyMatch(line -> line.matches(".* scrimp-backend-\\w+ is removed"));
        });
        assertThat(answers).isSubsetOf("older", "newer");
        assertThat(HttpClientConnection.get(listen, "shop.test", "/").body()).isEqualTo("older");
        assertThat(new Admin(admin).get("/api/v1/events").body())
                .contains("master-elected", "machine-ordered", "machine-joined", "machine-draining", "below 30")
                .contains("forgotten by a command on the load balancer");
        assertThat(orchestrator.stderr()).noneMatch(line -> line.contains(secret) || line.contains("scrimp-token-"));
    }
}
