package io.scrimplb.app.platform.config.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ContainedFileTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    void aFileOpenedByItsPathIsRefusedIfADirectoryHasBecomeALink(@TempDir Path root, @TempDir Path outside)
            throws Exception {
        Path directory = Files.createDirectory(root.resolve("lists")).toRealPath();
        Path file = Files.writeString(directory.resolve("list"), "public");
        assertThat(Channels.newInputStream(ContainedFile.openAndVerify(file))).hasContent("public");

        Files.writeString(outside.resolve("list"), "secret");
        Files.move(directory, root.resolve("moved"));
        Files.createSymbolicLink(directory, outside);
        assertThatThrownBy(() -> ContainedFile.openAndVerify(file)).hasMessageContaining("was replaced");
    }
}
