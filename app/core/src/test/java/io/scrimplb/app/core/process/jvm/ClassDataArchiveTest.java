package io.scrimplb.app.core.process.jvm;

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
    void anArchiveThatAnybodyMayHavePutThereIsNotUsed(@TempDir Path directory) throws Exception {
        Path jar = Files.writeString(directory.resolve("program.jar"), "");
        Path open = Files.createDirectory(directory.resolve("open"));
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
        ClassDataArchive archive = ClassDataArchive.of(jar, open);
        Files.writeString(Path.of(archive.options().get(0).split("=")[1]), "other code");

        assertThatThrownBy(archive::ensure).isInstanceOf(IOException.class).hasMessageContaining("world-writable");
    }
}
