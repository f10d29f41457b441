package io.scrimplb.app.routing.tunnel;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.tunnel.Destination;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

final class OutboundTunnelsTest {
    private static final InetAddress OWN = IpLiteral.parse("192.168.1.10").orElseThrow();
    private static final Member SELF = new Member("pi", "pi", Role.BACKEND, new InetSocketAddress(OWN, 10_000));

    private static final TunnelPort PLAIN = new TunnelPort() {
        @Override
        public void accept(BiConsumer<String, Channel> taker) {}

        @Override
        public InetSocketAddress addressOf(Member loadBalancer) {
            return loadBalancer.address();
        }

        @Override
        public void secure(Channel channel) {}
    };

    private static List<String> problems(OutboundTunnels tunnels, Instant now) {
        return tunnels.problems(now).stream()
                .map(problem -> problem.object() + " " + problem.code().id() + ": " + problem.details())
                .toList();
    }

    @Test
    void aLoadBalancerThatLeftIsStillDialledButIsNoProblem() throws IOException {
        try (ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                OutboundTunnels tunnels =
                        new OutboundTunnels(PLAIN, SocketApi.best(), asked -> Destination.NONE, Optional::empty)) {
            port.setSoTimeout(PATIENCE_MILLIS);
            Member lb = new Member("lb", "lb", Role.LOAD_BALANCER, (InetSocketAddress) port.getLocalSocketAddress());
            Instant before = Instant.now();
            Instant later = before.plusSeconds(600);

            tunnels.viewChanged(new ClusterView(SELF, List.of(lb, SELF), Set.of()));
            port.accept().close();

            await().untilAsserted(() -> assertThat(problems(tunnels, later))
                    .singleElement()
                    .asString()
                    .startsWith("tunnel to 127.0.0.1:" + port.getLocalPort()
                            + " tunnel-to-balancer-down: The tunnel is down (it "));
            assertThat(problems(tunnels, before.plusSeconds(4))).isEmpty();
            assertThat(tunnels.count()).isZero();

            tunnels.viewChanged(new ClusterView(SELF, List.of(SELF), Set.of()));
            assertThat(problems(tunnels, later)).isEmpty();
            // The first may be from before.
            port.accept().close();
            port.accept().close();
        }
    }
}
