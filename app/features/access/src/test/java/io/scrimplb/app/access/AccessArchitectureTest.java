package io.scrimplb.app.access;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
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
