package io.scrimplb.proxy.transport;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ConnectTimeoutException;
import io.scrimplb.proxy.transport.Prober.Result;
import io.scrimplb.testing.RefusingAddress;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProberTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @Test
    void tellsOpenPortsFromClosedOnesAndFromUnknownHosts() throws Exception {
        try (RefusingAddress refusing = RefusingAddress.open();
                ServerSocket server = new ServerSocket(0, 10, LOOPBACK)) {
            InetSocketAddress closed = refusing.address();
            InetSocketAddress open = new InetSocketAddress(LOOPBACK, server.getLocalPort());
            InetSocketAddress unknown = InetSocketAddress.createUnresolved("nowhere.invalid", 80);

            Map<InetSocketAddress, Result> results = Prober.probeAll(List.of(open, closed, unknown), PATIENCE);

            assertThat(results)
                    .containsExactly(
                            Map.entry(open, Result.LISTENING),
                            Map.entry(closed, Result.REFUSED),
                            Map.entry(unknown, Result.UNREACHABLE));
        }
    }

    @Test
    void anInterruptEndsItAtOnce() throws Exception {
        try (ServerSocket full = new ServerSocket(0, 1, LOOPBACK)) {
            InetSocketAddress silent = new InetSocketAddress(LOOPBACK, full.getLocalPort());
            List<SocketChannel> waiting = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                SocketChannel one = SocketChannel.open();
                one.configureBlocking(false);
                one.connect(silent);
                waiting.add(one);
            }
            Thread.currentThread().interrupt();
            Map<InetSocketAddress, Result> results = Prober.probeAll(List.of(silent), Duration.ofHours(1));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(results).containsEntry(silent, Result.TIMED_OUT);
            for (SocketChannel one : waiting) {
                one.close();
            }
        }
    }

    @Test
    void aShortageOnThisMachineSaysNothingAboutTheEndpoint() {
        assertThat(Result.of(new SocketException("Too many open files"))).isEqualTo(Result.LOCAL_FAILURE);
        assertThat(Result.of(new ConnectException("Cannot assign requested address")))
                .isEqualTo(Result.LOCAL_FAILURE);
    }

    @Test
    void anAddressWithoutARouteIsUnreachable() {
        assertThat(Result.of(new SocketException("Network is unreachable"))).isEqualTo(Result.UNREACHABLE);
    }

    @Test
    void failuresBehindATunnelAreClassifiedLikeThoseOfASocket() {
        assertThat(Result.of(new TunnelException("connection refused"))).isEqualTo(Result.REFUSED);
        assertThat(Result.of(TunnelException.full())).isEqualTo(Result.LOCAL_FAILURE);
        assertThat(Result.of(new ConnectTimeoutException("no response from the application behind the tunnel")))
                .isEqualTo(Result.TIMED_OUT);
    }
}
