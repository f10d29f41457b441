package io.scrimplb.proxy.tunnel;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.transport.stream.ByteQueue;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a backend can make a load balancer hold. */
final class TunnelHubTest {
    private final EventLoops hubLoops = EventLoops.start(List.of(SocketApi.best()), 2);
    private final TunnelHub hub = new TunnelHub(hubLoops, Duration.ofHours(1));
    private final TestTunnel tunnel = new TestTunnel(hub);
    private final List<Socket> sockets = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        tunnel.close();
        hub.close();
        hubLoops.close();
    }

    private void connect(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            sockets.add(new Socket(tunnel.port().getAddress(), tunnel.port().getPort()));
        }
        await().until(() -> tunnel.made() == sockets.size());
    }

    @Test
    void connectionsOfUnknownBackendsAreLimited() throws IOException {
        connect(TunnelHub.MAX_EARLY + 20);

        await().until(() -> tunnel.connections() == TunnelHub.MAX_EARLY);
    }

    @Test
    void aConnectionMayComeBeforeTheAnnouncement() throws IOException {
        connect(1);

        tunnel.bind();

        assertThat(sockets.get(0).getInputStream().readNBytes(3)).asString().isEqualTo("PRI");
    }

    @Test
    @Tag(Part.TIMING)
    void connectionsOfOneBackendAreLimited() throws IOException {
        tunnel.bind();
        connect(HubTunnel.MAX_CONNECTIONS + 20);

        // Sooner than they count as dead.
        await().atMost(Duration.ofSeconds(12)).until(() -> tunnel.connections() <= HubTunnel.MAX_CONNECTIONS);
    }

    @Test
    void anEarlyConnectionDoesNotGetTheAddressOfAnotherBackend() {
        InetAddress foreign = TunnelAddress.of(2);
        tunnel.startBackend();
        await().until(() -> tunnel.made() > 0);
        awaitHub();

        hub.bind("another", foreign);
        tunnel.bind();

        await().until(() -> tunnel.ready() == TunnelConnection.SLOTS);
        assertThat(hub.isOpen(foreign)).isFalse();
    }

    @Test
    void aBackendThatIsRemovedLosesItsTunnel() {
        tunnel.bind();
        tunnel.startBackend();
        tunnel.awaitOpen();

        hub.unbind("backend");

        await().until(() -> !hub.isOpen(TestTunnel.HOST));
    }

    @Test
    void aBackendThatGetsAnotherAddressNoLongerServesItsOldOne() {
        tunnel.bind();
        tunnel.startBackend();
        tunnel.awaitOpen();

        hub.bind("backend", TunnelAddress.of(2));

        await().until(() -> !hub.isOpen(TestTunnel.HOST));
    }

    @Test
    void aStreamNamesTheHostAndPortOfItsEndpointAndCannotReachAnAdminAddress() throws Exception {
        List<TunnelTarget> asked = new CopyOnWriteArrayList<>();
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        try (EventLoops loops = EventLoops.single(SocketApi.NIO);
                HttpEndpoint admin = HttpEndpoint.named("admin")) {
            tunnel.bind();
            tunnel.startBackend(target -> {
                        asked.add(target);
                        return new Destination.Sockets(List.of(admin.address()));
                    })
                    .refuseEndpoints(admin.address()::equals);
            tunnel.awaitOpen();
            loops.dialer().use(hub);

            Dial dial = new Dial(new InetSocketAddress(TunnelAddress.behind(TestTunnel.HOST, 7), 80), NEVER, null);
            loops.dialer().connect(loops.loops().get(0), dial, new ChannelInboundHandlerAdapter(), failure::complete);

            assertThat(failure).succeedsWithin(PATIENCE);
            assertThat(asked).containsExactly(new TunnelTarget(7, 80));
            assertThat(admin.connections()).isZero();
        }
    }

    private void awaitHub() {
        hubLoops.loops().forEach(loop -> loop.executor().submit(() -> {}).syncUninterruptibly());
    }

    @Test
    void aBackendThatLosesItsAddressLosesItsTunnel() {
        tunnel.bind();
        tunnel.startBackend();
        tunnel.awaitOpen();

        hub.bind("another", TestTunnel.HOST);

        await().until(() -> !hub.isOpen(TestTunnel.HOST));
    }

    @Test
    void aTunnelUsesEveryEventLoop() {
        tunnel.bind();
        tunnel.startBackend();

        await().until(() -> tunnel.ready() == TunnelConnection.SLOTS);

        assertThat(tunnel.loops()).isEqualTo(hubLoops.loops().size());
    }

    /** The routes change right after the address, and a request on a connection's own loop does not wait in its queue. */
    @Test
    void noStreamReachesTheFormerOwnerOfAnAddressWhileItsLoopIsBusy() throws Exception {
        List<TunnelTarget> asked = new CopyOnWriteArrayList<>();
        tunnel.bind();
        tunnel.startBackend(target -> {
            asked.add(target);
            return Destination.NONE;
        });
        await().until(() -> tunnel.ready() == TunnelConnection.SLOTS);
        hubLoops.dialer().use(hub);
        Loop loop = hubLoops.loops().get(0);
        CompletableFuture<Throwable> failure = new CompletableFuture<>();

        loop.executor().execute(() -> {
            hub.bind("another", TestTunnel.HOST);
            Dial dial = new Dial(new InetSocketAddress(TestTunnel.HOST, 80), Duration.ofMillis(50), null);
            hubLoops.dialer().connect(loop, dial, new ChannelInboundHandlerAdapter(), failure::complete);
        });

        assertThat(failure).succeedsWithin(PATIENCE).asString().contains("its tunnel is down");
        assertThat(asked).isEmpty();
    }

    @Test
    void unreadBytesDoNotKeepALargerBufferAlive() {
        ByteBuf read = Unpooled.buffer().writeBytes(BodyBytes.of(1, 60_000));
        ByteQueue arrived = new ByteQueue();
        arrived.share(read, 5_000);
        arrived.share(read, 10);
        arrived.share(read, 6_000);
        ByteQueue unread = new ByteQueue();
        unread.take(arrived);

        unread.unshare();

        assertThat(read.release()).isTrue();
        ByteBuf all = Unpooled.buffer();
        for (ByteBuf next = unread.poll(); next != null; next = unread.poll()) {
            all.writeBytes(next);
            next.release();
        }
        assertThat(ByteBufUtil.getBytes(all)).isEqualTo(BodyBytes.of(1, 11_010));
    }

    @Test
    void theProcessThatIsReplacedFinishesItsStreams() throws Exception {
        tunnel.bind();
        tunnel.startBackend();
        CompletableFuture<Byte> received = new CompletableFuture<>();
        CompletableFuture<Boolean> connected = new CompletableFuture<>();
        ChannelHandler client = new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                connected.complete(true);
            }

            @Override
            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
                received.complete(bytes.readByte());
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                received.completeExceptionally(cause);
            }
        };
        try (EventLoops loops = EventLoops.single(SocketApi.NIO);
                ServerSocket application = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            application.setSoTimeout(PATIENCE_MILLIS);
            loops.dialer().use(hub);
            Dial dial =
                    new Dial(tunnel.announce((InetSocketAddress) application.getLocalSocketAddress()), PATIENCE, null);
            loops.dialer().connect(loops.loops().get(0), dial, client, connected::completeExceptionally);
            Socket accepted = application.accept();
            sockets.add(accepted);
            connected.get();

            hub.bind("next run", TestTunnel.HOST);
            await().until(() -> !hub.isOpen(TestTunnel.HOST));
            accepted.getOutputStream().write('!');

            assertThat(received.get()).isEqualTo((byte) '!');
        }
    }

    @Test
    void bytesThatComeOneByOneShareBuffers() {
        ByteQueue unread = new ByteQueue();
        for (int i = 0; i < WireStream.INITIAL_WINDOW_BYTES / 4; i++) {
            ByteQueue one = new ByteQueue();
            one.copy(Unpooled.wrappedBuffer(new byte[1]), 1);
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
        assertThat(capacity).isLessThanOrEqualTo(WireStream.INITIAL_WINDOW_BYTES / 2);
    }

    @Test
    void twoAddressesOfOneLoadBalancerDoNotReplaceEachOthersConnections() throws IOException {
        tunnel.bind();
        try (TestTunnel second = new TestTunnel(hub)) {
            tunnel.startBackend().follow(Set.of(tunnel.port(), second.port()));

            await().until(() -> hub.ready(TestTunnel.HOST) == 2 * TunnelConnection.SLOTS);
        }
    }

    @Test
    void bytesThatNobodyReadsCountAsHeldAndCanBeCutOff() throws Exception {
        tunnel.bind();
        tunnel.startBackend();
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        ChannelHandler stalled = new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                ctx.channel().config().setAutoRead(false);
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                failure.complete(cause);
            }
        };
        try (EventLoops loops = EventLoops.single(SocketApi.NIO);
                ServerSocket application = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            application.setSoTimeout(PATIENCE_MILLIS);
            Loop loop = loops.loops().get(0);
            loops.dialer().use(hub);
            Dial dial =
                    new Dial(tunnel.announce((InetSocketAddress) application.getLocalSocketAddress()), PATIENCE, null);
            loops.dialer().connect(loop, dial, stalled, failure::complete);
            Socket accepted = application.accept();
            sockets.add(accepted);
            accepted.setSoTimeout(PATIENCE_MILLIS);

            accepted.getOutputStream().write(new byte[20_000]);
            await().until(() -> loops.memory().used(Area.BUFFERS) >= 20_000);
            loop.executor().execute(() -> loop.forEachSweepable(Sweepable::evict));

            assertThat(failure.get()).hasMessageContaining("too much data is queued");
            assertThatThrownBy(() -> accepted.getInputStream().read()).isInstanceOf(SocketException.class);
            await().until(() -> loops.memory().used(Area.BUFFERS) == 0);
        }
    }
}
