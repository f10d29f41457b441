package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.FixedLengthFrameDecoder;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.TestCredentials;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who gets a tunnel through the cluster port, and to whom a backend opens one. */
final class TunnelPortTest {
    private final ClusterSecret secret = ClusterSecret.generate();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<MemberNetwork> networks = new ArrayList<>();
    private final List<String> accepted = new CopyOnWriteArrayList<>();
    private Channel dialled;

    @AfterEach
    void close() {
        networks.forEach(MemberNetwork::close);
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private Credentials token() {
        return Credentials.of(JoinToken.create(
                secret, Role.BACKEND, Claims.UNLIMITED, Instant.now().plus(NEVER)));
    }

    private MemberNetwork member(Role role, Credentials credentials) throws Exception {
        MembershipSpec spec = new MembershipSpec("test", role, "one", InetAddress.getLoopbackAddress(), 0, 0, null, 0);
        MemberNetwork network =
                MemberNetwork.create(spec, credentials, ProtocolVersions.OWN, new StoppedClock(), ClusterSockets.nio());
        network.bind(spec);
        networks.add(network);
        return network;
    }

    /** It greets each tunnel with the id that it has proved. */
    private MemberNetwork accepting(Credentials credentials) throws Exception {
        MemberNetwork network = member(Role.LOAD_BALANCER, credentials);
        network.tunnels().orElseThrow().accept((member, channel) -> {
            accepted.add(member);
            loop.register(channel)
                    .addListener(done -> channel.writeAndFlush(Unpooled.copiedBuffer(member, StandardCharsets.UTF_8)));
        });
        return network;
    }

    /** What arrives through a tunnel, or why there is none. */
    private String dial(MemberNetwork backend, MemberNetwork to) throws Exception {
        CompletableFuture<String> got = new CompletableFuture<>();
        dialled = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, PATIENCE_MILLIS)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        backend.tunnels().orElseThrow().secure(channel);
                        // The greeting is a UUID, and may arrive in several pieces.
                        channel.pipeline().addLast(new FixedLengthFrameDecoder(36));
                        channel.pipeline().addLast(new SimpleChannelInboundHandler<ByteBuf>() {
                            @Override
                            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
                                got.complete(bytes.toString(StandardCharsets.UTF_8));
                            }

                            @Override
                            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                                got.complete("refused: " + cause.getMessage());
                            }

                            @Override
                            public void channelInactive(ChannelHandlerContext ctx) {
                                got.complete("refused: closed");
                            }
                        });
                    }
                })
                .connect(to.advertised())
                .channel();
        return got.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Test
    void aTunnelBelongsToTheMemberThatProvedItself() throws Exception {
        MemberNetwork backend = member(Role.BACKEND, token());

        assertThat(dial(backend, accepting(TestCredentials.of(secret)))).isEqualTo(MemberAddress.id(backend.address()));
    }

    /** The sweep closes the tunnels of revoked members, and runs rarely while a member is alone. */
    @Test
    void aTunnelWithoutAClusterConnectionIsCheckedAtTheUsualRate() throws Exception {
        MemberNetwork loadBalancer = accepting(TestCredentials.of(secret));
        dial(member(Role.BACKEND, token()), loadBalancer);

        loadBalancer.loop().submit(loadBalancer::sweep).get();

        assertThat(loadBalancer.loop().submit(loadBalancer::sweepInterval).get())
                .hasMillis(500);
    }

    @Test
    void aSweepDuringTheHandoverOfATunnelKeepsTheUsualRate() throws Exception {
        Credentials own = TestCredentials.of(secret);
        MemberNetwork loadBalancer = accepting(own);
        CompletableFuture<Duration> interval = new CompletableFuture<>();
        Runnable sweep = () -> {
            loadBalancer.sweep();
            interval.complete(loadBalancer.sweepInterval());
        };
        // The first task of the handover is queued right after this check, and the sweep behind that task.
        own.setRevocationCheck(id -> {
            own.setRevocationCheck(other -> false);
            loadBalancer.loop().execute(() -> loadBalancer.loop().execute(sweep));
            return false;
        });

        dial(member(Role.BACKEND, token()), loadBalancer);

        assertThat(interval.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).hasMillis(500);
    }

    @Test
    void bothSecretsWorkWhileTheSecretChanges() throws Exception {
        MemberNetwork backend = member(Role.BACKEND, TestCredentials.of(secret));

        assertThat(dial(backend, accepting(TestCredentials.of(ClusterSecret.generate(), secret))))
                .isEqualTo(MemberAddress.id(backend.address()));
    }

    @Test
    void anotherSecretGetsNoTunnel() throws Exception {
        MemberNetwork stranger = member(Role.BACKEND, TestCredentials.of(ClusterSecret.generate()));

        assertThat(dial(stranger, accepting(TestCredentials.of(secret))))
                .startsWith("refused: the handshake failed: its certificate was issued with another cluster-secret");
        assertThat(accepted).isEmpty();
    }

    /** In the previous test it is the stranger that refuses, before the load balancer sees its certificate. */
    @Test
    void anotherSecretGetsNoTunnelIfItTrustsTheLoadBalancer() throws Exception {
        MemberNetwork loadBalancer = accepting(TestCredentials.of(secret));

        try (RawPeer stranger = RawPeer.tls(loadBalancer.advertised(), trustingClient(ClusterSecret.generate()))) {
            await().until(() -> !stranger.open() || !accepted.isEmpty());
        }
        await().until(() -> loadBalancer.refusedConnections() == 1 || !accepted.isEmpty());
        assertThat(accepted).isEmpty();

        // The same client gets a tunnel with the right secret.
        try (RawPeer unused = RawPeer.tls(loadBalancer.advertised(), trustingClient(secret))) {
            await().until(() -> accepted.size() == 1);
        }
    }

    /** A client that asks for a tunnel, trusts this cluster, and shows a certificate of the given secret. */
    private SSLEngine trustingClient(ClusterSecret shown) throws Exception {
        return RawPeer.engine(TestCredentials.of(shown), TestCredentials.of(secret), TunnelTls.PROTOCOL);
    }

    @Test
    void aBackendOpensNoTunnelToTheHolderOfAToken() throws Exception {
        assertThat(dial(member(Role.BACKEND, TestCredentials.of(secret)), accepting(token())))
                .isEqualTo("refused: the peer is not a load balancer of this cluster");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eitherEndClosesTheTunnelOfARevokedPeerAndOpensNoOther(boolean backendIsRevoked) throws Exception {
        Credentials ofBackend = token();
        Credentials ofLoadBalancer = TestCredentials.of(secret);
        MemberNetwork backend = member(Role.BACKEND, ofBackend);
        MemberNetwork loadBalancer = accepting(ofLoadBalancer);
        assertThat(dial(backend, loadBalancer)).isEqualTo(MemberAddress.id(backend.address()));

        (backendIsRevoked ? ofLoadBalancer : ofBackend).setRevocationCheck(id -> true);

        await().until(() -> {
            networks.forEach(network -> network.loop().execute(network::sweep));
            return !dialled.isOpen();
        });
        assertThat(dial(backend, loadBalancer)).startsWith("refused: ");
    }

    @Test
    void aMemberThatAcceptsNoTunnelsRefusesThem() throws Exception {
        assertThat(dial(member(Role.BACKEND, token()), member(Role.BACKEND, TestCredentials.of(secret))))
                .isEqualTo("refused: the handshake failed: it closed the connection");
    }
}
