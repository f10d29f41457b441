package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** With default settings, neither a neighbour in the network nor a user of the machine is trusted. */
@Tag(Part.SLOW)
class PlaceInTheNetworkIT {
    private static final String HOST = "shop.test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    void aBackendWithOnlyTheProviderIsToldHowToGetAToken() throws Exception {
        Machine first = withProvider("first");
        first.startBalancer();
        Machine web = withProvider("web");

        Scrimp neighbour = web.start("backend", "--app", shop());

        assertThat(neighbour.awaitLog("has a cluster-secret")).contains("scrimp invite", "scrimp token create");
        assertThat(first.admin().endpoints("shop")).isEmpty();

        neighbour.close();
        web.config().put("join-token", first.run("token", "create", "--domains", HOST, "--ports", "" + port));
        web.start("backend", "--app", shop());
        Waiting.routed(port, HOST, "shop");
    }

    @Test
    void twoLoadBalancersWithSecretsOfTheirOwnSaySoAndAnInvitationUnitesThem() throws Exception {
        Machine first = withProvider("first");
        first.startBalancer();
        Waiting.until("the first is listed", () -> isListed(first));
        Machine second = withProvider("second");

        Scrimp apart = second.start("lb");

        assertThat(apart.awaitLog("another cluster-secret")).contains("scrimp invite --role lb");
        Waiting.until("its status says so", () -> problems(second).contains("join-refused"));
        apart.term();
        apart.awaitExit();
        assertThat(isListed(first)).isTrue();

        String command = first.run("invite", "second", "--role", "lb");
        second.startBalancer("--join", command.substring(command.lastIndexOf(' ') + 1));
        Waiting.until("both are listed", () -> isListed(first) && isListed(second));
        Waiting.until("they meet", () -> first.admin().metric("scrimp_members{role=\"load-balancer\"}") == 2);
    }

    @Test
    void aClusterThatIsOpenByNameAdmitsABackendWithOnlyTheProvider() throws Exception {
        Machine first = withProvider("first");
        first.config().put("open-cluster", true);
        first.startBalancer();

        withProvider("web").start("backend", "--app", shop());

        Waiting.routed(port, HOST, "shop");
        assertThat(problems(first)).doesNotContain("cluster-open");
    }

    @Test
    void anOpenClusterOfFormat2StaysWholeAndReportsAnErrorUntilItHasTheLine() throws Exception {
        Path state = Files.createDirectories(directory.resolve("first/state/cluster"));
        Files.writeString(state.resolveSibling("format"), "2\n");
        Files.writeString(
                state.resolve("backends.json"),
                "{\"cluster\":\"scrimp-e243\",\"written\":\"2026-01-01T00:00:00Z\",\"backends\":[]}");
        Machine first = withProvider("first");
        Scrimp upgraded = first.startBalancer();
        upgraded.term();
        upgraded.awaitExit();
        Scrimp restarted = first.startBalancer();

        withProvider("web").start("backend", "--app", shop());

        Waiting.routed(port, HOST, "shop");
        assertThat(problems(first)).contains("cluster-open");

        restarted.term();
        restarted.awaitExit();
        first.config().put("open-cluster", true);
        first.startBalancer();
        Waiting.routed(port, HOST, "shop");
        assertThat(problems(first)).doesNotContain("cluster-open");
    }

    @Test
    void onlyTheTokenOpensTheMetricsOfEitherRoleAndCommandsNeedNoSetUp() throws Exception {
        Machine first = new Machine(rig, directory.resolve("first"));
        first.startBalancer();
        Machine web = new Machine(rig, directory.resolve("web"));
        String command = first.run("invite", "web");
        web.start("backend", "--join", command.substring(command.lastIndexOf(' ') + 1), "--app", shop());
        Waiting.routed(port, HOST, "shop");

        for (Machine machine : List.of(first, web)) {
            HttpClientConnection.Reply refusal = machine.admin().getAnonymously("/metrics");
            assertThat(refusal.status()).isEqualTo(401);
            assertThat(refusal.body()).contains("Prometheus");
            assertThat(machine.admin().getAnonymously("/healthz").status()).isEqualTo(200);
            assertThat(machine.run("status")).contains("shop");
        }
        assertThat(directory.resolve("first/state/admin-lb/token")).isNotEmptyFile();
        assertThat(directory.resolve("web/state/admin-backend/token")).isNotEmptyFile();
    }

    private Machine withProvider(String name) throws IOException {
        Machine machine = new Machine(rig, directory.resolve(name));
        machine.config()
                .put("provider", "file")
                .putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        return machine;
    }

    private boolean isListed(Machine balancer) throws IOException {
        return Site.read(directory.resolve("seeds.json"))
                .toString()
                .contains(balancer.config().path("port").asText());
    }

    private static List<String> problems(Machine machine) throws IOException {
        return machine.admin().status().path("problems").findValuesAsText("code");
    }

    private String shop() throws IOException {
        return "shop=" + rig.closing(TestEndpoint.named("shop")).port() + "," + HOST + "@" + port;
    }
}
