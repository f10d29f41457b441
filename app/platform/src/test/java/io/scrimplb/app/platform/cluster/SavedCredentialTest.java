package io.scrimplb.app.platform.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedCredentialTest {
    @TempDir
    Path path;

    @Test
    void aDiskThatTakesNothingIsAFaultOnlyIfTheCredentialHasChanged() throws IOException {
        StateDirectory directory = new StateDirectory(path);
        SavedCredential.of("own", "one").write(directory);
        // In the way of the next write, also for root.
        Files.createDirectories(path.resolve("own.json.new/blocked"));

        SavedCredential.of("own", "one").write(directory);

        assertThatThrownBy(() -> SavedCredential.of("own", "another").write(directory))
                .isInstanceOf(IOException.class);
    }
}
