package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.InProcessBalancer;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backend exports and applies its own application files. */
@Tag(Part.SLOW)
class BackendExportTest {
    private static final String SITES = """
            scrimp-export: 1
            application-files:
              blog.yaml:
                domains: blog.test
                password: "%s"
                port: 1
            bans: []
            end: true
            """.formatted(OperatedSites.ANNA);

    @TempDir
    Path directory;

    @Test
    void aBackendHasOnlyItsFilesAndAsksBeforeTheyLoseProtection() throws Exception {
        try (var balancer = new InProcessBalancer(directory.resolve("lb")).start("");
                Backend backend = startBackend(balancer)) {
            await().until(() -> balancer.admin("GET /api/v1/members", "").body().contains("backend"));

            assertThat(apply(SITES.replace("bans: []", "applications: {wiki: {compress: true}}")))
                    .startsWith("3 ")
                    .contains("sites.yaml:7:1", "apply this file on a load balancer");
            assertThat(apply(SITES)).startsWith("0 ");
            assertThat(balancer.plain("blog.test", "GET /").status()).isEqualTo(401);
            assertThat(scrimp("config", "export"))
                    .contains("blog.yaml:", OperatedSites.ANNA, "Export on a load balancer too")
                    .doesNotContain("bans:");

            assertThat(apply(SITES.replaceAll(" *password.*\n", "")))
                    .startsWith("1 ")
                    .contains("blog loses protection: password");
        }
    }

    @Test
    void aBackendAsksBeforeAnApplicationMayEscapeTheSiteAboveIt() throws Exception {
        try (var balancer = new InProcessBalancer(directory.resolve("lb")).start("");
                Backend backend = startBackend(balancer)) {
            await().until(() -> balancer.admin("GET /api/v1/members", "").body().contains("backend"));
            String both = SITES.replace("bans: []", "  sub.yaml: {port: 2, domains: blog.test, paths: /sub}");
            assertThat(apply(both)).startsWith("0 ");

            assertThat(apply(both.replace("/sub}", "/sub, public: true}")))
                    .startsWith("1 ")
                    .contains("sub says 'public: true'");
            assertThat(apply(both.replace("blog.test, paths", "open.test, paths")))
                    .startsWith("1 ")
                    .contains("sub leaves a domain or path");
        }
    }

    private Backend startBackend(InProcessBalancer balancer) throws Exception {
        Path file = Files.writeString(
                directory.resolve("backend.yaml"), """
                lb: false
                bind-address: 127.0.0.1
                port: 0
                admin-address: "off"
                cluster-secret: %s
                %s""".formatted(InProcessBalancer.SECRET, balancer.seedKeys()));
        var request = new LoadRequest(Optional.of(file), Optional.of(Role.BACKEND), Overrides.NONE);
        return Backend.start(
                new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of()).load(request),
                Optional.of(directory.resolve("state")));
    }

    private String apply(String text) throws Exception {
        return scrimp(
                "config",
                "apply",
                Files.writeString(directory.resolve("sites.yaml"), text).toString());
    }

    /** Returns the exit code and all output. */
    private String scrimp(String... line) {
        var text = new StringWriter();
        var out = new PrintWriter(text, true);
        var variables = Map.of("SCRIMP_STATE_DIR", directory.resolve("state").toString());
        int code = new ScrimpProgram(new DefaultRoleRunner(out), variables, List.of(), out, out, () -> false)
                .run(Stream.concat(
                                Stream.of(line),
                                Stream.of(
                                        "-c", directory.resolve("backend.yaml").toString()))
                        .toArray(String[]::new));
        return code + " " + text;
    }
}
