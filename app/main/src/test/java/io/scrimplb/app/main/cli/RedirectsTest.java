package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.CommandedBalancer.ADMIN_TOKEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the commands and the API say about an application that redirects. */
@Tag(Part.SLOW)
final class RedirectsTest {
    @TempDir
    Path directory;

    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        balancer = new CommandedBalancer(directory);
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    @Test
    void aRedirectIsNotDownWithItsFormerProgram() throws Exception {
        Path file = directory.resolve("apps.d/old.yaml");
        String site = "domains: a.test\nport: " + RefusingAddress.portForLater() + "\n";
        Files.writeString(file, site);
        balancer.run("reload");
        await().until(() -> problems().contains("application-down"));

        Files.writeString(file, site + "redirect: b.test\n");
        balancer.run("reload");

        await().untilAsserted(() -> assertThat(problems()).doesNotContain("old"));
        assertThat(balancer.status("")).isEqualTo(308);
        await().untilAsserted(() -> assertThat(balancer.command("status")).doesNotContain("down"));

        Files.writeString(file, site);
        balancer.run("reload");
        await().until(() -> problems().contains("application-down"));
    }

    @Test
    void aRedirectToItselfIsRefusedByACommandAndByTheApi() throws Exception {
        assertThat(balancer.refusal("add", "old=a.test", "--redirect", "http://a.test"))
                .contains("leads back");
        String document = "{\"domains\": \"a.test\", \"redirect\": \"http://a.test\"}";
        assertThat(balancer.send(ADMIN_TOKEN, "PUT", "config/static-backends/old?strict=true", document)
                        .body())
                .contains("leads back");

        assertThat(balancer.status("")).isNotEqualTo(308);
        assertThat(balancer.send(ADMIN_TOKEN, "GET", "applications", "").body()).doesNotContain("old");
    }

    @Test
    void aStoredRedirectToItselfIsReportedAndItsOtherDomainStillWorks() throws Exception {
        balancer.stop();
        Files.writeString(directory.resolve("apps.d/old.yaml"), "domains: [a.test, b.test]\nredirect: http://b.test\n");
        balancer.start();

        await().until(() -> problems().contains("redirect-loop"));
        assertThat(balancer.status("")).isEqualTo(308);
    }

    private String problems() throws Exception {
        return balancer.send(ADMIN_TOKEN, "GET", "problems", "").body();
    }
}
