package io.scrimplb.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.PackageTable;
import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The packages of the cluster. Only two of them know JGroups, and one of these knows Netty. */
@Tag(Part.SLOW)
final class MembershipArchitectureTest {
    private static final PackageTable PACKAGES =
            new PackageTable("io.scrimplb.membership", "", "trust", "wire", "announce", "transport", "jgroups");

    @Test
    void packagesDependOnlyOnThoseBeforeThem() {
        PACKAGES.check();
    }

    @Test
    void onlyTransportUsesNettyAndOnlyTransportAndJGroupsUseJGroups() {
        PACKAGES.checkUsers("io.netty..", "", "transport");
        PACKAGES.checkUsers("org.jgroups..", "transport", "jgroups");
    }

    @Test
    void theClassesOfTheTransportAndOfTheProtocolStackHaveNoCycles() {
        PACKAGES.checkNoClassCycles("transport");
        PACKAGES.checkNoClassCycles("jgroups");
    }

    /** CONTRIBUTING.md gives the reason for each. */
    @Test
    void onlyTheListedClassesUseInternalInterfaces() {
        assertThat(PACKAGES.usersOfInternals()).containsExactlyInAnyOrder("OwnHostName");
    }
}
