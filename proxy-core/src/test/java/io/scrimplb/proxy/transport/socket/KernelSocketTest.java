package io.scrimplb.proxy.transport.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.Socket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class KernelSocketTest {

    @Test
    void aConnectionThatWasResetHasNothingLeftToSend() throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        EpollSocketChannel channel = new EpollSocketChannel();
        Socket socket = (Socket) channel.fd();
        try (ServerSocket server = new ServerSocket()) {
            server.setReceiveBufferSize(4096);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            socket.connect(server.getLocalSocketAddress());
            try (var peer = server.accept()) {
                peer.setSoLinger(true, 0);
                ByteBuffer data = ByteBuffer.allocateDirect(64 * 1024);
                socket.send(data, 0, data.limit());
                assertThat(KernelSocket.unsentBytes(channel)).isPositive();
            }

            await().until(() -> KernelSocket.unsentBytes(channel) == 0);
        } finally {
            socket.close();
        }
    }
}
