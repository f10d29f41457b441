package io.scrimplb.app.monitoring;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
final class MonitoringArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.monitoring",
                        "catalogue",
                        "config",
                        "accesslog",
                        "requests",
                        "console",
                        "metrics",
                        "report",
                        "alert",
                        "doctor",
                        "api",
                        "cli",
                        "")
                .check();
    }
}
