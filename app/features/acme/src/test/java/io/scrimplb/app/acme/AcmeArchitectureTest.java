package io.scrimplb.app.acme;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
final class AcmeArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable("io.scrimplb.app.acme", "config", "order", "sealed", "local", "wildcard", "upload", "")
                .check();
    }
}
