package io.scrimplb.proxy.transport.port;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DatagramSocketsTest {
    private EventLoops loops;
    private DatagramSockets port;

    /** Sends each datagram back. */
    private final class Echo implements DatagramService {
        @Override
        public List<Loop> loops() {
            return loops.loops();
        }

        @Override
        public void attach(DatagramSockets.Socket socket) {
            socket.channel().pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext ctx, Object message) {
                    var packet = (io.netty.channel.socket.DatagramPacket) message;
                    ctx.writeAndFlush(new io.netty.channel.socket.DatagramPacket(packet.content(), packet.sender()));
                }
            });
        }

        @Override
        public DatagramState handOver() {
            return DatagramState.NONE;
        }

        @Override
        public void takeOver(DatagramState before) {}

        @Override
        public void close(Runnable closeSockets) {
            closeSockets.run();
        }
    }

    private void bind(SocketApi api) throws IOException {
        Assumptions.assumeTrue(api.missing() == null, api + " is not available");
        loops = EventLoops.start(List.of(api), 2);
        port = DatagramSockets.bind(api, new InetSocketAddress(0), new Echo(), false);
        port.accept();
    }

    @AfterEach
    void close() {
        if (port != null) {
            port.close();
            loops.close();
        }
    }

    /** The address from which the answer comes. */
    private InetAddress answerFrom(String host) throws IOException {
        try (DatagramSocket client = new DatagramSocket(0, InetAddress.getByName("127.0.0.1"))) {
            client.setSoTimeout(PATIENCE_MILLIS);
            client.send(new DatagramPacket(
                    new byte[3], 3, InetAddress.getByName(host), port.address().getPort()));
            DatagramPacket answer = new DatagramPacket(new byte[8], 8);
            client.receive(answer);
            return answer.getAddress();
        }
    }

    @Test
    void theFirstAnswerLeavesFromAnAddressThatNoInterfaceLists() throws IOException {
        bind(SocketApi.EPOLL);

        assertThat(answerFrom("127.0.0.9").getHostAddress()).isEqualTo("127.0.0.9");
    }

    @Test
    void localUsersCannotMakeItOpenSocketsWithoutEnd() throws IOException {
        bind(SocketApi.EPOLL);
        int before = port.all().size();

        for (int i = 2; i < 100; i++) {
            answerFrom("127.0.0." + i);
        }

        assertThat(port.all().size() - before).isBetween(2, 2 * DatagramSockets.MAX_LOOPBACK_ADDRESSES);
    }

    @ParameterizedTest
    @EnumSource(SocketApi.class)
    void aSecondProxyIsRefusedUntilThePortIsClosed(SocketApi api) throws IOException {
        bind(api);
        InetSocketAddress taken = port.address();
        assertThat(answerFrom("127.0.0.1").getHostAddress()).isEqualTo("127.0.0.1");

        assertThatThrownBy(() -> DatagramSockets.bind(api, taken, new Echo(), false))
                .hasMessageContaining("in use");

        port.close();
        port = DatagramSockets.bind(api, taken, new Echo(), false);
    }
}
