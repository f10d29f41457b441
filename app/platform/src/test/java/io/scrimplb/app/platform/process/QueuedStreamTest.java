package io.scrimplb.app.platform.process;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class QueuedStreamTest {
    private static final Duration PATIENCE = Duration.ofMillis(PATIENCE_MILLIS);

    private final CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    private final CompletableFuture<Boolean> reading = new CompletableFuture<>();
    private final ByteArrayOutputStream pipe = new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            blocked.complete(true);
            reading.join();
            super.write(bytes, offset, length);
        }
    };
    private final Worker worker = Worker.named("test");
    private final QueuedStream stream = new QueuedStream(new PrintStream(pipe, true, StandardCharsets.UTF_8), worker);

    @AfterEach
    void close() {
        reading.complete(true);
        worker.close();
    }

    private List<String> readAll() {
        reading.complete(true);
        assertThat(stream.awaitWritten(PATIENCE)).isTrue();
        return pipe.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void whileNobodyReadsWholeLinesAreDroppedAndCounted() {
        String line = "x".repeat(1023);
        int fitting = QueuedStream.MAX_QUEUED_BYTES / 1024;
        stream.print("first\n");
        blocked.join();

        for (int i = 0; i < fitting + 7; i++) {
            stream.println(line);
        }

        List<String> lines = readAll();
        assertThat(lines).hasSize(fitting + 2);
        assertThat(lines.subList(1, fitting + 1)).containsOnly(line);
        assertThat(lines).last().asString().startsWith("scrimp: 7 lines were dropped");

        stream.println("again");
        assertThat(readAll()).endsWith("again");
    }

    @Test
    void anEndlessLineIsCut() {
        stream.print("first\n");
        blocked.join();

        stream.println("x".repeat(10 * QueuedStream.MAX_QUEUED_BYTES));

        List<String> lines = readAll();
        assertThat(lines.get(1)).hasSizeLessThanOrEqualTo(2 * QueuedStream.MAX_QUEUED_BYTES);
        assertThat(lines.get(2)).startsWith("scrimp: 1 lines were dropped");
    }

    @Test
    void theExitDoesNotWaitForAReader() {
        stream.println("last");

        assertThat(stream.awaitWritten(Duration.ofMillis(10))).isFalse();
    }
}
