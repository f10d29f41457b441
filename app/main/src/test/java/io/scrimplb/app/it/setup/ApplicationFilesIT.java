package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Admin;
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

/** Whoever may write an application's file may deploy an application, and see nothing else that the backend can read. */
@Tag(Part.SCENARIOS)
class ApplicationFilesIT {
    private static final String SECRET = "s3cret-of-the-backend";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void neitherLogNorStatusShowsTheEnvironmentOrOtherFiles() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        TestEndpoint origin = rig.closing(TestEndpoint.named("web"));
        int listen = Ports.listen();
        String application = "\"application-port\": " + origin.port() + ", \"listen-port\": " + listen;
        Path files = Files.createDirectory(directory.resolve("apps.d"));
        Path elsewhere = Files.writeString(directory.resolve("credentials.json"), "{\"" + SECRET + "\": true}");
        Files.createSymbolicLink(files.resolve("link.scrimp.json"), elsewhere);
        Files.writeString(
                files.resolve("environment.scrimp.json"),
                "{\"name\": \"thief\", \"domains\": [\"thief.test\"], \"version\": \"${PASSWORD}\", " + application
                        + "}");
        Files.writeString(
                files.resolve("web.scrimp.json"),
                "{\"name\": \"web\", \"domains\": [\"web.test\"], " + application + "}");

        int admin = Ports.any();
        Path file = site.backendFile(config -> {
            config.put("admin-address", "127.0.0.1:" + admin);
            config.putObject("backend-config").put("application-config-dir", files.toString());
        });
        Scrimp backend = rig.scrimp("backend", "-c", file.toString())
                .environment("PASSWORD", SECRET)
                .start();
        Waiting.routed(listen, "web.test", "web");
        Waiting.until(
                "the status has it", () -> balancer.admin().endpoints("web").size() == 1);

        assertThat(List.of(
                        backend.report(),
                        balancer.process().report(),
                        balancer.admin().status().toString(),
                        new Admin(admin).status().toString()))
                .allSatisfy(text -> assertThat(text).doesNotContain(SECRET));
        assertThat(backend.stderr())
                .anyMatch(line -> line.contains("environment.scrimp.json") && line.contains("is not allowed"))
                .anyMatch(line -> line.contains("link.scrimp.json") && line.contains("is a symbolic link"));
    }
}
