package io.scrimplb.app.fleet.dns;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.testing.Part;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DnsTcpHandlerTest {
    private static final byte[] QUERY =
            DnsQueryHandlerTest.query("lb.test", Type.A).toWire();
    private static final byte[] FRAME = ByteBuffer.allocate(2 + QUERY.length)
            .putShort((short) QUERY.length)
            .put(QUERY)
            .array();

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Socket> sockets = new ArrayList<>();
    /** The most that was read from a connection in one turn of the event loop. */
    private final AtomicInteger mostBytes = new AtomicInteger();

    private int port;

    @AfterEach
    void end() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void serve(Duration idle) {
        DnsQueryHandler handler = DnsQueryHandlerTest.handler(
                DnsConfig.Policy.ROUND_ROBIN, 1, 0, Map.of(DnsQueryHandlerTest.ip("192.0.2.1"), 1));
        DnsTcpHandler queries = new DnsTcpHandler(handler, idle);
        port = ((InetSocketAddress) new ServerBootstrap()
                        .group(loop)
                        // Else the kernel takes megabytes before the server notices a client that does not read.
                        .childOption(ChannelOption.SO_SNDBUF, 16 << 10)
                        .channel(NioServerSocketChannel.class)
                        .childHandler(new ChannelInitializer<Channel>() {
                            @Override
                            protected void initChannel(Channel channel) {
                                channel.pipeline().addLast(new Turns(), queries);
                            }
                        })
                        .bind(InetAddress.getLoopbackAddress(), 0)
                        .syncUninterruptibly()
                        .channel()
                        .localAddress())
                .getPort();
    }

    private final class Turns extends ChannelInboundHandlerAdapter {
        private int bytes;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            bytes += ((ByteBuf) message).readableBytes();
            mostBytes.accumulateAndGet(bytes, Math::max);
            context.fireChannelRead(message);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            bytes = 0;
            context.fireChannelReadComplete();
        }
    }

    private Socket connect(int network) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), port, DnsQueryHandlerTest.ip("127.0." + network + ".1"), 0);
        sockets.add(socket);
        return socket;
    }

    private static void assertAnswers(Socket socket) throws IOException {
        socket.getOutputStream().write(FRAME);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        assertThat(new Message(in.readNBytes(in.readUnsignedShort())).getSection(Section.ANSWER))
                .hasSize(1);
    }

    private static void assertClosed(Socket socket) throws IOException {
        try {
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        } catch (SocketException e) {
            assertThat(e).hasMessageContaining("reset");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64})
    @EnabledOnOs(OS.LINUX)
    @Tag(Part.SLOW)
    void tooManyConnectionsCloseTheOldestOneOnly(int networks) throws IOException {
        serve(NEVER);
        int limit = networks == 1 ? DnsTcpHandler.MAX_CONNECTIONS_PER_NETWORK : DnsTcpHandler.MAX_CONNECTIONS;
        for (int i = 0; i <= limit; i++) {
            assertAnswers(connect(i % networks));
        }

        assertClosed(sockets.get(0));
        assertAnswers(sockets.get(1));
    }

    @Test
    void pipelinedQueriesAreAnsweredAFewAtATimeSoThatOtherSocketsGetTheirTurn() throws IOException {
        serve(NEVER);
        Socket socket = connect(0);
        socket.getOutputStream().write(frames(100));
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int i = 0; i < 100; i++) {
            in.skipNBytes(in.readUnsignedShort());
        }

        assertThat(mostBytes).hasValueBetween(1, DnsTcpHandler.BYTES_PER_TURN);
    }

    private static byte[] frames(int count) {
        ByteBuffer many = ByteBuffer.allocate(count * FRAME.length);
        while (many.hasRemaining()) {
            many.put(FRAME);
        }
        return many.array();
    }

    @Test
    void aQueryThatStaysIncompleteIsClosed() throws IOException {
        serve(Duration.ofMillis(100));
        Socket socket = connect(0);
        socket.getOutputStream().write(FRAME, 0, 5);

        assertClosed(socket);
    }

    @Test
    void aQueryThatIsTooLongIsNotAwaited() throws IOException {
        serve(NEVER);
        Socket socket = connect(0);
        socket.getOutputStream().write(new byte[] {-1, -1});

        assertClosed(socket);
    }

    @Test
    @Tag(Part.SLOW)
    void aClientThatAsksAndNeverReadsIsClosed() throws IOException {
        serve(NEVER);
        Socket socket = connect(0);
        byte[] many = frames(1_000);

        assertThatThrownBy(() -> {
                    while (true) {
                        socket.getOutputStream().write(many);
                    }
                })
                .isInstanceOf(SocketException.class);
    }
}
