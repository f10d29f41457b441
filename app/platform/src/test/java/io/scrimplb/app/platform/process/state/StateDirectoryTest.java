package io.scrimplb.app.platform.process.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void onlyTheOwnerHasAccess() throws Exception {
        StateDirectory state = new StateDirectory(directory.resolve("a").resolve("b"));
        Files.createDirectories(state.path().getParent());

        state.write("key", "secret");
        state.write("key", "another");

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(state.path())))
                .isEqualTo("rwx------");
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(state.path().resolve("key"))))
                .isEqualTo("rw-------");
        assertThat(state.read("key")).contains("another");
        assertThat(state.names("")).containsExactly("key");
    }

    @Test
    void aFailedWriteKeepsTheOldFile() throws Exception {
        StateDirectory state = new StateDirectory(directory);
        state.write("key", "old");
        // No file can be created with this name, as on a full disk.
        Files.createDirectories(directory.resolve("key.new").resolve("in the way"));

        assertThatThrownBy(() -> state.write("key", "new")).isInstanceOf(IOException.class);

        assertThat(state.read("key")).contains("old");
    }

    @Test
    void anExistingDirectoryIsMadePrivateToo() throws Exception {
        Path there = Files.createDirectory(
                directory.resolve("there"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-x---")));

        new StateDirectory(there).write("key", "secret");

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(there)))
                .isEqualTo("rwx------");
    }

    @Test
    void theDefaultDirectoryIsThatOfSystemdTheSystemOrTheUser() throws Exception {
        Path systems = directory.resolve("scrimplb");
        Map<String, String> user = Map.of("HOME", "/home/me");

        assertThat(StateDirectory.usual(Map.of("STATE_DIRECTORY", "/var/lib/a:/var/lib/b"), systems))
                .isEqualTo(Path.of("/var/lib/a"));
        assertThat(StateDirectory.usual(user, systems)).isEqualTo(systems);
        assertThat(StateDirectory.usual(user, Path.of("/proc/none/scrimplb")))
                .isEqualTo(Path.of("/home/me/.local/state/scrimplb"));
        assertThat(StateDirectory.usual(Map.of("XDG_STATE_HOME", "/x"), Path.of("/proc/none/scrimplb")))
                .isEqualTo(Path.of("/x/scrimplb"));
    }
}
