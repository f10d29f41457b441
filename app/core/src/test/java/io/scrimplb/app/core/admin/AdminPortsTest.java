package io.scrimplb.app.core.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.core.process.ManualWorker;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.testing.RefusingAddress;
import java.lang.reflect.Proxy;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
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
            fill(crowd);
            anotherProcessKnowsTheAddressFromItsFirstMomentUntilItIsClosed();
        } finally {
            crowd.forEach(DatagramSocket::close);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aNewAddressIsKnownFromItsFirstMomentJustAfterManySocketsHaveClosed() throws Exception {
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", RefusingAddress.portForLater());
        List<DatagramSocket> crowd = new ArrayList<>();
        try {
            fill(crowd);
            AdminPorts.Mark earlier = AdminPorts.Mark.of(address.getPort());
            assertThat(ofAnotherProcess.contains(address)).isTrue();
            earlier.close();
            // This returns just after a poll, so the next one is almost a second away.
            await().until(() -> !ofAnotherProcess.contains(address));
        } finally {
            crowd.forEach(DatagramSocket::close);
        }

        AdminPorts.Mark mark = AdminPorts.Mark.of(address.getPort());
        try {
            mark.awaitSeen();
            assertThat(ofAnotherProcess.contains(address)).isTrue();
        } finally {
            mark.close();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anOverduePollNeverExposesANewAddress() throws Exception {
        InetSocketAddress admin = new InetSocketAddress("127.0.0.1", RefusingAddress.portForLater());
        InetSocketAddress application = new InetSocketAddress("127.0.0.1", 80);
        ManualWorker clock = new ManualWorker();
        ManualWorker polls = new ManualWorker();
        // Time passes for this worker, but its tasks run only when the test advances "polls".
        Worker starved = (Worker) Proxy.newProxyInstance(
                Worker.class.getClassLoader(),
                new Class<?>[] {Worker.class},
                (proxy, method, arguments) ->
                        method.invoke(method.getName().equals("nanoTime") ? clock : polls, arguments));
        AdminPorts reading = new AdminPorts(Optional::empty, starved, Integer.MAX_VALUE);
        AdminPorts refusing = new AdminPorts(Optional::empty, starved, AdminPorts.MAX_SOCKETS);
        List<DatagramSocket> crowd = new ArrayList<>();
        try {
            fill(crowd);
            assertThat(List.of(reading, refusing)).noneMatch(ports -> ports.contains(admin));
            try (var unused = AdminPorts.Mark.of(admin.getPort()).socket()) {
                clock.advance(Duration.ofNanos(AdminPorts.MAX_AGE_NANOS));

                assertThat(List.of(reading, refusing)).allMatch(ports -> ports.contains(admin));
                assertThat(reading.contains(application)).isFalse();
                assertThat(refusing.contains(new InetSocketAddress("192.0.2.1", 80)))
                        .isFalse();
            }
        } finally {
            crowd.forEach(DatagramSocket::close);
            polls.advance(Duration.ofSeconds(1));
        }
        assertThat(refusing.contains(application)).isFalse();
    }

    private static void fill(List<DatagramSocket> crowd) throws Exception {
        while (crowd.size() <= AdminPorts.MAX_SOCKETS) {
            crowd.add(DatagramChannel.open(StandardProtocolFamily.INET)
                    .bind(new InetSocketAddress("127.0.0.9", 0))
                    .socket());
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
