package io.scrimplb.app.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How the script of the example container stops. Scripts stand in for its two programs, to send a signal at the right moment. */
@Tag(Part.SCENARIOS)
class ContainerScriptIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void theApplicationEndsAfterTheBackendEvenIfASecondSignalComes() throws Exception {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        program(bin.resolve("java"), "application", "exit 0");
        program(bin.resolve("scrimp"), "backend", "kill -TERM $PPID; exit 7");
        Scrimp script = rig.installed(
                "sh",
                "dash",
                directory,
                Map.of("JAVA_HOME", directory.toString(), "PATH", bin + ":" + System.getenv("PATH")),
                Path.of("dist/docker/hello/start.sh").toAbsolutePath().toString());
        Waiting.until("both run", () -> script.stdout().size() == 2);

        script.term();

        assertThat(script.awaitExit()).as("the backend's exit code").isEqualTo(7);
        assertThat(script.stdout()).endsWith("backend ends", "application ends");
    }

    /** @param end what it does after TERM */
    private static void program(Path file, String name, String end) throws IOException {
        Files.writeString(file, """
                #!/bin/sh
                trap 'trap "" TERM; echo %1$s ends; %2$s' TERM
                echo %1$s runs
                while kill -0 $PPID; do sleep 0.1; done
                """.formatted(name, end));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
