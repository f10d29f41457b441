package io.scrimplb.seed.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GatewaysTest {
    @TempDir
    Path tables;

    @Test
    void findsTheGatewaysOfBothFamiliesAndOfANetworkThatIsAttachedLater() throws IOException {
        Files.writeString(tables.resolve("route"), "Iface\tDestination\tGateway\neth0\t00000000\t010012AC\n");
        Files.writeString(tables.resolve("ipv6_route"), "0 00 0 00 fd000000000000000000000000000001 00000400 eth0\n");
        var gateways = new Gateways(tables);
        assertThat(gateways.contains(InetAddress.getByName("172.18.0.1"))).isTrue();
        assertThat(gateways.contains(InetAddress.getByName("fd00::1"))).isTrue();
        assertThat(gateways.contains(InetAddress.getByName("172.18.0.3"))).isFalse();

        Files.writeString(tables.resolve("route"), "eth1\t00000000\t010013AC\n");

        assertThat(gateways.contains(InetAddress.getByName("172.19.0.1"))).isTrue();
    }
}
