package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.socket.SocketChannel;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

final class BulkBuffersTest {
    @Test
    void onlyAsManySocketsGetALargeBufferAsTheBudgetCanSpare() throws Exception {
        BulkBuffers buffers = new BulkBuffers(16L * KernelSocket.LARGE_RECEIVE_BUFFER_BYTES);
        try (EventLoops loops = EventLoops.single(SocketApi.best());
                ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            SocketChannel first = connect(loops, server);
            int usual = first.config().getReceiveBufferSize();

            buffers.received(first, BulkBuffers.BULK_BYTES - 1);
            assertThat(first.config().getReceiveBufferSize()).isEqualTo(usual);

            buffers.received(first, 1);
            assertThat(first.config().getReceiveBufferSize()).isGreaterThan(usual);
            assertThat(Footprint.ofStalled(first)).isEqualTo(KernelSocket.LARGE_RECEIVE_BUFFER_BYTES);

            SocketChannel second = connect(loops, server);
            buffers.received(second, BulkBuffers.BULK_BYTES);
            assertThat(second.config().getReceiveBufferSize()).isEqualTo(usual);

            first.close().sync();
            SocketChannel third = connect(loops, server);
            buffers.received(third, BulkBuffers.BULK_BYTES);
            assertThat(third.config().getReceiveBufferSize()).isGreaterThan(usual);
        }
    }

    private static SocketChannel connect(EventLoops loops, ServerSocket server) throws InterruptedException {
        SocketChannel socket = loops.api().client();
        socket.config().setAutoRead(false);
        loops.loops().get(0).executor().register(socket).sync();
        socket.connect(server.getLocalSocketAddress()).sync();
        KernelSocket.limitReceiveBuffer(socket);
        return socket;
    }
}
