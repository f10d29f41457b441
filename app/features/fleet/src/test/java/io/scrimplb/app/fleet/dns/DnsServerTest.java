package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.fleet.config.DnsConfig.Policy;
import io.scrimplb.testing.RefusingAddress;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DnsServerTest {

    @Test
    void closingFreesThePortAlsoWhileItsThreadIsBusy() throws Exception {
        InetSocketAddress address =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater());
        DnsServer server = server(address);
        server.listen();
        CompletableFuture<Void> busy = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        server.use(
                new AbstractMap<>() {
                    @Override
                    public Set<Map.Entry<InetAddress, Integer>> entrySet() {
                        busy.complete(null);
                        goOn.join();
                        return Set.of();
                    }
                },
                Map.of());
        busy.get();

        Thread closing = new Thread(server::close);
        closing.start();
        await().until(() -> closing.getState() == Thread.State.TIMED_WAITING || !closing.isAlive());
        goOn.complete(null);

        await().ignoreException(BindException.class).untilAsserted(() -> new DatagramSocket(address).close());
        await().untilAsserted(() -> assertThatThrownBy(
                        () -> new Socket(address.getAddress(), address.getPort()).close())
                .isInstanceOf(ConnectException.class));
    }

    private static DnsServer server(InetSocketAddress address) {
        Zone zone = new Zone(
                new DnsConfig.Server(
                        address, "lb.test", List.of(), List.of(), List.of(), Policy.ROUND_ROBIN, 2, 0, Map.of()),
                Duration.ofSeconds(10),
                List.of(address.getAddress()),
                new SplittableRandom(1));
        return new DnsServer(address, List.of(), zone, new DnsQueryHandler(zone, new ResponseRateLimit(0, 1, 0)));
    }
}
