package io.scrimplb.app.platform.process.program;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProgramTest {
    private static List<String> shell(String script) {
        return List.of("sh", "-c", script);
    }

    @Test
    void aHookDoesNotWaitForItsBackgroundJob(@TempDir Path directory) throws IOException {
        Path pid = directory.resolve("pid");

        Program.run(shell("sleep " + NEVER.toSeconds() + " & echo $! >'" + pid + "'"), NEVER);

        ProcessHandle job =
                ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).orElseThrow();
        assertThat(job.destroy()).isTrue();
    }

    @Test
    void theOutputIsComplete() throws IOException {
        assertThat(Program.outputOf(shell("printf one; printf two >&2"), NEVER)).isEqualTo("onetwo");
    }

    @Test
    void aFailureQuotesTheOutput() {
        assertThatThrownBy(() -> Program.run(shell("echo refused; exit 3"), NEVER))
                .hasMessageEndingWith("exited with status 3: refused");
    }
}
