package io.scrimplb.app.it.cluster;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backends that load balancers cannot reach. For a longer run: {@code -Dscrimp.test.megabytes=1000 -Dscrimp.test.outage-seconds=60}.
 */
@Tag(Part.NETWORK)
class NatTunnelIT {
    private static final long BODY_BYTES = Long.getLong("scrimp.test.megabytes", TestSize.of(10, 40)) * 1_000_000;

    /** By default long enough for the cluster to drop the backend. */
    private static final Duration OUTAGE = Duration.ofSeconds(Long.getLong("scrimp.test.outage-seconds", 4));

    private static final String SHOP = "shop=8081,shop.test@8080";
    private static final int ROUTER = 9;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private Fabric fabric;

    private void lay(String network) throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(network));
        Rig.find("nft", "nftables");
        fabric.server("lb1", 1);
    }

    private Scrimp loadBalancer(String host, String... flags) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("lb"));
        arguments.addAll(List.of(flags));
        Scrimp started = rig.scrimp(arguments.toArray(String[]::new))
                .environment("SCRIMP_CLUSTER_SECRET", secret.reveal())
                // A busy machine takes longer to restart a backend than requests wait by default.
                .environment("SCRIMP_QUEUE_TIMEOUT", "30s")
                .environment("SCRIMP_TIMEOUTS_CONNECT", "20s")
                .environment("STATE_DIRECTORY", directory.resolve(host).toString())
                .under(fabric.on(host))
                .start();
        started.awaitLog("load balancer ready");
        return started;
    }

    private Scrimp backend(String host, String... flags) throws IOException {
        JoinToken token = JoinToken.create(
                secret,
                Role.BACKEND,
                new Claims(List.of(), List.of(new PortRange(8080, 8500))),
                Instant.now().plusSeconds(3_600));
        List<String> arguments = new ArrayList<>(List.of("backend", "--join", fabric.address(1), "--app", SHOP));
        arguments.addAll(List.of(flags));
        return rig.scrimp(arguments.toArray(String[]::new))
                .environment("SCRIMP_JOIN_TOKEN", token.reveal())
                .under(fabric.on(host))
                .start();
    }

    private String page(String from, int loadBalancer, int seconds) throws Exception {
        return fabric.output(
                from,
                "curl",
                "-s",
                "-m",
                "" + seconds,
                "-H",
                "Host: shop.test",
                fabric.address(loadBalancer) + ":8080");
    }

    private Duration served(int... loadBalancers) {
        return Waiting.until("the shop answers", () -> {
            for (int loadBalancer : loadBalancers) {
                if (!page("client", loadBalancer, 1).equals("hello " + fabric.address(20))) {
                    return false;
                }
            }
            return true;
        });
    }

    private String status(String host) throws Exception {
        return fabric.api(host, "/api/v1/status");
    }

    private String metrics(String host, int port) throws Exception {
        return fabric.api(host, port, "/metrics");
    }

    @Test
    void aMachineBehindNatIsServedLikeAnyOtherAndComesBackByItself() throws Exception {
        lay(Fabric.PUBLIC);
        fabric.server("lb2", 2);
        fabric.server("client", 20);
        fabric.host("router", ROUTER);
        fabric.behindNat("home", "router");
        rig.applications(HomeServer.class, fabric, "home", "127.0.0.1", "8081");
        String[] database = {
            "--tunnel",
            "--app",
            "db=" + PostgresServer.create(rig, fabric.on("home")).port() + "/tcp@8500"
        };
        Scrimp first = loadBalancer("lb1");
        Scrimp backend = backend("home", database);
        served(1);

        Scrimp second = loadBalancer("lb2", "--join", fabric.address(1));
        Figures.tell("a new load balancer serves through a tunnel after", served(2));

        Scrimp visitor = rig.main(HomeServer.Visitor.class, fabric, "lb1", "8080", "shop.test", "" + BODY_BYTES);
        assertThat(visitor.awaitExit(Duration.ofMinutes(5))).isZero();
        assertThat(visitor.stdout()).hasSize(3).allMatch(line -> line.contains(" whole"));
        Figures.tell("through a tunnel", String.join("; ", visitor.stdout()));
        String overTcp = "postgresql://alice:" + PostgresServer.PASSWORD + "@" + fabric.address(2) + ":8500/scrimp";
        assertThat(fabric.output("client", "psql", "-XAt", "-c", "SELECT repeat('x', 1000000)", overTcp)
                        .strip())
                .hasSize(1_000_000);

        assertThat(fabric.output("client", "psql", "-XAt", "-c", "SELECT inet_client_addr()", overTcp))
                .doesNotStartWith("127.");

        fabric.flushNat("router", ROUTER);
        Figures.tell("served again after the NAT forgot its table", served(1, 2));

        fabric.unplug("router");
        long cut = System.nanoTime();
        Waiting.until(
                "the backend is missed",
                OUTAGE.plus(PATIENCE),
                () -> Figures.since(cut).compareTo(OUTAGE) > 0 && status("lb1").contains("\"away\""));
        fabric.plug("router");
        Figures.tell("served again after " + Figures.since(cut).toSeconds() + " s without a network", served(1, 2));

        second.kill();
        second.awaitExit();
        loadBalancer("lb2", "--join", fabric.address(1));
        Figures.tell("served again after the restart of a load balancer", served(2));

        Waiting.until("both tunnels are open", () -> metrics("home", 9495).contains("scrimp_tunnels 2"));
        Scrimp visitors = steadyVisitor();
        loadBalancer("lb1", "--replace");
        assertThat(first.awaitExit()).isZero();
        Waiting.until(
                "the new process has the tunnel", () -> metrics("lb1", 9494).contains("scrimp_tunnels 1"));
        backend.term();
        assertThat(backend.awaitExit()).isZero();
        backend("home", database);
        served(1, 2);
        visitors.say("stop");
        assertThat(visitors.awaitExit()).isZero();
        Figures.tell(
                "requests while the load balancer is replaced and the backend restarts",
                "" + visitors.stdout().size());
        assertThat(visitors.stdout()).isNotEmpty().containsOnly("200");
    }

    private Scrimp steadyVisitor() throws IOException {
        Scrimp visitors = rig.main(HomeServer.SteadyVisitor.class, fabric, "lb1", "8080", "shop.test");
        visitors.awaitStdout(line -> true, "a status");
        return visitors;
    }

    @Test
    void autoGoesDirectInAPrivateNetworkWhileThatWorks() throws Exception {
        lay(Fabric.PRIVATE);
        fabric.server("host", 11);
        fabric.server("client", 20);
        rig.applications(HomeServer.class, fabric, "host", "0.0.0.0", "8081");
        Scrimp lb = loadBalancer("lb1");
        backend("host");

        lb.awaitLog("the endpoint at " + fabric.address(11) + ":8081 is now reached directly");
        Waiting.until("the endpoint is direct", () -> status("lb1").contains(fabric.address(11) + ":8081"));
        served(1);

        fabric.output(
                "host",
                "nft",
                "add table filter; add chain filter in { type filter hook input priority 0; };"
                        + " add rule filter in iifname eth0 tcp dport 8081 reject with tcp reset");
        Figures.tell("auto changes to the tunnel after", served(1));
        lb.awaitLog("is now reached through its tunnel");
    }
}
