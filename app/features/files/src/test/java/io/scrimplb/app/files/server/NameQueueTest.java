package io.scrimplb.app.files.server;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.platform.process.disk.StubCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NameQueueTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLongListStaysInMemoryOnlyIfTheDiskIsFull(boolean full, @TempDir Path directory) throws IOException {
        List<String> names =
                IntStream.range(0, 10_000).mapToObj(i -> "résumé " + i).toList();
        TemporaryFiles temporary = new TemporaryFiles(Optional.of(directory), full ? 100_000 : Long.MAX_VALUE, NEVER);

        NameQueue queue = new NameQueue(names, temporary, new StubCall("192.0.2.1").call());

        assertThat(queue.heldBytes() > NameQueue.MAX_MEMORY_BYTES).isEqualTo(full);
        for (String name : names) {
            assertThat(queue.remove()).isEqualTo(name);
        }
        queue.close();
        assertThat(temporary.usedBytes()).isZero();
    }
}
