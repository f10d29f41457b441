package io.scrimplb.app.files;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class FilesArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable("io.scrimplb.app.files", "catalogue", "disk", "php", "server", "").check();
    }
}
