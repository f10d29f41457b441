package io.scrimplb.app.it.floods;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.MemoryMode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Many clients that read nothing, and a load balancer with little memory. */
@Tag(Part.FLOODS)
class StalledClientsIT {

    /** Twice as many as used up all buffers. */
    private static final int MANY = 500;

    private static final int LARGE = 40 << 20;

    /** Bytes of a piece that Netty's pools would round up to 16 KB. */
    private static final int AWKWARD = 8_800;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int RECEIVE_BYTES = 4 * 1024;
    private static final String CLOSED = "scrimp_stalled_connections_closed_total ";
    private static final String TAKEN = "scrimp_buffer_memory_bytes ";

    /** From so many waiting bytes on, the load balancer forwards in smaller pieces. */
    private static final double SCARCE = 3.5 * (1 << 20);

    /** Of 14 MB, 8.75 may wait, and the pools may keep 3.5. */
    private static final double TAKEN_AT_MOST = 13 << 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Socket> stalled = new ArrayList<>();
    private int port;

    @ParameterizedTest
    @EnumSource
    void aPoliteClientIsServedWhileManyReadNothing(MemoryMode mode) throws Exception {
        Site.Balancer balancer = balancer(mode);
        for (int i = 0; i < MANY; i++) {
            stall();
            if (i % 10 == 0) {
                assertServed(i + 1);
            }
        }
        tellBuffers(balancer, "buffers with " + MANY + " stalled clients");
    }

    /** The {@link Rig} fails the test if the load balancer runs out of buffers, because it then prints a stack trace. */
    @Test
    void piecesOfAnAwkwardSizeDoNotUseUpTheBuffers() throws Exception {
        if (!Epoll.isAvailable()) {
            Prerequisite.missing("this test needs epoll");
        }
        Site.Balancer balancer = balancer(MemoryMode.SMALL);
        EventLoopGroup clients = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        rig.closing((AutoCloseable)
                () -> clients.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
        Bootstrap stalling = new Bootstrap()
                .group(clients)
                .channel(EpollSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.SO_RCVBUF, RECEIVE_BYTES)
                // Loopback has segments of 64 KB, so the kernel would hold megabytes for each client.
                .option(Fabric.TCP_MAXSEG, 1400)
                .handler(new Stalling());

        for (int i = 0; i < MANY; i++) {
            stalling.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), ownAddress(i))
                    .sync();
            if (i % 10 == 0) {
                assertServed(i + 1);
            }
        }

        Waiting.until("much waits, and takes little more memory than its size", () -> {
            double waiting = balancer.admin().metric("scrimp_buffers_waiting_bytes ");
            return waiting > SCARCE && balancer.admin().metric(TAKEN) < waiting * 1.6;
        });
        assertServed(MANY);
        assertThat(balancer.admin().metric(TAKEN)).isPositive().isLessThanOrEqualTo(TAKEN_AT_MOST);
        tellBuffers(balancer, "buffers with pieces of " + AWKWARD + " bytes");
    }

    private static InetSocketAddress ownAddress(int client) {
        return new InetSocketAddress("127.0." + (1 + client / 250) + "." + (1 + client % 250), 0);
    }

    private Site.Balancer balancer(MemoryMode mode) throws IOException {
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> answer(request.target(), out)));
        rig.closing((AutoCloseable) this::closeAll);
        port = Ports.listen();
        return new Site(rig, directory)
                .balancer(
                        config -> {
                            ObjectNode settings = config.putObject("load-balancer-config");
                            settings.putObject("limits").put("connections-per-client", 2 * MANY);
                            ArrayNode backends = settings.putArray("static-backends");
                            backends.addObject()
                                    .put("name", "web")
                                    .put("listen-port", port)
                                    .putArray("address")
                                    .add("127.0.0.1:" + origin.port());
                        },
                        Rig.operatorsJvm(mode.prepare(rig)));
    }

    private void assertServed(int stalledClients) throws IOException {
        assertThat(HttpClientConnection.get(port, "web.test", "/").body())
                .as("with %d stalled clients", stalledClients)
                .isEqualTo("served");
    }

    private static List<String> buffers(Site.Balancer balancer) throws IOException {
        return balancer.admin()
                .get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(CLOSED) || line.startsWith("scrimp_buffer"))
                .toList();
    }

    private static void tellBuffers(Site.Balancer balancer, String name) throws IOException {
        Figures.tell(name, buffers(balancer).toString());
    }

    private static void answer(String target, OutputStream out) throws IOException {
        if (target.equals("/")) {
            TestEndpoint.reply(out, "served");
            return;
        }
        out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        boolean trickles = target.equals("/pieces");
        byte[] part = new byte[trickles ? AWKWARD : 64 * 1024];
        for (int sent = 0; sent < LARGE; sent += part.length) {
            out.write(part, 0, Math.min(part.length, LARGE - sent));
            if (trickles) {
                // So that the load balancer reads each piece by itself.
                out.flush();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    /** Asks for a large response and reads nothing. */
    private void stall() throws IOException {
        Socket client = new Socket();
        stalled.add(client);
        client.setReceiveBufferSize(RECEIVE_BYTES);
        client.bind(ownAddress(stalled.size()));
        client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 5_000);
        client.getOutputStream().write(request("/large"));
    }

    private static byte[] request(String target) {
        return ("GET " + target + " HTTP/1.1\r\nHost: web.test\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    private void closeAll() throws IOException {
        for (Socket client : stalled) {
            client.close();
        }
    }

    /** Asks for a response in pieces and reads nothing. */
    @ChannelHandler.Sharable
    private static final class Stalling extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(Unpooled.wrappedBuffer(request("/pieces")), ctx.voidPromise());
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object rest) {
            ReferenceCountUtil.release(rest);
        }

        /** The load balancer resets the connection. */
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
