package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the operator is told, and what visitors get, when the process meets one of its own limits. */
@Tag(Part.SCENARIOS)
class OwnFailuresIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Scrimp run(Site.Balancer at, String... command) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("-c", at.file().toString()));
        Scrimp process = rig.scrimp(arguments.toArray(String[]::new)).start();
        process.awaitExit();
        return process;
    }

    private static int status(int port, String host) {
        try {
            return HttpClientConnection.get(port, host, "/").status();
        } catch (IOException notOpen) {
            return 0;
        }
    }

    @Test
    void aLoadBalancerWhoseLogNobodyReadsServesAndStops() throws Exception {
        Site site = new Site(rig, directory);
        int port = Ports.any();
        ObjectNode config = site.member(Ports.any());
        config.put("state-dir", directory.resolve("state").toString()).put("listen-address", "127.0.0.1");
        config.put("port-fallback", true).putObject("access-log").put("format", "json");
        ArrayNode sites = config.putArray("static-backends");
        ObjectNode healthy = sites.addObject().put("name", "up").put("domains", "up.test");
        healthy.put("listen-port", port)
                .putArray("filters")
                .addObject()
                .putObject("respond")
                .put("status", 200);
        ObjectNode dead = sites.addObject().put("name", "down").put("domains", "down.test");
        dead.put("listen-port", port).put("address", "127.0.0.1:" + Ports.any()).put("queue-size", 0);
        // The shell fills both pipes, which hold 64 KiB each.
        List<String> command = new ArrayList<>(
                List.of("sh", "-c", "head -c 65536 /dev/zero; head -c 65536 /dev/zero >&2; exec \"$@\"", "sh"));
        command.add(Rig.thisJava().toString());
        command.addAll(Rig.SMALL_JVM);
        command.addAll(List.of(
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=debug",
                "-jar",
                Rig.jar().toString()));
        command.addAll(List.of("lb", "-c", site.write("lb.json", config).toString()));
        Process balancer = new ProcessBuilder(command).start();
        try {
            Waiting.until("it serves", () -> status(port, "up.test") == 200);

            for (int i = 0; i < 3; i++) {
                assertThat(status(port, "down.test")).isBetween(502, 503);
                assertThat(status(port, "up.test")).isEqualTo(200);
            }

            // Process.destroy would close the pipes.
            balancer.toHandle().destroy();
            assertThat(balancer.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        } finally {
            balancer.destroyForcibly();
        }
    }

    @Test
    void aListOfBansIsTakenWholeOrNotAtAll() throws Exception {
        Site.Balancer balancer = new Site(rig, directory).balancer();
        assertThat(run(balancer, "ban", "203.0.113.7").awaitExit()).isZero();

        for (int count : List.of(20_000, 10_000)) {
            Scrimp refused = run(balancer, "ban", "--file", addresses(count));

            assertThat(refused.awaitExit()).isEqualTo(1);
            assertThat(refused.stderr()).singleElement().asString().contains("nothing was banned", "10000");
            assertThat(run(balancer, "ban", "--list").stdout()).hasSize(2);
        }
        assertThat(run(balancer, "ban", "--file", addresses(9_999)).stdout())
                .anyMatch(line -> line.startsWith("Banned 9999 addresses"));
    }

    private String addresses(int count) throws IOException {
        List<String> lines = IntStream.range(0, count)
                .mapToObj(i -> "2001:db8:aaaa:bbbb:cccc:dddd:eeee:" + Integer.toHexString(0x1000 + i))
                .toList();
        return Files.write(directory.resolve("list.txt"), lines).toString();
    }

    @Test
    void aJoinWhoseCredentialCannotBeSavedCanBeRepeated() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer =
                site.balancer(config -> config.remove(List.of("open-cluster", "provider", "provider-config")));
        Matcher printed = Pattern.compile("--join[ =](\\S+)")
                .matcher(String.join(" ", run(balancer, "invite").stdout()));
        assertThat(printed.find()).isTrue();
        String invitation = printed.group(1);
        Path state = directory.resolve("backend");
        Path file = site.write(
                "backend.json",
                Site.object()
                        .put("state-dir", state.toString())
                        .put("bind-address", "127.0.0.1")
                        .put("port", 0)
                        .put("admin-address", "off"));
        // Like a full disk, this lets an empty file be written, but not the credential.
        Path obstacle = Files.createDirectories(state.resolve("backend-credentials")
                .resolve(Invitation.parse(invitation).id() + ".json.new")
                .resolve("below"));
        String[] join = {"backend", "-c", file.toString(), "--join", invitation, "--app", "blog=3000,blog.test"};

        Scrimp failed = rig.scrimp(join).run();
        assertThat(failed.stderr()).anyMatch(line -> line.contains("cannot be saved"));
        Files.delete(obstacle);

        rig.scrimp(join).start().awaitLog("the invitation was accepted");
    }

    @Test
    void anApplicationWithTooManyDomainsIsCalledTooLarge() throws Exception {
        ObjectNode application = Site.object().put("name", "big").put("port", 3000);
        ArrayNode domains = application.putArray("domains");
        IntStream.range(0, 5_000).forEach(i -> domains.add(i + ".test"));
        Path files = Files.createDirectory(directory.resolve("apps.d"));
        Files.writeString(files.resolve("big.json"), application.toString());

        Site.Balancer balancer =
                new Site(rig, directory).balancer(config -> config.put("application-config-dir", files.toString()));

        Waiting.until(
                "it has read the file",
                () -> balancer.admin().status().toString().contains("big.json"));
        assertThat(balancer.admin().status().path("problems").toString())
                .contains("is too large", "4096")
                .doesNotContain("not valid");
    }
}
