package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ClusterPortTest {
    /** Throws an OutOfMemoryError after each accepted connection. */
    private static final class OutOfMemory extends DefaultMaxMessagesRecvByteBufAllocator {
        @Override
        public Handle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return 128;
                }

                @Override
                public boolean continueReading() {
                    throw new OutOfMemoryError("as if");
                }
            };
        }
    }

    @Test
    void membersCanConnectAfterAnOutOfMemoryError() throws Exception {
        InetAddress here = InetAddress.getLoopbackAddress();
        Semaphore accepted = new Semaphore(0);
        ClusterEventLoops loops =
                new ClusterEventLoops(1, new DefaultThreadFactory("lasting", true), NioIoHandler.newFactory());
        try {
            MembershipSpec spec = new MembershipSpec("test", Role.LOAD_BALANCER, "lb", here, 0, 0, null, 0);
            Channel port = ClusterPort.bind(spec, ClusterSockets.nio(), loops.next(), connection -> accepted.release());
            port.config().setRecvByteBufAllocator(new OutOfMemory());
            port.config().setAutoRead(true);

            for (int i = 0; i < 3; i++) {
                try (Socket client = new Socket(here, ((InetSocketAddress) port.localAddress()).getPort())) {
                    assertThat(accepted.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                            .as("connection %d from %s", i, client.getLocalSocketAddress())
                            .isTrue();
                }
            }
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
