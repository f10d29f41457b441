package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** More concurrent requests than local ports for an endpoint. Runs in its own network namespace, so only as root on Linux. */
@Tag(Part.NETWORK)
final class FewPortsTest {
    private static String inNamespace(String script) throws IOException {
        Process process = new ProcessBuilder("unshare", "--net", "sh", "-ec", script)
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void requestsWaitForAConnectionAndTheLogNamesTheCause() throws IOException {
        Prerequisite.program("unshare");
        Prerequisite.program("ip");
        if (!inNamespace("echo works").startsWith("works")) {
            Prerequisite.missing("no network namespace can be made here");
        }
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");

        String said = inNamespace("ip link set lo up; echo 40000 " + (40000 + FewPorts.PORTS - 1)
                + " > /proc/sys/net/ipv4/ip_local_port_range; exec '" + java
                + "' -Xmx128m -XX:TieredStopAtLevel=1 -cp '"
                + System.getProperty("java.class.path") + "' " + FewPorts.class.getName());

        assertThat(said).contains("answered " + FewPorts.REQUESTS).containsOnlyOnce("no local port is free");
    }
}
