package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a backend can make a load balancer hold. */
@Timeout(60)
final class TunnelHubTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final TunnelHub hub = new TunnelHub();
    private final TestTunnel tunnel = new TestTunnel(hub);
    private final List<Socket> sockets = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        tunnel.close();
        hub.close();
    }

    private void connect(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            sockets.add(new Socket(tunnel.port().getAddress(), tunnel.port().getPort()));
        }
        await().atMost(PATIENCE).until(() -> tunnel.made() == sockets.size());
    }

    @Test
    void connectionsOfUnknownBackendsAreLimited() throws IOException {
        connect(TunnelHub.MAX_EARLY + 20);

        // Sooner than their time is over.
        await().atMost(Duration.ofSeconds(4)).until(() -> tunnel.connections() <= TunnelHub.MAX_EARLY);
    }

    @Test
    void aConnectionMayComeBeforeTheAnnouncement() {
        tunnel.startBackend();
        await().atMost(PATIENCE).until(() -> tunnel.made() > 0);
        assertThat(hub.isOpen(TestTunnel.HOST)).isFalse();

        tunnel.bind();

        tunnel.awaitOpen();
    }

    @Test
    void connectionsOfOneBackendAreLimited() throws IOException {
        tunnel.bind();
        connect(HubTunnel.MAX_CONNECTIONS + 20);

        // Sooner than they count as dead.
        await().atMost(Duration.ofSeconds(12)).until(() -> tunnel.connections() <= HubTunnel.MAX_CONNECTIONS);
    }

    @Test
    void aBackendThatLosesItsAddressLosesItsTunnel() {
        tunnel.bind();
        tunnel.startBackend();
        tunnel.awaitOpen();

        hub.bind("another", TestTunnel.HOST);

        await().atMost(PATIENCE).until(() -> !hub.isOpen(TestTunnel.HOST));
    }

    @Test
    void bytesThatComeOneByOneShareBuffers() {
        Chunks unread = new Chunks();
        for (int i = 0; i < StreamWindow.FIRST_BYTES / 4; i++) {
            Chunks one = new Chunks();
            one.copy(Unpooled.wrappedBuffer(new byte[1]), ByteBufAllocator.DEFAULT);
            unread.take(one);
        }

        long capacity = 0;
        int buffers = 0;
        for (ByteBuf next = unread.poll(); next != null; next = unread.poll()) {
            capacity += next.capacity();
            buffers++;
            next.release();
        }
        assertThat(buffers).isLessThan(10);
        assertThat(capacity).isLessThanOrEqualTo(StreamWindow.FIRST_BYTES / 2);
    }
}
