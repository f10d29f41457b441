package io.scrimplb.app.fleet;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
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
