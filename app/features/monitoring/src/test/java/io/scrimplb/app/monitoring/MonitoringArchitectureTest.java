package io.scrimplb.app.monitoring;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class MonitoringArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.monitoring",
                        "catalogue",
                        "config",
                        "accesslog",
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
