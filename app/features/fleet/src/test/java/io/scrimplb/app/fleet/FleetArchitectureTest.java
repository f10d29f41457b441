package io.scrimplb.app.fleet;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class FleetArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.fleet",
                        "catalogue",
                        "config",
                        "database",
                        "dns",
                        "orchestrator.actuator",
                        "orchestrator.context",
                        "orchestrator.scaling",
                        "orchestrator",
                        "postgresql",
                        "cli",
                        "tree",
                        "vip",
                        "")
                .check();
    }
}
