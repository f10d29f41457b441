package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.membership.ClusterSockets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterEventLoopsShutdownTest {
    @Test
    void aShutdownWhileTheLoopRunsTasksClosesItsChannels() throws Exception {
        ClusterEventLoops loops =
                new ClusterEventLoops(1, new DefaultThreadFactory("busy", true), NioIoHandler.newFactory());
        Channel channel = ClusterSockets.nio().servers().newChannel();
        loops.register(channel).sync();

        loops.execute(() -> loops.shutdownGracefully(0, 0, TimeUnit.SECONDS));
        loops.terminationFuture().await();

        assertThat(channel.isOpen()).isFalse();
    }
}
