package io.scrimplb.app.hosting;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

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
                        "api",
                        "cli",
                        "")
                .check();
    }
}
