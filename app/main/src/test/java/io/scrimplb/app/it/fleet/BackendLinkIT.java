package io.scrimplb.app.it.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two load balancers with a virtual IP and a static backend. One of them loses its link to a backend. */
@Tag(Part.NETWORK)
class BackendLinkIT {
    private static final String VIRTUAL = Fabric.PRIVATE + "100";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final String secret = ClusterSecret.generate().reveal();
    private Fabric fabric;

    @BeforeEach
    void lay() throws Exception {
        Rig.find("arping", "iputils-arping");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb1", 1);
        fabric.host("lb2", 2);
        fabric.host("web", 3);
        fabric.host("other", 4);
        for (String host : List.of("web", "other")) {
            List<String> command = new ArrayList<>(fabric.on(host));
            command.addAll(List.of(Rig.find("python3", "python3").toString(), "-m", "http.server", "3000"));
            Files.writeString(Files.createDirectories(directory.resolve(host)).resolve("index.html"), host);
            rig.installed("env", "coreutils", directory.resolve(host), Map.of(), command.toArray(String[]::new));
        }
    }

    /** The first load balancer coordinates the cluster, and so decides alone whether a backend is still a member. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theHolderGivesWayToAStandbyThatReachesTheOnlyBackend(int holder) throws Exception {
        Scrimp first = balancer(1);
        first.awaitLog("taking the virtual IP");
        Scrimp second = balancer(2);
        // A new load balancer does not stand in for another before it has learnt the routes from it.
        String readiness = "curl -s --noproxy '*' -o /dev/null -w '%{http_code}' 127.0.0.1:9494/readyz || true";
        Waiting.until(
                "the second is ready",
                () -> fabric.output("lb2", "sh", "-c", readiness).equals("200"));
        if (holder == 2) {
            first.signal("STOP");
            second.awaitLog("taking the virtual IP");
            first.signal("CONT");
        }
        backend("web");
        first.awaitLog("application web: routed");
        second.awaitLog("application web: routed");
        awaitAnswer("web");

        cut(holder, "web", 3);

        String standby = "lb" + (3 - holder);
        Waiting.until("the standby has it", () -> fabric.has(standby, VIRTUAL) && !fabric.has("lb" + holder, VIRTUAL));
        awaitAnswer("web");
    }

    @Test
    void aBackendThatIsCutOffIsReportedEvenIfAnotherServesItsApplication() throws Exception {
        balancer(1);
        backend("web");
        backend("other");
        awaitAnswer("web");
        awaitAnswer("other");

        cut(1, "web", 3);

        Waiting.until(
                "it is reported",
                () -> status("lb1").path("problems").toString().contains("left the cluster"));
    }

    private void cut(int balancer, String backend, int number) throws Exception {
        fabric.dropFrom("lb" + balancer, number);
        fabric.dropFrom(backend, balancer);
    }

    private void awaitAnswer(String body) {
        String request = "curl -s -m 2 --noproxy '*' -H 'Host: web.test' " + VIRTUAL + ":8080 || true";
        Waiting.until(
                body + " answers",
                () -> fabric.output("other", "sh", "-c", request).equals(body));
    }

    private JsonNode status(String host) throws Exception {
        return new ObjectMapper().readTree(fabric.api(host, "/api/v1/status"));
    }

    private Scrimp balancer(int number) throws Exception {
        return start(
                "lb" + number, "lb", """
                "load-balancer-config": {"state-dir": "%s",
                  "virtual-ip": {"address": "%s/24", "interface": "eth0"},
                  "static-backends": [
                    {"name": "fixed", "domains": "fixed.test", "listen-port": 8080, "address": ["%s:3000"]}]}
                """.formatted(directory.resolve("state" + number), VIRTUAL, fabric.address(4)));
    }

    private void backend(String host) throws Exception {
        start(host, "backend", """
                "backend-config": {"applications": [{"name": "web", "port": 3000, "domains": "web.test", "listen-port": 8080}]}
                """);
    }

    private Scrimp start(String host, String role, String settings) throws Exception {
        Path file = Files.writeString(directory.resolve(host + ".json"), """
                {"cluster-secret": "%s", "resolver": "interface:eth0",
                 "provider": "manual", "provider-config": {"addresses": ["%s", "%s"]}, %s}
                """.formatted(
                        secret, fabric.address(1), fabric.address(2), settings));
        return rig.scrimp(role, "-c", file.toString()).under(fabric.on(host)).start();
    }
}
