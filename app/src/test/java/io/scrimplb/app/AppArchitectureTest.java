package io.scrimplb.app;

import io.scrimplb.testing.PackageTable;
import org.junit.jupiter.api.Test;

/** The packages of the application, the only module that knows both the proxy and the cluster. */
final class AppArchitectureTest {
    private static final PackageTable PACKAGES = new PackageTable(
            "io.scrimplb.app",
            "state",
            "program",
            "certificates",
            "rollout",
            "config.schema",
            "config",
            "admin",
            "database",
            "store",
            "store.postgresql",
            "registry",
            "control",
            "lease",
            "rollout.service",
            "condition",
            "tunnel",
            "metrics",
            "dns.update",
            "dns",
            "vip",
            "acme",
            "health",
            "federation",
            "accesslog",
            "doctor",
            "fleet",
            "alert",
            "orchestrator.actuator",
            "orchestrator",
            "api",
            "console",
            "watchdog",
            "jvm",
            "handover",
            "runtime",
            "demo",
            "cli");

    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        PACKAGES.check();
    }

    @Test
    void onlyServersAndTheHandoverUseNettyAndNobodyUsesJGroups() {
        PACKAGES.checkUsers("io.netty..", "admin", "tunnel", "dns", "handover");
        PACKAGES.checkUsers("org.xbill..", "dns", "dns.update");
        PACKAGES.checkUsers("org.jgroups..");
    }
}
