package io.scrimplb.app.model.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LauncherTest {
    private static final String ID = "0123456789ab" + "c".repeat(52);
    private static final String DOCKER = "9 8 8:1 /var/lib/docker/containers/" + ID + "/hostname /etc/hostname rw\n";

    @Test
    void aContainerIsAddressedByItsGivenNameOrElseByItsId() {
        assertThat(Launcher.inContainer("edge", DOCKER, false, true).command()).isEqualTo("docker exec edge scrimp");
        assertThat(Launcher.inContainer(null, DOCKER, false, true).command())
                .isEqualTo("docker exec 0123456789ab scrimp");
        assertThat(Launcher.inContainer("a b", "", false, true).command()).startsWith("docker compose");
    }

    @Test
    void aContainerOfPodmanIsEnteredWithPodman() {
        String mounts = "9 8 0:1 /containers/storage/overlay-containers/" + ID + "/userdata/hostname /etc/hostname rw";
        assertThat(Launcher.inContainer(null, mounts, false, true).command())
                .isEqualTo("podman exec 0123456789ab scrimp");
    }

    @ParameterizedTest
    @CsvSource({
        "/home/anna/scrimp-1.0.jar, java -jar scrimp-1.0.jar",
        "/opt/scrimp/share/scrimplb/scrimp-proxy.jar, bin/scrimp",
        "'', scrimp"
    })
    void withoutAnInstallationTheCommandFollowsFromTheClassPath(String classPath, String command) {
        assertThat(Launcher.fromClassPath(classPath, false, false).command()).isEqualTo(command);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a;reboot", "$(reboot)", "a b", "a\n", "--privileged", "/tmp/evil.jar", "../evil.jar"})
    void aNameCannotCarryACommandAnOptionOrAPath(String name) {
        assertThatIllegalArgumentException().isThrownBy(() -> new Launcher(Launcher.Kind.JAR, name, false, false));
        assertThatIllegalArgumentException().isThrownBy(() -> new Launcher(Launcher.Kind.DOCKER, name, false, false));
    }
}
