package io.scrimplb.app.platform.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassDataArchiveTest {
    @Test
    void aProcessThatIsKilledWithoutOutputGetsAnExplanation() throws Exception {
        Process killed = new ProcessBuilder("sh", "-c", "kill -KILL $$").start();

        assertThatThrownBy(() -> ClassDataArchive.awaitSuccess(killed))
                .hasMessageContainingAll("was killed", "300 seconds");
    }

    @Test
    void aMovedJarGetsANewArchive(@TempDir Path directory) throws Exception {
        Path jar = Files.writeString(directory.resolve("program.jar"), "");
        ClassDataArchive before = ClassDataArchive.of(jar, directory);

        ClassDataArchive after = ClassDataArchive.of(Files.move(jar, directory.resolve("moved.jar")), directory);

        assertThat(after.options()).isNotEqualTo(before.options());
    }

    @Test
    void anArchiveThatAnybodyMayHavePutThereIsNotUsed(@TempDir Path directory) throws Exception {
        Path jar = Files.writeString(directory.resolve("program.jar"), "");
        Path open = Files.createDirectory(directory.resolve("open"));
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
        ClassDataArchive archive = ClassDataArchive.of(jar, open);
        String top = archive.options().get(0).split("=")[1];
        Files.writeString(Path.of(top), "other code");
        Files.writeString(Path.of(top.replace(".jsa", "-base.jsa")), "other code");

        assertThatThrownBy(archive::ensure).isInstanceOf(IOException.class).hasMessageContaining("world-writable");
    }
}
