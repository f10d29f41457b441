package io.scrimplb.app.hosting;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
final class HostingArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.hosting",
                        "catalogue",
                        "config",
                        "containers.engine",
                        "containers",
                        "deploy",
                        "announce",
                        "edit",
                        "export",
                        "api",
                        "cli",
                        "")
                .check();
    }
}
