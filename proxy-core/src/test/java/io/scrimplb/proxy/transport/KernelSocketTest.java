package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.EpollSocketChannel;
import org.junit.jupiter.api.Test;

final class KernelSocketTest {
    @Test
    void anOvergrownReceiveBufferIsReducedToFitTheShareOfItsClient() throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        EpollSocketChannel socket = new EpollSocketChannel();
        try {
            int initialBytes = KernelSocket.queues(socket).receiveBufferBytes();
            KernelSocket.limitReceiveBuffer(socket, KernelSocket.queues(socket));
            assertThat(socket.config().getReceiveBufferSize()).isEqualTo(initialBytes);

            KernelSocket.limitReceiveBuffer(socket, new KernelSocket.Queues(0, 0, 16 << 20));

            boolean resizable = KernelSocket.maxRequestedReceiveBytes() >= 4 << 20;
            assertThat(socket.config().getReceiveBufferSize()).isEqualTo(resizable ? 8 << 20 : initialBytes);
        } finally {
            socket.fd().close();
        }
    }
}
