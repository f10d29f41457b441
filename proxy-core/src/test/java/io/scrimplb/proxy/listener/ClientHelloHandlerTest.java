package io.scrimplb.proxy.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.tls.BrokenCertificate;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.testing.Hellos;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClientHelloHandlerTest {
    private static final String HOST = "app.example";

    @Test
    void anEngineThatCannotBeMadeEndsTheConnectionAndHoldsNoBytes() throws Exception {
        Snapshot snapshot = new Snapshot(
                1,
                Map.of(),
                Map.of(),
                Map.of(),
                BrokenCertificate.table(HOST, new OutOfMemoryError("in a test")),
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                ProxyTrust.NONE);
        ProxyContext context = new ProxyContext(() -> snapshot, AccessLog.OFF, 1, Duration.ZERO);
        ListenerHandle listener = new ListenerHandle("secure", 0, new ListenerCounters("secure", 1));
        try (EventLoops loops = EventLoops.single(SocketApi.NIO)) {
            LoopResources resources = LoopResources.create(loops, DetachedLoop.make(), context);
            EmbeddedChannel channel = new EmbeddedChannel(new ClientHelloHandler(resources, listener));
            ByteBuf hello = Unpooled.copiedBuffer(Hellos.browser(HOST).record());

            channel.writeInbound(hello);

            assertThat(hello.refCnt()).isZero();
            assertThat(context.unattributed().errors(ErrorCause.INTERNAL)).isEqualTo(1);
            assertThat(channel.isOpen()).isFalse();
        }
    }
}
