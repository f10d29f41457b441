package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.membership.trust.ClusterSecret;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Three orchestrators without a database, each on a host of its own. The machine that they order never comes. */
@Timeout(Rig.TEST_SECONDS)
class OrchestratorPartitionIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<String> HOSTS = List.of("lb1", "lb2", "lb3");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void whenTheMasterIsCutOffOnlyTheOthersReplaceIt() throws Exception {
        start();
        Waiting.until("all three work", () -> status("lb1").path("workers").size() == 3);
        Waiting.until(
                "the master acts",
                () -> status(masterOf("lb1")).path("fencing-term").asLong() > 0);
        String named = masterOf("lb1");
        String cut = HOSTS.contains(named) ? named : "lb1";
        String other = cut.equals("lb1") ? "lb2" : "lb1";

        long start = System.nanoTime();
        fabric.isolate(cut);
        Waiting.until(
                "it holds still", () -> status(cut).path("obstacle").asText().contains("hears only 1 of 3"));
        Figures.tell("a master that is cut off tells so", Figures.since(start));
        Path calls = directory.resolve("command.calls");
        Waiting.until(
                "a replacement is ordered", () -> !Files.readAllLines(calls).isEmpty());
        Figures.tell("the others have ordered a replacement", Figures.since(start));
        Waiting.until("they know it", () -> machines(masterOf(other)).size() == 1);

        start = System.nanoTime();
        fabric.reconnect(cut);
        Waiting.until("they are one again", () -> status(cut).path("workers").size() == 3);
        Figures.tell("one master after the partition", Figures.since(start));
        Waiting.until("its master has the order", () -> {
            String name = machines(masterOf(cut)).get(0);
            return Files.readString(calls).startsWith("add " + name);
        });
        assertThat(Files.readAllLines(calls)).hasSize(1);
    }

    private void start() throws Exception {
        Rig.find("curl", "curl");
        fabric = rig.closing(Fabric.createOrSkip());
        Path command = Files.writeString(directory.resolve("command"), "#!/bin/sh\necho \"$@\" >>\"$0.calls\"\n");
        assertThat(command.toFile().setExecutable(true)).isTrue();
        Path file = Files.writeString(directory.resolve("lb.json"), """
                {"provider": "manual", "provider-config": {"addresses": ["%s", "%s", "%s"]},
                 "load-balancer-config": {"orchestrator": {"voters": 3, "min": 3, "max": 6, "sustain": "3s",
                   "actuator": {"type": "command", "command": "%s", "start": "true"}}}}
                """.formatted(
                        fabric.address(1), fabric.address(2), fabric.address(3), command));
        for (String host : HOSTS) {
            fabric.host(host, HOSTS.indexOf(host) + 1);
        }
        String secret = ClusterSecret.generate().reveal();
        for (String host : HOSTS) {
            // A master that waits long for a busy disk is replaced, and its order would then never be sent.
            List<String> under = new ArrayList<>(fabric.on(host));
            under.addAll(
                    List.of("sh", "-c", "mount -t tmpfs -o mode=700 state \"$STATE_DIRECTORY\" && exec \"$@\"", "sh"));
            rig.scrimp("lb", "-c", file.toString())
                    .environment("HOSTNAME", host)
                    .environment("SCRIMP_CLUSTER_SECRET", secret)
                    .environment(
                            "STATE_DIRECTORY",
                            Files.createDirectory(directory.resolve(host)).toString())
                    .under(under)
                    .start();
        }
    }

    /** Empty if the host knows none. */
    private String masterOf(String host) throws Exception {
        return status(host).path("master").asText();
    }

    private List<String> machines(String master) throws Exception {
        return status(master).path("machines").findValuesAsText("name");
    }

    private JsonNode status(String host) throws Exception {
        String url = "http://127.0.0.1:9494/api/v1/orchestrator";
        return JSON.readTree(fabric.output(host, "curl", "-s", "--noproxy", "*", "-m", "10", url));
    }
}
