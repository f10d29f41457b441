package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.SocketApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class HandoverRelayTest {
    private static final InetAddress LOCAL = new InetSocketAddress("2001:db8::1", 0).getAddress();
    private static final InetSocketAddress CLIENT = new InetSocketAddress("192.0.2.7", 65_000);

    private record Relayed(InetAddress local, InetSocketAddress client, String text) {}

    private final BlockingQueue<Relayed> relayed = new LinkedBlockingQueue<>();
    private EventLoops loops;

    @BeforeEach
    void start() {
        Assumptions.assumeTrue(SocketApi.EPOLL.missing() == null, "epoll is not available");
        loops = EventLoops.start(List.of(SocketApi.EPOLL), 1);
    }

    @AfterEach
    void stop() {
        if (loops != null) {
            loops.close();
        }
    }

    private HandoverRelay process() {
        return new HandoverRelay(
                loops.loops().get(0),
                (local, client, datagram) ->
                        relayed.add(new Relayed(local, client, datagram.toString(StandardCharsets.UTF_8))));
    }

    private static boolean forward(HandoverRelay from, int tag, String text) {
        return from.forward(tag, LOCAL, CLIENT, Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void theThirdProcessReachesTheFirstUntilThatEnds() throws InterruptedException {
        HandoverRelay first = process();
        HandoverRelay second = process();
        HandoverRelay third = process();
        first.open(1).forEach(second::relayTo);
        second.open(2).forEach(third::relayTo);
        second.close();

        assertThat(forward(third, 1, "packet")).isTrue();
        assertThat(relayed.take()).isEqualTo(new Relayed(LOCAL, CLIENT, "packet"));
        assertThat(forward(third, 9, "unknown")).isFalse();

        first.close();
        await().until(() -> !forward(third, 1, "late"));
    }

    @Test
    void aSenderWithoutTheSecretIsIgnored() throws InterruptedException {
        String inbox = process().open(1).get(0);
        HandoverRelay stranger = process();
        stranger.relayTo(inbox.replaceFirst(":.*:", ":0:"));
        HandoverRelay next = process();
        next.relayTo(inbox);

        assertThat(forward(stranger, 1, "forged")).isTrue();
        assertThat(forward(next, 1, "real")).isTrue();

        assertThat(relayed.take().text()).isEqualTo("real");
    }
}
