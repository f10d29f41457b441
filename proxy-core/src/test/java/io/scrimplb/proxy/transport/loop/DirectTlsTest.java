package io.scrimplb.proxy.transport.loop;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Random;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Records that are sent directly and records that pass through Netty's TLS handler form one valid stream. */
final class DirectTlsTest {
    private static final int HEAD_BYTES = 100;
    private static final int MESSAGES = 3;

    /** The sizes fit in the socket, exceed the socket's buffer, and exceed the buffer for encrypted records. */
    @ParameterizedTest
    @CsvSource({"OPENSSL,200", "OPENSSL,70000", "OPENSSL,300000", "JDK,200", "JDK,70000", "JDK,300000"})
    void dataArrivesInOrderDespiteFullBuffersAndKeyUpdates(SslProvider provider, int size) throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        TestAuthority authority = TestAuthority.SHARED;
        SslHandler tls = SslContextBuilder.forClient()
                .sslProvider(provider)
                .trustManager(authority.certificate())
                .build()
                .newHandler(TightAllocator.INSTANCE, "shop.example.com", 443);
        tls.setHandshakeTimeoutMillis(NEVER.toMillis());
        byte[] data = new byte[MESSAGES * size];
        new Random(size).nextBytes(data);
        try (EventLoops loops = EventLoops.single(SocketApi.EPOLL);
                ServerSocket server = authority
                        .server(authority.ec("shop.example.com"))
                        .getServerSocketFactory()
                        .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Loop loop = loops.loops().get(0);
            Channel channel = new Bootstrap()
                    .group(loop.executor())
                    .channel(EpollSocketChannel.class)
                    .option(ChannelOption.SO_SNDBUF, 8192)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, PATIENCE_MILLIS)
                    .handler(tls)
                    .connect(server.getLocalSocketAddress())
                    .sync()
                    .channel();
            try (SSLSocket peer = (SSLSocket) server.accept()) {
                peer.setSoTimeout(PATIENCE_MILLIS);
                for (int round = 0; round < 3; round++) {
                    // On an established TLS 1.3 connection, this call requests a key update.
                    peer.startHandshake();
                    loop.executor()
                            .submit(() -> send(loop.encrypting(), channel, data, size))
                            .sync();

                    assertThat(peer.getInputStream().readNBytes(data.length)).isEqualTo(data);
                }
                loop.executor()
                        .submit(() -> leavesDataToTheHandlerWithoutMemory((EpollSocketChannel) channel))
                        .sync();
            }
        }
    }

    private static void leavesDataToTheHandlerWithoutMemory(EpollSocketChannel channel) {
        DirectTls starved = new DirectTls(new AbstractByteBufAllocator() {
            @Override
            protected ByteBuf newHeapBuffer(int capacity, int maxCapacity) {
                throw new OutOfMemoryError();
            }

            @Override
            protected ByteBuf newDirectBuffer(int capacity, int maxCapacity) {
                throw new OutOfMemoryError();
            }

            @Override
            public boolean isDirectBufferPooled() {
                return false;
            }
        });
        ByteBuf data = Unpooled.wrappedBuffer(new byte[HEAD_BYTES]);

        assertThat(starved.send(channel, data, Unpooled.EMPTY_BUFFER)).isFalse();
        assertThat(data.readableBytes()).isEqualTo(HEAD_BYTES);
    }

    private static void send(SendBuffer sending, Channel to, byte[] data, int size) {
        for (int at = 0; at < data.length; at += size) {
            sending.put(to, data, at, HEAD_BYTES);
            sending.sendNow(to, sending.borrowBatch(to, size).writeBytes(data, at + HEAD_BYTES, size - HEAD_BYTES));
        }
    }
}
