package io.scrimplb.app.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.RefusingAddress;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class AdminPortsTest {

    private final AdminPorts ofAnotherProcess = new AdminPorts(Optional::empty);

    private static AdminServer start(String host, int port) throws Exception {
        return TestAdminServer.start(
                new AdminSettings(new InetSocketAddress(host, port), "token", List::of),
                new AdminSources(List::of, page -> {}, status -> {}, List.of()));
    }

    private static InetSocketAddress mapped(int port) throws Exception {
        byte[] bytes = HexFormat.of().parseHex("00000000000000000000ffff7f000001");
        return new InetSocketAddress(Inet6Address.getByAddress(null, bytes, 0), port);
    }

    @Test
    void theOwnAddressIsKnownInEverySpelling() throws Exception {
        int port = RefusingAddress.portForLater();
        AdminPorts ports = new AdminPorts(() -> Optional.of(new InetSocketAddress("127.0.0.1", port)));

        assertThat(List.of(
                        new InetSocketAddress("127.0.0.1", port), new InetSocketAddress("0.0.0.0", port), mapped(port)))
                .allMatch(ports::contains);
        assertThat(ports.contains(new InetSocketAddress("192.0.2.1", port))).isFalse();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anotherProcessKnowsTheAddressFromItsFirstMomentUntilItIsClosed() throws Exception {
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", RefusingAddress.portForLater());
        assertThat(ofAnotherProcess.contains(address)).isFalse();

        try (AdminServer server = start("127.0.0.1", address.getPort())) {
            assertThat(ofAnotherProcess.contains(server.address())).isTrue();
            assertThat(ofAnotherProcess.contains(mapped(address.getPort()))).isTrue();
        }
        await().until(() -> !ofAnotherProcess.contains(address));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aNewAddressIsKnownFromItsFirstMomentAlsoAmongManySockets() throws Exception {
        List<DatagramSocket> crowd = new ArrayList<>();
        try {
            while (crowd.size() <= AdminPorts.MAX_SOCKETS) {
                crowd.add(DatagramChannel.open(StandardProtocolFamily.INET)
                        .bind(new InetSocketAddress("127.0.0.9", 0))
                        .socket());
            }
            anotherProcessKnowsTheAddressFromItsFirstMomentUntilItIsClosed();
        } finally {
            crowd.forEach(DatagramSocket::close);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aWildcardCoversAllAddressesOfThisHostAndNoOthers() throws Exception {
        try (AdminServer server = start("0.0.0.0", 0)) {
            int port = server.address().getPort();

            assertThat(ofAnotherProcess.contains(new InetSocketAddress("127.0.0.7", port)))
                    .isTrue();
            assertThat(ofAnotherProcess.contains(new InetSocketAddress("192.0.2.1", port)))
                    .isFalse();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anApplicationOnAnotherPortIsNotRefused() throws Exception {
        try (AdminServer unused = start("127.0.0.1", 0);
                ServerSocket application = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(ofAnotherProcess.contains((InetSocketAddress) application.getLocalSocketAddress()))
                    .isFalse();
        }
    }
}
