package io.scrimplb.app.platform.process.program;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProgramTest {
    @Test
    void theOutputIsCompleteAlthoughAChildKeepsItOpen() throws IOException {
        String script = "sleep " + NEVER.toSeconds() + " & echo $!";

        long child = Long.parseLong(Program.run(List.of("sh", "-c", script), PATIENCE));

        assertThat(ProcessHandle.of(child).orElseThrow().destroy()).isTrue();
    }
}
