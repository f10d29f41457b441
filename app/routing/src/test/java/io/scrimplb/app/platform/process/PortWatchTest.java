package io.scrimplb.app.platform.process;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
final class PortWatchTest {
    private final PortWatch<InetSocketAddress> watch =
            new PortWatch<>(at -> new PortWatch.Place(List.of(at), false), false);
    private final InetSocketAddress address = new InetSocketAddress("127.0.0.2", RefusingAddress.portForLater());
    private long nanos;

    private PortWatch.Silence look() {
        nanos += PortWatch.PERIOD.toNanos();
        watch.look(Set.of(address), nanos).join();
        return watch.silent().get(address);
    }

    private static ServerSocketChannel listen(InetSocketAddress at) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open().bind(at);
        server.configureBlocking(false);
        return server;
    }

    @Test
    void aProgramOfThisMachineIsMissedAndFoundAgainWithoutAConnection() throws IOException {
        assertThat(look()).as("one miss may be a restart").isNull();
        assertThat(look().result()).isEqualTo(Prober.Result.REFUSED);

        try (ServerSocketChannel server = listen(address)) {
            assertThat(look()).isNull();
            assertThat(server.accept()).isNull();
        }
    }

    @Test
    void aProgramThatEndsIsMissedEvenIfAnotherSocketTakesItsPlace() throws IOException {
        try (ServerSocketChannel server = listen(address)) {
            assertThat(look()).isNull();
        }
        try (ServerSocketChannel other = listen(new InetSocketAddress("127.0.0.2", 0))) {
            for (int i = 0; i < 4; i++) {
                look();
            }

            assertThat(look().result()).isEqualTo(Prober.Result.REFUSED);
        }
    }

    @Test
    void aProgramThatListensAtAnotherAddressIsToldSo() throws IOException {
        try (ServerSocketChannel server = listen(new InetSocketAddress("127.0.0.1", address.getPort()))) {
            look();

            assertThat(EndpointProblems.cause("blog", "port", look(), address, true))
                    .isEqualTo(RoutingProblem.WRONG_LISTEN_ADDRESS.about(
                            "blog", arg("endpoint", "port"), arg("address", "127.0.0.2"), arg("actual", "127.0.0.1")));
        }
    }

    @Test
    void aUdpPortCountsOnlyIfAProgramOfThisMachineListensThereByUdp() throws IOException {
        PortWatch<InetSocketAddress> udp = new PortWatch<>(at -> new PortWatch.Place(List.of(at), true), false);
        InetSocketAddress elsewhere = new InetSocketAddress("198.51.100.7", 53);
        Supplier<Set<InetSocketAddress>> silent = () -> {
            for (int i = 0; i < 2; i++) {
                nanos += PortWatch.PERIOD.toNanos();
                udp.look(Set.of(address, elsewhere), nanos).join();
            }
            return udp.silent().keySet();
        };
        try (ServerSocketChannel tcp = listen(address);
                DatagramChannel program = DatagramChannel.open()) {
            assertThat(silent.get()).containsExactly(address);
            assertThat(tcp.accept()).isNull();

            program.bind(address);
            assertThat(silent.get()).isEmpty();

            program.connect(new InetSocketAddress("127.0.0.1", 9));
            assertThat(silent.get()).as("a client").containsExactly(address);
        }
    }

    /** A probe whose thread is held up for 200 ms is seen. */
    @Test
    void aProgramSeesHardlyAnyProbe() throws IOException {
        try (ServerSocketChannel server = listen(address)) {
            int seen = 0;
            for (int i = 0; i < 40; i++) {
                assertThat(Prober.probeAll(List.of(address), PATIENCE)).containsValue(Prober.Result.LISTENING);
                try (SocketChannel accepted = server.accept()) {
                    seen += accepted == null ? 0 : 1;
                }
            }
            System.out.println("FIGURE probes of 40 that a program has seen: " + seen);
            assertThat(seen).isLessThan(20);
        }
    }
}
