package io.scrimplb.proxy.transport.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ByteRelayTest {
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final Loop loop = DetachedLoop.withClock(() -> 0);
    private final EmbeddedChannel endpoint = new EmbeddedChannel();

    /** A channel whose socket accepts nothing. */
    private final EmbeddedChannel client = new EmbeddedChannel() {
        @Override
        protected void doWrite(ChannelOutboundBuffer waiting) {}
    };

    @AfterEach
    void close() {
        client.finishAndReleaseAll();
        endpoint.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    @Test
    void aClientHasAMinuteToReadWhatAnEndpointHasSentBeforeItClosed() {
        ByteRelay relay = new ByteRelay(loop, client, endpoint, 60 * MINUTE, new ByteRelay.Events() {
            @Override
            public void received(int bytes) {}

            @Override
            public void sent(int bytes) {}

            @Override
            public void ended(ByteRelay.Ending how) {}
        });
        client.writeAndFlush(Unpooled.wrappedBuffer(new byte[1_000]));
        endpoint.close();
        relay.start(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);

        relay.sweep(0);
        relay.sweep(MINUTE);
        assertThat(client.isOpen()).isTrue();
        relay.sweep(MINUTE + 1);
        assertThat(client.isOpen()).isFalse();
    }
}
