package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code scrimp orchestrator} beside a load balancer that has no orchestrator. */
@Tag(Part.SCENARIOS)
class OrchestratorAloneIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void itChecksEndpointsAndHasMetricsButOpensNoPortForClients() throws Exception {
        int clusterPort = Ports.any();

        startLoadBalancer(clusterPort);
        AtomicInteger checks = new AtomicInteger();
        LocalHttp endpoint = rig.closing(
                new LocalHttp(exchange -> LocalHttp.text(exchange, 200, "check " + checks.incrementAndGet())));
        int listen = Ports.listen();
        Admin admin = new Admin(Ports.any());
        Path file = Files.writeString(directory.resolve("orchestrator.json"), """
                {"bind-address": "127.0.0.1", "port": %d, "admin-address": "127.0.0.1:%d", "open-cluster": true,
                 "load-balancer-config": {"allowed-listen-ports": [%d], "local-settings": ["static-backends"],
                   "static-backends": [{"name": "blog", "address": ["127.0.0.1:%d"], "domains": ["blog.test"],
                                        "listen-port": %d, "health": {"path": "/"}}],
                   "orchestrator": {"min": 2, "max": 3, "sustain": "1s", "cool-down": "1s", "dry-run": true}}}
                """.formatted(
                Ports.any(), admin.port(), listen, URI.create(endpoint.url()).getPort(), listen));
        Scrimp orchestrator = rig.scrimp("orchestrator", "-c", file.toString(), "--join", "127.0.0.1:" + clusterPort)
                .start();
        orchestrator.awaitLog("is the master");

        orchestrator.awaitLog("the machine count is 1, and 'min' is 2");
        Waiting.until("the metrics show the decision", () -> {
            String metrics = admin.get("/metrics").body();
            return metrics.contains("scrimp_orchestrator_master 1")
                    && metrics.matches("(?s).*\nscrimp_orchestrator_term [1-9].*")
                    && metrics.contains("machines_present{group=\"load balancers\"} 1")
                    && metrics.contains("machines_wanted{group=\"load balancers\"} 2")
                    && metrics.matches("(?s).*decisions_total\\{event=\"scaling-dry-run\"} [1-9].*");
        });

        Waiting.until("it checks the endpoint", () -> checks.get() > 0);
        assertThat(admin.get("/readyz").status()).isEqualTo(200);
        assertThat(admin.status().path("listeners")).isEmpty();
        assertThatThrownBy(() -> new Socket(LOOPBACK, listen).close()).isInstanceOf(ConnectException.class);
    }

    private void startLoadBalancer(int clusterPort) throws Exception {

        Path file = Files.writeString(directory.resolve("lb.json"), """
                {"bind-address": "127.0.0.1", "port": %1$d, "admin-address": "off",
                 "open-cluster": true, "provider": "manual", "provider-config": {"addresses": ["127.0.0.1:%1$d"]},
                 "load-balancer-config": {"state-dir": "%2$s/lb",
                   "static-backends": [{"name": "shop", "address": ["127.0.0.1:%3$d"],
                                        "domains": ["shop.test"]}]}}
                """.formatted(
                clusterPort, directory, rig.closing(TestEndpoint.named("shop")).port()));
        rig.closing(LoadBalancer.start(
                Site.load(file, Role.LOAD_BALANCER), new ListenDefaults(LOOPBACK, Ports.listen(), Ports.listen())));
    }
}
