package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A load balancer that cannot know who may see something refuses, and says why. */
@Tag(Part.SCENARIOS)
class UnknownProtectionIT {
    private static final String ALLOW = "\"allow\": \"192.0.2.1\"";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private ContainerHosts containers;
    private Members members;

    @BeforeEach
    void startContainers() throws IOException {
        containers = rig.closing(new ContainerHosts(directory, List.of("lb1")));
        members = rig.closing(new Members(rig, directory, containers.hostsFile()));
        for (String name : List.of("aa", "bb")) {
            containers.create(name, "lb1", List.of());
            containers.start(name);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"aa", "aa.web"})
    void theNameOfADeletedContainerDoesNotLeadToTheNextOneAtItsAddress(String host) throws Exception {
        define("lb1", "blog", "\"address\": \"http://" + host + ":" + containers.port + "\"");
        members.start("lb1");
        awaitStatus("lb1", "/", 200);

        containers.remove("aa");
        containers.stop("bb");
        containers.start("bb");
        awaitStatus("lb1", "/", 503);
        awaitProblem("lb1", "The host " + host + " of blog cannot be resolved");

        containers.create("aa", "lb1", List.of());
        containers.start("aa");
        Waiting.routed(members.httpPorts().get("lb1"), "a.test", "aa /");
    }

    @Test
    void withoutTheEngineAnAddressIsUsedOnlyUntilAConnectionToItFails() throws Exception {
        members.config("lb1")
                .withObject("/load-balancer-config/docker")
                .put("socket", "unix:" + containers.socket("lb1"));
        define("lb1", "blog", "\"container\": \"aa\", \"port\": " + containers.port);
        members.start("lb1");
        awaitStatus("lb1", "/", 200);
        containers.setEngine("lb1", false);
        awaitProblem("lb1", "engine.sock");
        assertThat(get("lb1", "/").body()).isEqualTo("aa /");
        assertThat(hasAddress("lb1")).isTrue();

        containers.stop("aa");
        awaitStatus("lb1", "/", 503);
        // A client's refused connection gives 503 too, possibly before the next probe of the address.
        Waiting.promptly("a probe has failed", () -> !hasAddress("lb1"));
        containers.stop("bb");
        containers.start("bb");
        containers.start("aa");
        assertThat(get("lb1", "/").status()).isEqualTo(503);

        containers.setEngine("lb1", true);
        Waiting.routed(members.httpPorts().get("lb1"), "a.test", "aa /");
    }

    @Test
    void aSecondLoadBalancerThatDeclinesTheFiltersForAllApplicationsIsClosedUntilItIsReopened() throws Exception {
        int tcpPort = Ports.listen();
        ObjectNode first =
                members.config("lb1").withObject("/load-balancer-config").put("allow", "192.0.2.1");
        define("lb1", "blog", server());
        Files.writeString(
                members.applications("lb2").resolve("raw.json"),
                "{\"protocol\": \"tcp\", \"listen-port\": %d, \"address\": \"aa:%d\"}"
                        .formatted(tcpPort, containers.port));
        first.put("allowed-listen-ports", "1");
        members.start("lb1");
        members.invite("lb2", "lb1");
        members.config("lb2")
                .withObject("/load-balancer-config")
                .putArray("local-settings")
                .add("allow")
                .add("allowed-listen-ports");
        members.start("lb2");

        awaitStatus("lb1", "/", 403);
        awaitProblem("lb2", "The configuration file of lb1 restricts access to all applications with");
        awaitStatus("lb2", "/", 503);
        assertThat(get("lb2", "/").headers()).containsEntry("x-scrimp-error", "closed");
        assertThat(forwards(tcpPort)).isFalse();

        members.call("lb1", "PUT", "config/defaults/applications", "{\"filters\": [{\"deny\": \"192.0.2.2\"}]}");
        assertThat(get("lb2", "/").status()).as("with other shared filters").isEqualTo(503);
        members.call("lb1", "PUT", "config/defaults/applications", "{" + ALLOW + "}");
        awaitStatus("lb2", "/", 403);
        members.call("lb1", "DELETE", "config/defaults/applications?unprotect=true", "");
        awaitStatus("lb2", "/", 503);

        ObjectNode second =
                members.config("lb2").withObject("/load-balancer-config").put("allow", "127.0.0.1");
        members.reload("lb2");
        awaitStatus("lb2", "/", 200);
        assertThat(forwards(tcpPort)).isTrue();

        second.remove("allow");
        reloadWithoutFilters("lb2");
        awaitStatus("lb2", "/", 200);

        first.remove("allow");
        reloadWithoutFilters("lb1");
        first.put("allow", "192.0.2.3");
        members.reload("lb1");
        awaitStatus("lb2", "/", 503);
        awaitProblem("lb2", "'scrimp reopen defaults' on lb2");
        members.call("lb2", "POST", "reopenings", "{\"route\": \"defaults\"}");
        awaitStatus("lb2", "/", 200);
        awaitStatus("lb1", "/", 403);

        second.remove("local-settings");
        members.reload("lb2");
        awaitStatus("lb2", "/", 403);
        first.remove("allow");
        reloadWithoutFilters("lb1");
        awaitStatus("lb1", "/", 200);
        awaitStatus("lb2", "/", 200);
        Waiting.promptly("the error ends", () -> !problems("lb1").contains("default-filters"));
    }

    private void reloadWithoutFilters(String balancer) throws Exception {
        assertThatThrownBy(() -> members.reload(balancer)).hasMessageContaining("scrimp reopen defaults");
        members.call(balancer, "POST", "reopenings", "{\"route\": \"defaults\"}");
        members.reload(balancer);
    }

    @Test
    void aContainerThatCannotBeAddedLeavesNoClosedRoute() throws Exception {
        members.config("lb1")
                .withObject("/load-balancer-config/docker")
                .put("socket", "unix:" + containers.socket("lb1"));
        members.start("lb1");
        members.invite("lb2", "lb1");
        members.start("lb2");
        String wanted = """
                {"application": "blog=%d,a.test", "settings": {"container": "aa", "listen-port": %d, %s}}
                """;

        try (var taken = new ServerSocket(0)) {
            String body = wanted.formatted(containers.port, taken.getLocalPort(), ALLOW);
            assertThatThrownBy(() -> members.call("lb1", "POST", "local-applications", body))
                    .hasMessageContaining("" + taken.getLocalPort());
        }

        for (String balancer : List.of("lb1", "lb2")) {
            Waiting.promptly(
                    "blog is gone",
                    () -> members.status(balancer).path("applications").isEmpty());
            assertThat(members.call(balancer, "GET", "closed-routes", "")).doesNotContain("a.test");
        }
    }

    @Test
    void anInvitedLoadBalancerIsClosedUntilItHasCaughtUpOnce() throws Exception {
        joinWithoutReachingTheFirst();
        members.stop("lb2", false);
        members.start("lb2");
        assertThat(get("lb2", "/").status()).as("after a restart").isEqualTo(503);

        members.links.repair();
        awaitStatus("lb2", "/", 403);
        members.stop("lb1", false);
        members.stop("lb2", false);
        members.start("lb2");
        awaitStatus("lb2", "/", 403);
    }

    @Test
    void twoNewLoadBalancersDoNotCatchUpWithEachOtherButCanBeToldToStartAlone() throws Exception {
        joinWithoutReachingTheFirst();
        members.wipe("lb1");
        members.links.repair();
        members.invite("lb1", "lb2");
        members.start("lb1");
        awaitProblem("lb1", "never received the shared settings");
        assertThat(get("lb1", "/").status()).isEqualTo(503);
        assertThat(get("lb2", "/").status()).isEqualTo(503);

        Files.delete(Path.of(problems("lb2").replaceFirst("(?s).* delete (\\S+) and restart.*", "$1")));
        members.stop("lb2", true);
        members.start("lb2");
        awaitStatus("lb2", "/", 200);
        awaitStatus("lb1", "/", 200);
    }

    @Test
    void aLoadBalancerThatStartedAloneDoesNotServeItsClustersSitesBeforeTheirSettings() throws Exception {
        for (String balancer : List.of("lb1", "lb2")) {
            members.config(balancer)
                    .put("cluster-secret", "a-long-passphrase-for-this-test-only-1234567")
                    .put("provider", "file")
                    .putObject("provider-config")
                    .put("path", directory.resolve("seeds.json").toString());
        }
        define("lb1", "blog", server());
        Files.writeString(
                members.applications("lb2").resolve("own.json"), "{\"domains\": \"b.test\", " + server() + "}");
        members.start("lb1");
        members.call("lb1", "PUT", "config/applications/blog", "{" + ALLOW + "}");
        members.links.cut("lb1", "lb2");
        members.start("lb2");
        awaitStatus("lb2", "/", 404);

        members.links.repair();
        Instant limit = Instant.now().plusSeconds(90);
        for (int status = 404; status != 403; status = get("lb2", "/").status()) {
            // Without a pause, because the announcement is only milliseconds ahead of the settings.
            assertThat(status).isIn(404, 503);
            assertThat(Instant.now()).isBefore(limit);
        }
    }

    private void joinWithoutReachingTheFirst() throws Exception {
        define("lb2", "blog", server());
        members.start("lb1");
        members.call("lb1", "PUT", "config/applications/blog", "{" + ALLOW + "}");
        members.invite("lb2", "lb1");
        members.links.cut("lb1", "lb2");
        members.links.spareNextConnectionOf("lb2");
        members.start("lb2");
        assertThat(get("lb2", "/").status()).isEqualTo(503);
        awaitProblem("lb2", "never received the shared settings");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/admin", "/"})
    void aClosedRouteIsClosedUnderEverySpellingThatWasProtected(String path) throws Exception {
        if (!path.equals("/")) {
            define("lb1", "site", server());
        }
        define("lb1", "v1", server() + ", \"paths\": \"/v1\", \"strip-prefix\": true");
        define("lb1", "admin", server() + ", \"paths\": \"" + path + "\", " + ALLOW);
        members.start("lb1");
        List<String> spellings =
                List.of("/admin", "/ADMIN", "/index.php/admin", "/v1/admin", "/v1/Admin/x", "/v1/index.php/admin");
        spellings.forEach(spelling -> awaitStatus("lb1", spelling, 403));

        Path file = members.applications("lb1").resolve("admin.json");
        Files.move(file, file.resolveSibling("admin.bak"));
        awaitProblem("lb1", "so are the requests that v1 rewrites");
        members.stop("lb1", true);
        members.start("lb1");
        awaitProblem("lb1", "so are the requests that v1 rewrites");
        for (String spelling : spellings) {
            assertThat(get("lb1", spelling).status()).as(spelling).isEqualTo(503);
        }
        awaitStatus("lb1", "/v1/users", path.equals("/") ? 503 : 200);
    }

    @Test
    void aClosedPathInsideAnotherPathIsClosedUnderEverySpellingUntilItsFileReturns() throws Exception {
        define("lb1", "shop", server() + ", \"paths\": \"/shop\"");
        define("lb1", "admin", server() + ", \"paths\": \"/shop/admin\", " + ALLOW);
        members.start("lb1");
        List<String> spellings = List.of("/shop/admin", "/shop/ADMIN", "/shop/index.php/admin");
        spellings.forEach(spelling -> awaitStatus("lb1", spelling, 403));

        Path file = members.applications("lb1").resolve("admin.json");
        Path renamed = Files.move(file, file.resolveSibling("admin.bak"));
        awaitStatus("lb1", "/shop/admin", 503);
        for (String spelling : spellings) {
            assertThat(get("lb1", spelling).status()).as(spelling).isEqualTo(503);
        }
        assertThat(get("lb1", "/shop/index.php/cart").status()).isEqualTo(200);

        Files.move(renamed, file);
        spellings.forEach(spelling -> awaitStatus("lb1", spelling, 403));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/cart"})
    void aClosedRouteLeavesTheOtherServersOfItsDomainAlone(String path) throws Exception {
        int port = rig.closing(TestEndpoint.named("shop")).port();
        define("lb1", "shop", "\"port\": " + port + ", \"paths\": \"/shop\", \"strip-prefix\": true, \"public\": true");
        define("lb1", "admin", server() + ", \"paths\": \"" + path + "\", " + ALLOW);
        members.start("lb1");
        awaitStatus("lb1", path, 403);
        Files.delete(members.applications("lb1").resolve("admin.json"));
        awaitStatus("lb1", path, 503);
        assertThat(get("lb1", "/shop/cart").body()).isEqualTo("shop");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChangeOfProtectionClosesNothingAtTheOtherLoadBalancer(boolean inOverride) throws Exception {
        define("lb1", "blog", server());
        members.start("lb1");
        members.invite("lb2", "lb1");
        members.start("lb2");
        awaitStatus("lb2", "/", 200);

        for (int i = 0; i < 6; i++) {
            int expected = i % 2 == 0 ? 403 : 200;
            String settings = expected == 403 ? "{" + ALLOW + "}" : "{\"allow\": \"127.0.0.1\"}";
            var change = new FutureTask<>(() -> inOverride
                    ? members.call("lb1", "PUT", "config/applications/blog", settings)
                    : members.call(
                            "lb1",
                            "POST",
                            "local-applications",
                            "{\"application\": \"blog\", \"settings\": " + settings + "}"));
            new Thread(change).start();
            var limit = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
            int status;
            do {
                status = get("lb2", "/").status();
            } while (status != expected && status != 503 && System.nanoTime() < limit);
            change.get();
            assertThat(status).as("change %d", i).isEqualTo(expected);
        }
    }

    private String server() {
        return "\"address\": \"aa:" + containers.port + "\"";
    }

    private void define(String member, String name, String keys) throws IOException {
        Files.writeString(
                members.applications(member).resolve(name + ".json"),
                "{\"domains\": \"a.test\", \"queue-timeout\": \"100ms\", " + keys + "}");
    }

    private Reply get(String balancer, String path) throws IOException {
        return HttpClientConnection.get(members.httpPorts().get(balancer), "a.test", path);
    }

    private static boolean forwards(int tcpPort) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", tcpPort)) {
            try {
                socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                return socket.getInputStream().read() >= 0;
            } catch (IOException reset) {
                return false;
            }
        }
    }

    private void awaitStatus(String balancer, String path, int expected) {
        Waiting.promptly(
                path + " answers " + expected + " at " + balancer,
                () -> get(balancer, path).status() == expected);
    }

    private boolean hasAddress(String balancer) throws Exception {
        return members.status(balancer).path("applications").toString().contains(":" + containers.port);
    }

    private String problems(String balancer) throws Exception {
        return members.status(balancer).path("problems").toString();
    }

    private void awaitProblem(String balancer, String words) {
        Waiting.promptly("a problem says: " + words, () -> problems(balancer).contains(words));
    }
}
