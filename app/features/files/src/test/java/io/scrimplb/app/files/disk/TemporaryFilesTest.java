package io.scrimplb.app.files.disk;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.files.disk.TemporaryFiles.Purpose;
import io.scrimplb.app.files.disk.TemporaryFiles.TemporaryFile;
import io.scrimplb.app.platform.process.disk.StubCall;
import io.scrimplb.proxy.exchange.LoopCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TemporaryFilesTest {
    @Test
    void optionalFilesLeaveRoomForRequiredFiles(@TempDir Path directory) throws IOException {
        TemporaryFiles temporary = new TemporaryFiles(Optional.of(directory), Long.MAX_VALUE, NEVER);
        LoopCall call = new StubCall("192.0.2.1").call();
        List<TemporaryFile> open = new ArrayList<>();
        try {
            while (open.size() < TemporaryFiles.MAX_FILES / 4 * 3) {
                open.add(temporary.create(call, Purpose.OPTIONAL));
            }

            assertThatThrownBy(() -> temporary.create(call, Purpose.OPTIONAL))
                    .hasMessageContaining("too many temporary files");
            open.add(temporary.create(call, Purpose.REQUIRED));
        } finally {
            open.forEach(TemporaryFile::close);
        }
    }
}
