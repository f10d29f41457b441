package io.scrimplb.app.agent;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class AgentArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.agent",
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
