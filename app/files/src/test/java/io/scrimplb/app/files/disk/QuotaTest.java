package io.scrimplb.app.files.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class QuotaTest {
    private final Quota quota = new Quota();

    private long fill(String application, long client) {
        long taken = 0;
        while (quota.take(application, client, 1, 900)) {
            taken++;
        }
        return taken;
    }

    @Test
    void aClientLeavesRoomForOthersHoweverManyApplicationsItUses() {
        assertThat(fill("app0", 1)).isEqualTo(300);
        for (int i = 1; i < 100; i++) {
            fill("app" + i, 1);
        }
        assertThat(fill("app0", 2)).isGreaterThanOrEqualTo(50);
    }

    @Test
    void anApplicationLeavesRoomForOthersHoweverManyClientsItHas() {
        for (int client = 1; client < 100; client++) {
            fill("full", client);
        }
        assertThat(fill("other", 0)).isGreaterThanOrEqualTo(150);
    }

    @Test
    void aReleasedShareCanBeTakenAgain() {
        quota.release("app", 1, fill("app", 1));

        assertThat(fill("app", 1)).isEqualTo(300);
    }

    @Test
    void theNumberOfTemporaryFilesHasASharePerClient(@TempDir Path directory) throws IOException {
        TemporaryFiles temporary = new TemporaryFiles(Optional.of(directory));
        TemporaryFiles.Purpose purpose = TemporaryFiles.Purpose.OPTIONAL;
        List<TemporaryFiles.TemporaryFile> open = new ArrayList<>();
        try {
            while (open.size() < TemporaryFiles.MAX_FILES / 2 / 3) {
                open.add(temporary.create("app", 1, purpose));
            }
            assertThatThrownBy(() -> temporary.create("app", 1, purpose))
                    .hasMessageContaining("too many temporary files");
            open.add(temporary.create("app", 2, purpose));
            open.add(temporary.create("app", 1, TemporaryFiles.Purpose.REQUIRED));
        } finally {
            open.forEach(TemporaryFiles.TemporaryFile::close);
        }
    }
}
