package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sample configuration of the original Scrimp LB, without a secret, on hosts with IPv4 and IPv6. */
@Tag(Part.NETWORK)
class DualStackIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    /** A cluster without a secret never listens on a public address. */
    @ParameterizedTest
    @CsvSource({"fd77::, fd77:", "2001:db8::, 10.77.0.1", "2001:db8:: fd77::, fd77:"})
    void theLoadBalancerListensOnWhatItPublishes(String networks, String published) throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        Path seeds = directory.resolve("seeds.json");
        Path file = Files.writeString(directory.resolve("scrimp.json"), """
                {"open-cluster": true, "provider": "file", "provider-config": {"path": "%s"}, "resolver": "ipv6"}
                """.formatted(seeds));
        List<String> hosts = List.of("lb", "web");
        for (String host : hosts) {
            int number = hosts.indexOf(host) + 1;
            fabric.server(host, number);
            fabric.output(host, "ip", "-6", "address", "flush", "dev", "eth0", "scope", "global");
            for (String network : networks.split(" ", -1)) {
                fabric.output(host, "ip", "address", "add", network + number + "/64", "dev", "eth0", "nodad");
            }
        }
        List<String> server = new ArrayList<>(fabric.on("web"));
        server.addAll(
                List.of(Rig.find("python3", "python3").toString(), "-m", "http.server", "--bind", "0.0.0.0", "3000"));
        Files.writeString(directory.resolve("index.html"), "hello");
        rig.installed("env", "coreutils", directory, Map.of(), server.toArray(String[]::new));

        rig.scrimp("lb", "-c", file.toString()).under(fabric.on("lb")).start();
        rig.scrimp("backend", "-c", file.toString(), "--app", "web=3000@8080")
                .under(fabric.on("web"))
                .start();

        String request = "curl -s -m 2 --noproxy '*' 127.0.0.1:8080 || true";
        Waiting.until(
                "it is served", () -> fabric.output("lb", "sh", "-c", request).equals("hello"));
        assertThat(Files.readString(seeds)).contains(published);
    }
}
