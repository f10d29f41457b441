package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What a running cluster says of its secret and tokens, however much it is asked to say. */
@Tag(Part.SCENARIOS)
class SecretsIT {
    /** Everything, but for the classes of Netty that tell with stack traces what the JVM lacks. */
    private static final String[] TALKATIVE = Rig.smallJvmWith(
            // The warm-up logs, too.
            Rig.WARM_UP,
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=trace",
            "-Dorg.slf4j.simpleLogger.log.io.netty.util.internal.PlatformDependent0=info",
            "-Dorg.slf4j.simpleLogger.log.io.netty.util.internal.CleanerJava9=info",
            "-Dorg.slf4j.simpleLogger.log.io.netty.channel.nio.NioIoHandler=info");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void neitherLogNorStatusNorMetricsNorCommandLineShowsThem() throws Exception {
        String secret = onlyLine(rig.scrimp("config", "secret").run());
        Path key = Files.writeString(directory.resolve("secret.json"), "{\"cluster-secret\": \"" + secret + "\"}");
        String token = onlyLine(
                rig.scrimp("token", "create", "-c", key.toString(), "--domains", "*.test", "--ports", "1-65535")
                        .run());
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.put("cluster-secret", secret), TALKATIVE);
        TestEndpoint origin = rig.closing(TestEndpoint.named("web"));
        int listen = Ports.listen();
        Path file = site.backendFile(config -> config.put("join-token", token));
        Scrimp backend = rig.scrimp(
                        "backend", "-c", file.toString(), "--app", "web=" + origin.port() + ",web.test@" + listen)
                .jvm(TALKATIVE)
                .start();

        Waiting.routed(listen, "web.test", "web");
        JsonNode status = balancer.admin().status();
        String metrics = balancer.admin().get("/metrics").body();
        for (Scrimp process : List.of(backend, balancer.process())) {
            String commandLine = ProcessHandle.of(process.pid())
                    .flatMap(handle -> handle.info().commandLine())
                    .orElse("");
            assertThat(commandLine).doesNotContain(secret).doesNotContain(token);
            process.term();
            assertThat(process.awaitExit()).isZero();
            assertThat(process.stderr()).as("it is talkative").anyMatch(line -> line.contains(" TRACE "));
            assertThat(process.report()).doesNotContain(secret).doesNotContain(token);
        }
        assertThat(status.path("secured").asBoolean()).isTrue();
        assertThat(status.toString()).doesNotContain(secret).doesNotContain(token);
        assertThat(metrics).doesNotContain(secret).doesNotContain(token);
    }

    private static String onlyLine(Scrimp command) throws InterruptedException {
        assertThat(command.awaitExit()).as(command.report()).isZero();
        assertThat(command.stderr()).as("no hint when nobody reads along").isEmpty();
        assertThat(command.stdout()).hasSize(1);
        return command.stdout().get(0);
    }
}
