package io.scrimplb.app.acme;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

final class AcmeArchitectureTest {
    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        new PackageTable("io.scrimplb.app.acme", "config", "order", "sealed", "local", "wildcard", "").check();
    }
}
