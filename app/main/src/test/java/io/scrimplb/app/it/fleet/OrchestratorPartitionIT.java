package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Three orchestrators without a database, each on a host of its own. The machine that they order never comes. */
@Tag(Part.NETWORK)
class OrchestratorPartitionIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> HOSTS = List.of("lb1", "lb2", "lb3");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    private final Map<String, Scrimp> running = new HashMap<>();
    private final String secret = ClusterSecret.generate().reveal();

    /** The Unix sockets cannot be reached, because each state directory is visible only to its own process. */
    private final String adminToken = ClusterSecret.generate().reveal();

    @Test
    void onlyThePrimaryOrdersAndItDoesNotOrderAgainAfterTheLossOfItsDisk() throws Exception {
        start();
        Waiting.until("all three work", () -> status("lb1").path("workers").size() == 3);
        Waiting.until(
                "it says why it waits", () -> obstacle("lb1").contains("no ledger (the list of ordered machines"));
        forget();

        long start = System.nanoTime();
        fabric.isolate("lb1");
        Waiting.until("another one watches", () -> obstacle(masterOf("lb2")).contains("The primary lb1 is away"));
        Figures.tell("another master after the primary is cut off", Figures.since(start));
        Waiting.until("the primary holds still", () -> obstacle("lb1").contains("sees only 1 of 3"));
        Waiting.until("it is a problem", () -> curl(masterOf("lb2"), "status").contains("The primary lb1 is away"));
        Path calls = directory.resolve("command.calls");
        assertThat(calls).doesNotExist();

        running.get("lb3").kill();
        fabric.reconnect("lb1");
        Waiting.until(
                "a replacement is ordered", () -> !Files.readAllLines(calls).isEmpty());

        running.get("lb1").kill();
        start("lb1");
        // Told to forget before this, it would forget the load balancer that has the order.
        Waiting.until(
                "it has met the other", () -> status("lb1").path("workers").size() == 2);
        Waiting.until("it waits again", () -> obstacle("lb1").contains("no ledger (the list of ordered machines"));
        forget();
        Waiting.until("it has the order back", () -> machines("lb1").size() == 1);
        assertThat(Files.readAllLines(calls))
                .singleElement()
                .asString()
                .startsWith("add " + machines("lb1").get(0));
    }

    private void forget() throws Exception {
        curl("lb1", "orchestrator/forget", "-XPOST");
        Waiting.until(
                "the primary acts", () -> status("lb1").path("fencing-term").asLong() > 0);
    }

    private void start() throws Exception {
        Rig.find("curl", "curl");
        fabric = rig.closing(Fabric.createOrSkip());
        Path command = Files.writeString(directory.resolve("command"), "#!/bin/sh\necho \"$@\" >>\"$0.calls\"\n");
        assertThat(command.toFile().setExecutable(true)).isTrue();
        Files.writeString(directory.resolve("lb.json"), """
                {"provider": "manual", "provider-config": {"addresses": ["%s", "%s", "%s"]},
                 "load-balancer-config": {"orchestrator": {"primary": "lb1", "min": 3, "max": 6, "sustain": "1s",
                   "actuator": {"type": "command", "command": "%s", "start": "true"}}}}
                """.formatted(
                        fabric.address(1), fabric.address(2), fabric.address(3), command));
        for (String host : HOSTS) {
            fabric.host(host, HOSTS.indexOf(host) + 1);
        }
        for (String host : HOSTS) {
            start(host);
        }
    }

    /** Each process has an empty state directory, in memory. */
    private void start(String host) throws Exception {
        List<String> under = new ArrayList<>(fabric.on(host));
        under.addAll(List.of("sh", "-c", "mount -t tmpfs -o mode=700 state \"$STATE_DIRECTORY\" && exec \"$@\"", "sh"));
        running.put(
                host,
                rig.scrimp("lb", "-c", directory.resolve("lb.json").toString())
                        .environment("HOSTNAME", host)
                        .environment("SCRIMP_CLUSTER_SECRET", secret)
                        .environment("SCRIMP_ADMIN_TOKEN", adminToken)
                        .environment(
                                "STATE_DIRECTORY",
                                Files.createDirectories(directory.resolve(host)).toString())
                        .under(under)
                        .start());
    }

    private String obstacle(String host) throws Exception {
        return status(host).path("obstacle").asText();
    }

    /** Empty if the host knows none. */
    private String masterOf(String host) throws Exception {
        return status(host).path("master").asText();
    }

    private List<String> machines(String master) throws Exception {
        return status(master).path("machines").findValuesAsText("name");
    }

    private JsonNode status(String host) throws Exception {
        return JSON.readTree(curl(host, "orchestrator"));
    }

    private String curl(String host, String resource, String... flags) throws Exception {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "--noproxy", "*", "-m", "10"));
        command.addAll(List.of("-H", "Authorization: Bearer " + adminToken));
        command.addAll(List.of(flags));
        command.add("http://127.0.0.1:9494/api/v1/" + resource);
        return fabric.output(host, command.toArray(String[]::new));
    }
}
