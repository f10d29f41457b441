package io.scrimplb.app.it.cluster;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Hosts that get their address late or another one, and a path on which not every packet arrives. */
@Tag(Part.NETWORK)
class AddressesIT {
    private static final int LISTEN = 8080;
    private static final String NEW_ADDRESS = Fabric.PUBLIC + "77";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private final String secret = ClusterSecret.generate().reveal();

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.host("lb1", 1);
        fabric.host("host1", 11);
        for (String host : List.of("lb1", "host1")) {
            fabric.output(host, "ip", "route", "add", "default", "dev", "eth0");
        }
    }

    @Test
    void backendThatStartsBeforeTheNetworkIsReachedOnceItIsThere() throws Exception {
        loseAddress("host1", fabric.address(11));
        rig.applications(fabric, "host1", "a=8081");
        member("lb1", "lb").awaitLog("load balancer ready");
        Scrimp backend = backend();
        backend.awaitLog("waiting for a network address");

        gainAddress("host1", fabric.address(11));

        Waiting.until("routed", () -> answer().equals("a"));
    }

    @Test
    void backendWhoseHostGetsAnotherAddressIsReachedThere() throws Exception {
        rig.applications(fabric, "host1", "a=8081");
        member("lb1", "lb").awaitLog("load balancer ready");
        backend();
        Waiting.until("routed", () -> answer().equals("a"));

        loseAddress("host1", fabric.address(11));
        gainAddress("host1", NEW_ADDRESS);

        Figures.tell(
                "an answer from a backend with a new address",
                Waiting.until("routed to the new address", () -> answer().equals("a")));
    }

    @Test
    void loadBalancerWhoseHostGetsAnotherAddressKeepsItsBackendsAndTakesNewOnes() throws Exception {
        rig.applications(fabric, "host1", "a=8081", "b=8082");
        Path seeds = directory.resolve("seeds.json");
        launch("lb1", "lb")
                .environment("SCRIMP_PROVIDER", "file")
                .environment("SCRIMP_PROVIDER_CONFIG_PATH", seeds.toString())
                .environment("SCRIMP_PUSH_PERIOD", "1h")
                .start()
                .awaitLog("published " + fabric.address(1));
        launch("host1", "backend", "--app", "shop=8081,shop.test@" + LISTEN)
                .environment("SCRIMP_PROVIDER", "file")
                .environment("SCRIMP_PROVIDER_CONFIG_PATH", seeds.toString())
                .start();
        Waiting.until("routed", () -> answer().equals("a"));

        loseAddress("lb1", fabric.address(1));
        gainAddress("lb1", NEW_ADDRESS);

        Waiting.until(
                "the new address is published alone",
                () -> Files.readString(seeds).contains(NEW_ADDRESS + "\"")
                        && !Files.readString(seeds).contains(fabric.address(1) + "\""));
        Waiting.until("routed as before", () -> answer().equals("a"));
        member("host1", "backend", "--join", NEW_ADDRESS, "--app", "news=8082,news.test@" + LISTEN);
        Waiting.until("a newcomer is routed", () -> answer("news.test", 2).equals("b"));
        assertThat(answer("shop.test", PATIENCE.toSeconds())).isEqualTo("a");
    }

    @Test
    void aLoadBalancerThatListensOnALostAddressSaysSo() throws Exception {
        Scrimp lb = launch("lb1", "lb")
                .environment("SCRIMP_BIND_ADDRESS", fabric.address(1))
                .start();
        lb.awaitLog("load balancer ready");

        loseAddress("lb1", fabric.address(1));

        lb.awaitLog("lost the address " + fabric.address(1) + ", to which the cluster port is bound");
    }

    private void loseAddress(String host, String address) throws Exception {
        fabric.output(host, "ip", "addr", "del", address + "/24", "dev", "eth0");
        // A global IPv6 address would do for an address, and the load balancer would be reached by it.
        fabric.output(host, "ip", "-6", "addr", "flush", "dev", "eth0");
        fabric.output(host, "ip", "route", "flush", "default");
    }

    private void gainAddress(String host, String address) throws Exception {
        fabric.output(host, "ip", "addr", "add", address + "/24", "dev", "eth0");
        fabric.output(host, "ip", "route", "add", "default", "dev", "eth0");
    }

    private Scrimp backend() throws Exception {
        return member("host1", "backend", "--join", fabric.address(1), "--app", "shop=8081,shop.test@" + LISTEN);
    }

    private Scrimp member(String host, String... arguments) throws Exception {
        return launch(host, arguments).start();
    }

    private Rig.Launch launch(String host, String... arguments) {
        return rig.scrimp(arguments)
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .under(fabric.on(host));
    }

    private String answer() throws Exception {
        return answer("shop.test", 2);
    }

    private String answer(String domain, long seconds) throws Exception {
        return fabric.output(
                "lb1", "curl", "-s", "-m", "" + seconds, "-H", "Host: " + domain, "http://127.0.0.1:" + LISTEN + "/");
    }
}
