package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ApplicationTargetTest {
    @Test
    void aDeployLetsNoLinkLeadOutOfTheAllowedDirectories(@TempDir Path directory) throws IOException {
        Path sites = Files.createDirectory(directory.resolve("sites"));
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        Files.writeString(sites.resolve("a.scrimp.yaml"), "{name: blog, files: " + sites.resolve("v1") + "}");
        Application blog = new ApplicationDirectory(sites, List.of(sites), List.of())
                .read()
                .applications()
                .get(0);
        Path link = Files.createSymbolicLink(sites.resolve("v2"), secrets);

        assertThat(allowed(blog, link.toString()).contains(link)).isFalse();
        assertThat(allowed(blog, "unix:" + link).contains(link)).isFalse();
        assertThat(allowed(blog, secrets.toString()).contains(secrets))
                .as("named by the operator")
                .isTrue();
    }

    @Test
    void aDeployCannotMoveADirectoryThatPhpSeesAtAnotherPath(@TempDir Path sites) throws IOException {
        String first = sites.resolve("v1").toString();
        Files.writeString(
                sites.resolve("a.scrimp.yaml"),
                "{name: blog, files: {dir: " + first + ", php: 'unix:" + sites + "/php', php-root: " + sites
                        + "/html}}");
        Application blog = new ApplicationDirectory(sites, List.of(sites), List.of())
                .read()
                .applications()
                .get(0);

        assertThat(ApplicationTarget.move(blog, first).local().orElseThrow().paths())
                .contains(sites.resolve("html"));
        ApplicationTarget.checkDeploy(blog, first);
        assertThatThrownBy(() ->
                        ApplicationTarget.checkDeploy(blog, sites.resolve("v2").toString()))
                .hasMessageContaining("change 'dir' and 'php-root' together");
    }

    private static AllowedDirs allowed(Application application, String target) {
        return ApplicationTarget.move(application, target).local().orElseThrow().allowed();
    }
}
