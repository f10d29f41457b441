package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Machines that boot before their VPN is up. The interface eth1 plays the VPN, and gets its address late. */
@Tag(Part.NETWORK)
class LateAddressIT {
    private static final List<String> HOSTS = List.of("lb1", "lb2", "web");
    private static final String VIRTUAL = Fabric.PRIVATE + "100";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        for (String host : HOSTS) {
            fabric.server(host, HOSTS.indexOf(host) + 1);
        }
        fabric.secondSwitch(HOSTS.toArray(String[]::new));
    }

    @ParameterizedTest
    @CsvSource({
        "bind-address, 10.88.0.1, true",
        "bind-address, 10.88.0.1, false",
        "resolver, interface:eth1, true",
        "resolver, interface:eth1, false"
    })
    void aLoadBalancerServesItsSitesMeanwhileAndJoinsAfterwards(String key, String value, boolean secured)
            throws Exception {
        rig.applications(fabric, "lb1", "first=8081");
        rig.applications(fabric, "lb2", "second=8081");
        connectVpn("lb2");
        start("lb2", "lb", member(secured).put("bind-address", vpn("lb2")), "--app", "second=8081,second.test")
                .awaitLog("load balancer ready");

        start("lb1", "lb", member(secured).put(key, value), "--app", "first=8081,first.test");

        awaitAnswer("lb1", "first");
        assertThat(problems("lb1")).contains("address-missing");
        assertThat(listening("lb1")).as("no other address is used instead").doesNotContain(":9999");

        connectVpn("lb1");

        awaitAnswer("lb1", "second");
        awaitAnswer("lb2", "first");
        awaitAnswer("lb1", "first");
        for (String host : List.of("lb1", "lb2")) {
            assertThat(status(host).path("members").toString()).contains(vpn("lb1") + ":9999");
        }
        Waiting.until(
                "no problem remains from the wait",
                () -> Stream.concat(problems("lb1").stream(), problems("lb2").stream())
                        .noneMatch(List.of("address-missing", "balancer-gone")::contains));
    }

    @ParameterizedTest
    @CsvSource({"bind-address, 10.88.0.3", "resolver, interface:eth1"})
    void aBackendJoinsOnceItHasItsAddress(String key, String value) throws Exception {
        rig.applications(fabric, "web", "shop=8081");
        connectVpn("lb1");
        start("lb1", "lb", member(true).put("bind-address", vpn("lb1")));
        start("web", "backend", member(true).put(key, value), "--app", "shop=8081,shop.test")
                .awaitLog("Meanwhile, it cannot reach the load balancers");

        connectVpn("web");

        awaitAnswer("lb1", "shop");
        Waiting.until(
                "requests go to that address instead of through the tunnel",
                () -> status("lb1").path("applications").toString().contains(vpn("web") + ":8081"));
    }

    @Test
    void aChildServesItsOwnClientsUntilItCanJoinItsParents() throws Exception {
        rig.applications(fabric, "lb2", "shop=8081");
        connectVpn("lb1");
        start("lb1", "lb", member(true).put("bind-address", vpn("lb1")));
        ObjectNode child = Site.object();
        child.putObject("load-balancer-config").set("parents", member(true).put("bind-address", vpn("lb2")));
        start("lb2", "lb", child, "--app", "shop=8081,shop.test");
        awaitAnswer("lb2", "shop");

        connectVpn("lb2");

        awaitAnswer("lb1", "shop");
    }

    @Test
    void theAdminAddressAndTheNameServerOpenOnceTheyCan() throws Exception {
        rig.applications(fabric, "lb1", "shop=8081");
        ObjectNode config =
                Site.object().put("admin-address", vpn("lb1") + ":9494").put("admin-token", Site.SECRET);
        config.putObject("load-balancer-config")
                .putObject("dns")
                .put("zone", "lb.example.com")
                .put("address", vpn("lb1") + ":53");
        start("lb1", "lb", config, "--app", "shop=8081,shop.test");
        awaitAnswer("lb1", "shop");

        connectVpn("lb1");

        Waiting.until(
                "both ports are open",
                () -> listening("lb1").contains(vpn("lb1") + ":9494")
                        && listening("lb1").contains(vpn("lb1") + ":53"));
    }

    @Test
    void theNameServerHandsOutNoAddressThatTheMachineLacks() throws Exception {
        rig.applications(fabric, "lb1", "shop=8081");
        ObjectNode config = Site.object().put("resolver", "interface:eth1");
        config.putObject("load-balancer-config")
                .putObject("dns")
                .put("zone", "lb.example.com")
                .put("address", fabric.address(1) + ":53");
        start("lb1", "lb", config, "--app", "shop=8081,shop.test");
        awaitAnswer("lb1", "shop");
        Waiting.until("the name server answers", () -> listening("lb1").contains(fabric.address(1) + ":53"));
        Dig dig = new Dig(fabric.on("web"), fabric.address(1), 53);

        assertThat(dig.ask("+short", "lb.example.com")).isEmpty();

        connectVpn("lb1");
        dig.await("lb.example.com", vpn("lb1"));
    }

    /** With a hook, no probe of the network would tell the latecomer that the address is in use. */
    @ParameterizedTest
    @ValueSource(strings = {"bind-address", "resolver"})
    void aLoadBalancerThatIsCutOffFromItsPeerTakesNoVirtualIp(String key) throws Exception {
        rig.applications(fabric, "lb1", "shop=8081");
        rig.applications(fabric, "lb2", "shop=8081");
        Scrimp late = start(
                "lb1",
                "lb",
                withVirtualIp(member(true).put(key, key.equals("resolver") ? "interface:eth1" : vpn("lb1"))),
                "--app",
                "shop=8081,shop.test");
        awaitAnswer("lb1", "shop");
        connectVpn("lb2");
        Scrimp holder = start(
                "lb2",
                "lb",
                withVirtualIp(member(true).put("bind-address", vpn("lb2"))),
                "--app",
                "shop=8081,shop.test");

        // The first one has been running for longer, and has had every chance to take the address.
        holder.awaitLog("taking the virtual IP");
        assertThat(late.stderr()).noneMatch(line -> line.contains("taking the virtual IP"));

        connectVpn("lb1");
        Waiting.until(
                "it has joined", () -> status("lb2").path("members").toString().contains(vpn("lb1")));
        holder.term();
        late.awaitLog("taking the virtual IP");
    }

    @Test
    void aLoadBalancerWithoutPeersTakesItsVirtualIp() throws Exception {
        rig.applications(fabric, "lb1", "shop=8081");

        start("lb1", "lb", withVirtualIp(Site.object().put("bind-address", vpn("lb1"))), "--app", "shop=8081,shop.test")
                .awaitLog("taking the virtual IP");
    }

    @Test
    void aClusterWithoutASecretDoesNotLeaveTheInterfaceThatIsNamed() throws Exception {
        connectVpn("lb1");
        Scrimp lb = start("lb1", "lb", member(false).put("resolver", "interface:eth1"));
        lb.awaitLog("load balancer ready");

        fabric.output("lb1", "ip", "address", "flush", "dev", "eth1");
        lb.awaitLog(line -> line.contains("lost the address") || line.contains("changed to"), "it notices");
        fabric.output("lb1", "ip", "address", "add", "10.88.0.77/24", "dev", "eth1");

        assertThat(lb.awaitLog("the address of this host changed")).contains("changed to 10.88.0.77");
    }

    @Test
    void aLoadBalancerIsReplacedWhileItsVpnIsDown() throws Exception {
        rig.applications(fabric, "lb1", "shop=8081");
        connectVpn("lb1");
        ObjectNode config = Site.object().put("bind-address", vpn("lb1"));
        config.putObject("load-balancer-config")
                .putObject("dns")
                .put("zone", "lb.example.com")
                .put("address", vpn("lb1") + ":53");
        Scrimp first = start("lb1", "lb", config, "--app", "shop=8081,shop.test");
        awaitAnswer("lb1", "shop");
        first.awaitLog("for DNS");
        first.awaitLog("load balancer ready");
        fabric.output("lb1", "ip", "address", "flush", "dev", "eth1");

        start("lb1", "lb", config, "--app", "shop=8081,shop.test", "--replace");

        first.awaitLog("has taken over");
        assertThat(first.awaitExit()).isZero();
        connectVpn("lb1");
        Waiting.until(
                "the ports are open",
                () -> listening("lb1").contains(vpn("lb1") + ":9999")
                        && listening("lb1").contains(vpn("lb1") + ":53"));
    }

    @Test
    void anInvitationWaitsUntilItCanNameTheLoadBalancer() throws Exception {
        Scrimp lb = start("lb1", "lb", Site.object().put("resolver", "interface:eth1"));
        lb.awaitLog("load balancer ready");

        Scrimp early = invite();
        assertThat(early.awaitExit()).isNotZero();
        assertThat(String.join("\n", early.stderr())).contains("has not found its own address");

        connectVpn("lb1");
        lb.awaitLog("is available now");
        assertThat(invite().awaitExit()).isZero();
    }

    private Scrimp invite() throws Exception {
        return rig.scrimp("invite")
                .environment("STATE_DIRECTORY", directory.resolve("lb1").toString())
                .under(fabric.on("lb1"))
                .run();
    }

    private static String vpn(String host) {
        return "10.88.0." + (HOSTS.indexOf(host) + 1);
    }

    private void connectVpn(String host) throws Exception {
        fabric.output(host, "ip", "address", "add", vpn(host) + "/24", "dev", "eth1");
    }

    private static ObjectNode member(boolean secured) {
        ObjectNode config = Site.object().put("provider", "manual");
        config.putObject("provider-config")
                .putArray("addresses")
                .add(vpn("lb1"))
                .add(vpn("lb2"));
        return secured ? config.put("cluster-secret", Site.SECRET) : config.put("open-cluster", true);
    }

    private static ObjectNode withVirtualIp(ObjectNode config) {
        config.putObject("load-balancer-config")
                .putObject("virtual-ip")
                .put("address", VIRTUAL)
                .put("hook", "/bin/true");
        return config;
    }

    private Scrimp start(String host, String role, ObjectNode config, String... flags) throws Exception {
        Path file = Files.writeString(directory.resolve(host + role + ".json"), config.toString());
        return rig.scrimp(Stream.concat(Stream.of(role, "-c", file.toString()), Stream.of(flags))
                        .toArray(String[]::new))
                .environment("HOSTNAME", host)
                .environment("STATE_DIRECTORY", directory.resolve(host).toString())
                .under(fabric.on(host))
                .start();
    }

    private void awaitAnswer(String balancer, String name) {
        String request = "curl -s -m 2 --noproxy '*' -H 'Host: " + name + ".test' 127.0.0.1 || true";
        Waiting.until(
                name + " is served by " + balancer,
                () -> fabric.output(balancer, "sh", "-c", request).equals(name));
    }

    private String listening(String host) throws Exception {
        return fabric.output(host, "ss", "-Hltn").replace("]:", ":");
    }

    private JsonNode status(String host) throws Exception {
        return Json.parse(fabric.api(host, "/api/v1/status"));
    }

    private List<String> problems(String host) throws Exception {
        return status(host).path("problems").findValuesAsText("code");
    }
}
