package io.scrimplb.app.access;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class AccessArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable(
                        "io.scrimplb.app.access",
                        "catalogue",
                        "config",
                        "abuse",
                        "lists",
                        "auth.oidc",
                        "auth",
                        "api",
                        "cli",
                        "")
                .check();
    }
}
