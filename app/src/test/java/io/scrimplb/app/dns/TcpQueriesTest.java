package io.scrimplb.app.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.config.DnsConfig;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TcpQueriesTest {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final byte[] QUERY = ResponderTest.query("lb.test", Type.A).toWire();
    private static final byte[] FRAME = ByteBuffer.allocate(2 + QUERY.length)
            .putShort((short) QUERY.length)
            .put(QUERY)
            .array();

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Socket> sockets = new ArrayList<>();
    private int port;

    @AfterEach
    void end() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void serve(Duration idle) {
        Responder responder =
                ResponderTest.responder(DnsConfig.Policy.ROUND_ROBIN, 1, 0, Map.of(ResponderTest.ip("192.0.2.1"), 1));
        port = ((InetSocketAddress) new ServerBootstrap()
                        .group(loop)
                        .channel(NioServerSocketChannel.class)
                        .childHandler(new TcpQueries(responder, idle))
                        .bind(InetAddress.getLoopbackAddress(), 0)
                        .syncUninterruptibly()
                        .channel()
                        .localAddress())
                .getPort();
    }

    private Socket connect(int network) throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), port, ResponderTest.ip("127.0." + network + ".1"), 0);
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
    void tooManyConnectionsCloseTheOldestOneOnly(int networks) throws IOException {
        serve(LONG);
        int limit = networks == 1 ? TcpQueries.MAX_CONNECTIONS_PER_NETWORK : TcpQueries.MAX_CONNECTIONS;
        for (int i = 0; i <= limit; i++) {
            assertAnswers(connect(i % networks));
        }

        assertClosed(sockets.get(0));
        assertAnswers(sockets.get(1));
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
        serve(LONG);
        Socket socket = connect(0);
        socket.getOutputStream().write(new byte[] {-1, -1});

        assertClosed(socket);
    }

    @Test
    void aClientThatAsksAndNeverReadsIsClosed() throws IOException {
        serve(LONG);
        Socket socket = connect(0);
        ByteBuffer many = ByteBuffer.allocate(1_000 * FRAME.length);
        while (many.hasRemaining()) {
            many.put(FRAME);
        }

        assertThatThrownBy(() -> {
                    while (true) {
                        socket.getOutputStream().write(many.array());
                    }
                })
                .isInstanceOf(SocketException.class);
    }
}
