package io.scrimplb.app.platform.process.watchdog;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Part;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ProcessControlTest {
    private static final String LAST = "the last line";

    private static Process start(Class<?> main) throws Exception {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName())
                .start();
    }

    @Test
    void theLastLineIsWritten() throws Exception {
        Process process = start(Ending.class);

        assertThat(new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
                .endsWith(LAST);
        assertThat(process.waitFor()).isEqualTo(1);
    }

    /** For example a terminal after Ctrl-S. */
    @Test
    @Tag(Part.SLOW)
    void theProcessEndsEvenIfNobodyReadsItsOutput() throws Exception {
        Process process = start(Blocked.class);

        assertThat(process.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .as("it has ended")
                .isTrue();
        assertThat(process.exitValue()).isEqualTo(1);
    }

    static final class Ending {
        private Ending() {}

        public static void main(String[] args) {
            new ProcessControl().end(LAST.getBytes(StandardCharsets.UTF_8));
        }
    }

    static final class Blocked {
        /** More than fits into a pipe. */
        private static final int FLOOD_BYTES = 4 << 20;

        private Blocked() {}

        public static void main(String[] args) {
            new ProcessControl().end(new byte[FLOOD_BYTES]);
        }
    }
}
