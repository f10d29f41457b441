package io.scrimplb.app.fleet.database;

import io.scrimplb.app.core.process.Promised;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MigrationsTest {
    @Test
    void releasedMigrationsNeverChange() throws Exception {
        List<String> facts = new ArrayList<>();
        try (var scripts = Files.newDirectoryStream(
                Path.of("fleet/src/main/resources/io/scrimplb/app/fleet/database"), "[0-9]*.sql")) {
            for (Path script : scripts) {
                facts.add(script.getFileName() + " "
                        + Integer.toHexString(Files.readAllLines(script).hashCode()));
            }
        }

        Promised.assertKept("migrations.txt", facts);
    }
}
