package io.scrimplb.proxy;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The packages of the proxy, and what they may use: Netty, but no cluster, no files and no admin address. */
@Tag(Part.SLOW)
final class ProxyArchitectureTest {
    private static final String ROOT = "io.scrimplb.proxy";

    private static final PackageTable PACKAGES = new PackageTable(
            ROOT,
            "spec",
            "telemetry",
            "health",
            "endpoint",
            "balance",
            "transport.address",
            "transport.socket",
            "transport.loop",
            "transport",
            "transport.port",
            "transport.relay",
            "transport.stream",
            "tunnel",
            "tls",
            "http",
            "filter",
            "compress",
            "cache.policy",
            "cache",
            "upstream",
            "routing",
            "workaround",
            "exchange",
            "h1",
            "h2",
            "h3",
            "check",
            "tcp",
            "udp",
            "listener",
            "explain",
            "");

    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        PACKAGES.check();
    }

    @Test
    void theClassesOfAnExchangeFormNoCycle() {
        PACKAGES.checkNoClassCycles("exchange");
    }

    @Test
    void proxyUsesOnlyNettyAndTheJdk() {
        classes()
                .that(resideInAPackage(ROOT + ".."))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                        ROOT + "..",
                        "java..",
                        "jdk.net",
                        "javax.net.ssl..",
                        "javax.crypto..",
                        "javax.security.auth.x500..",
                        "io.netty..",
                        "com.github.luben.zstd..",
                        "com.github.benmanes.caffeine..",
                        "org.slf4j..",
                        "org.jspecify.."))
                .check(PACKAGES.classes());
    }

    @Test
    void valuesAndDecisionsDoNotUseNetty() {
        PACKAGES.checkUsers(
                "io.netty..",
                "transport.address",
                "transport.socket",
                "transport.loop",
                "transport",
                "transport.port",
                "transport.relay",
                "transport.stream",
                "tunnel",
                "tls",
                "upstream",
                "http",
                "cache",
                "exchange",
                "h1",
                "h2",
                "h3",
                "check",
                "tcp",
                "udp",
                "listener",
                "");
    }

    /** CONTRIBUTING.md gives the reason for each. */
    @Test
    void onlyTheListedClassesUseInternalInterfaces() {
        assertThat(PACKAGES.usersOfInternals())
                .containsExactlyInAnyOrder("QuicInternals", "MemoryBudget", "TightAllocator", "DatagramSockets");
    }
}
