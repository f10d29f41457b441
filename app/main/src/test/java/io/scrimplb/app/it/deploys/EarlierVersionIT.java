package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An operator goes back to a version that has been replaced. */
@Tag(Part.SCENARIOS)
class EarlierVersionIT {
    private static final Pattern COMMAND = Pattern.compile("'scrimp (deploy [^']*)'");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private Site.Balancer balancer;
    private int port;
    private Machine first;
    private Machine second;

    @BeforeEach
    void start() throws Exception {
        site = new Site(rig, directory);
        port = Ports.listen();
        balancer = site.balancer(config -> config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString()));
        first = new Machine("web1");
        second = new Machine("web2");
    }

    @Test
    void twoMachinesGoToTheNextVersionAndBackEachDrainedForItsUpdate() throws Exception {
        first.define("41");
        second.define("41");
        Waiting.until(
                "both machines serve",
                () -> balancer.admin().usedEndpoints("app").size() == 2);

        update("41", "42");
        update("42", "41");
    }

    private void update(String old, String next) throws Exception {
        first.drain();
        first.define(next);
        first.endDrain();
        awaitVersions(old + " serving, " + next + " waiting");
        assertThat(answer()).isEqualTo("web2 " + old);

        second.drain();
        awaitVersions(next + " serving, " + old + " replaced");
        Waiting.routed(port, "app.test", "web1 " + next);

        second.define(next);
        second.endDrain();
        awaitVersions(next + " serving");
        Waiting.routed(port, "app.test", "web2 " + next);
    }

    @Test
    void theOnlyFileIsChangedBackAfterAPromotionWhileTheLoadBalancerIsStopped() throws Exception {
        promoteSecond();
        first.remove();
        awaitVersions("42 serving");

        balancer.process().term();
        assertThat(balancer.process().awaitExit()).isZero();
        second.define("41");
        balancer = site.again(balancer);

        awaitVersions("41 serving");
        Waiting.routed(port, "app.test", "web2 41");
    }

    @Test
    void aSuccessorThatGoesBringsNothingBackUntilTheOperatorRunsTheHintOrTheManualsCommand() throws Exception {
        promoteSecond();
        second.drain();
        awaitVersions("42 serving, 41 replaced");
        assertThat(answer()).doesNotContain("web1");

        run(balancer.file(), await().atMost(PATIENCE).until(this::hintedCommand, words -> words.length > 0));
        assertThat(answer()).isEqualTo("web1 41");

        second.endDrain();
        first.remove();
        awaitVersions("42 replaced");
        run(balancer.file(), "deploy", "app", "--promote");
        Waiting.routed(port, "app.test", "web2 42");
    }

    private void promoteSecond() throws Exception {
        first.define("41");
        awaitVersions("41 serving");
        second.define("42");
        awaitVersions("41 serving, 42 waiting");
        run(balancer.file(), "deploy", "app", "--promote");
        awaitVersions("42 serving, 41 replaced");
    }

    private String[] hintedCommand() throws IOException {
        Matcher command = COMMAND.matcher(
                String.join(" ", balancer.admin().status().path("problems").findValuesAsText("hint")));
        return command.find() ? command.group(1).split(" ") : new String[0];
    }

    private String answer() throws IOException {
        return HttpClientConnection.get(port, "app.test", "/").body();
    }

    private void run(Path config, String... words) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(words));
        arguments.addAll(List.of("-c", config.toString()));
        Scrimp command = rig.scrimp(arguments.toArray(String[]::new)).start();
        assertThat(command.awaitExit()).as(command::report).isZero();
    }

    private void awaitVersions(String expected) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            String body = balancer.admin().get("/api/v1/applications/app").body();
            List<String> shown = new ArrayList<>();
            for (JsonNode version : Json.reader().readTree(body).path("versions")) {
                shown.add(version.path("version").asText() + " "
                        + version.path("state").asText());
            }
            assertThat(String.join(", ", shown)).isEqualTo(expected);
        });
    }

    /** A backend with one application file. */
    private final class Machine {
        private final String name;
        private final Path file;
        private final Path config;

        Machine(String name) throws IOException {
            this.name = name;
            Path applications = Files.createDirectory(directory.resolve(name));
            file = applications.resolve("app.yaml");
            int admin = Ports.any();
            config = site.backendFile(backend -> backend.put("admin-address", "127.0.0.1:" + admin)
                    .putObject("backend-config")
                    .put("application-config-dir", applications.toString()));
            rig.scrimp("backend", "-c", config.toString())
                    .environment("HOSTNAME", name)
                    .start();
        }

        void define(String version) throws IOException {
            TestEndpoint endpoint = rig.closing(TestEndpoint.named(name + " " + version));
            Site.replace(
                    file,
                    "{name: app, domains: app.test, listen-port: %d, port: %d, version: \"%s\"}"
                            .formatted(port, endpoint.port(), version));
        }

        void remove() throws IOException {
            Files.delete(file);
        }

        void drain() throws Exception {
            run(config, "drain", "app");
        }

        void endDrain() throws Exception {
            run(config, "drain", "app", "--undo");
        }
    }
}
